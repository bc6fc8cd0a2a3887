import { afterEach, expect, jest, test } from '@jest/globals';
import { type AnyActorRef, SimulatedClock } from 'xstate';
import { IsolatedActor } from '../../../src/node/interpreter/fast.ts';
import { ActorSystem } from '../../../src/actors/system/actor-system.ts';
import { createInertHost } from '../../../src/actors/system/effects/side-effects.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';
import { type Step, type FeatureExample, featureExamples } from '../../support/actors/machines.ts';

/**
 * Returns the observable state of an actor and its children, with actor refs replaced by their IDs.
 */
function summarizeSnapshot(snapshot: any): object {
  const { value, context, status, output, error, tags, children = {} } = snapshot;
  const childEntries = Object.entries<AnyActorRef>(children).map(([id, child]) => [
    id,
    summarizeSnapshot(child.getSnapshot()),
  ]);
  return {
    value,
    status,
    output,
    context: replaceActorRefs(context),
    tags: tags && [...tags],
    error: error && String(error),
    children: Object.fromEntries(childEntries),
  };
}

function replaceActorRefs(value: any): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if ('sessionId' in value) return `actor ${value.id}`;
  if (Array.isArray(value)) return value.map(replaceActorRefs);
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => [key, replaceActorRefs(part)]),
  );
}

interface History {
  snapshots: object[];
  notes: string[];
}

const isDelay = (step: Step) => typeof step === 'number';

async function runPlain({ machine, steps }: FeatureExample): Promise<History> {
  const [notes, snapshots]: [string[], object[]] = [[], []];
  const clock = new SimulatedClock();
  jest.spyOn(Date, 'now').mockImplementation(() => clock.now());
  const actor = new IsolatedActor(
    machine((text) => notes.push(text)),
    { id: '42', clock, logger: (text: unknown) => notes.push(`42: ${String(text)}`) },
  );
  actor.subscribe({ error: () => {} });
  actor.start();
  for (const step of steps) {
    if (isDelay(step)) clock.increment(step as number);
    else actor.send(step as never);
    await flushPromises();
    snapshots.push(summarizeSnapshot(actor.getSnapshot()));
  }
  return { snapshots, notes };
}

/** @param isKilled whether to restart the process before each step */
async function runHosted({ machine, steps }: FeatureExample, isKilled: boolean): Promise<History> {
  const notes: string[] = [];
  const snapshots: object[] = [];
  const logic = machine((text) => notes.push(text));
  const fixture = new ActorHostFixture(logic);
  const environment = createInertHost('42', logic);
  jest.spyOn(Date, 'now').mockImplementation(() => fixture.now);
  await fixture.start('42');
  for (const step of steps) {
    if (isKilled) fixture.restart();
    await flushPromises();
    if (isDelay(step)) await fixture.pass(step as number);
    else if (fixture.view('42').status !== 'error') await fixture.send('42', step as never);
    const system = ActorSystem.restore(environment, fixture.disk.get('42')!);
    snapshots.push(summarizeSnapshot(system.snapshot));
  }
  // Plain XState throws the error instead of logging it.
  const logged = fixture.logs.filter((text) => !text.includes('Actor failed in state'));
  return { snapshots, notes: [...notes, ...logged] };
}

afterEach(() => void jest.restoreAllMocks());

test.each(Object.entries(featureExamples))(
  'a durable actor behaves as in plain XState, with or without restarts: %s',
  async (_, example) => {
    jest.spyOn(Math, 'random').mockReturnValue(0.25);
    const plain = await runPlain(example);
    for (const isKilled of [false, true]) {
      const hosted = await runHosted(example, isKilled);
      expect(hosted.snapshots).toEqual(plain.snapshots);
      expect(hosted.notes.toSorted()).toEqual(plain.notes.toSorted());
    }
  },
);
