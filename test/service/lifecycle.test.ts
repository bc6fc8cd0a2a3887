import { expect, test } from '@jest/globals';
import { createActor, fromPromise, SimulatedClock } from 'xstate';
import {
  lifecycleMachine,
  type LifecycleSteps,
  STATE_NAMES,
} from '../../src/service/lifecycle/lifecycle.ts';

const flushPromises = () => new Promise((resolve) => setImmediate(resolve));

/** Starts the lifecycle machine with the named steps, which the test settles by calling `finish`. */
function startLifecycle(names = ['claimId', 'reclaimId'], servesWhileCutOff = false) {
  const done: string[] = [];
  const node = { isHealthy: true };
  const pending = new Map<string, { signal: AbortSignal; settle(result: unknown): void }>();
  const createStep = (name: string) => (signal: AbortSignal) =>
    new Promise<any>((resolve, reject) => {
      const settle = (result: unknown) => (result instanceof Error ? reject : resolve)(result);
      pending.set(name, { signal, settle });
    });
  const machine = lifecycleMachine.provide({
    actors: { release: fromPromise(({ signal }) => createStep('release')(signal)) },
    actions: { announce: () => void done.push('announce') },
    guards: { isHealthy: () => node.isHealthy },
  });
  const input: LifecycleSteps = {
    ...Object.fromEntries(names.map((name) => [name, createStep(name)])),
    servesWhileCutOff,
    connect: createStep('connect'),
    start: () => void done.push('start'),
  };
  const clock = new SimulatedClock();
  const life = createActor(machine, { clock, input }).start();
  /** Returns the state that `/status` shows, with `ready` if `/ready` succeeds. */
  const describe = async () => {
    await flushPromises();
    if (life.getSnapshot().status === 'active') life.send({ type: 'node.checked' });
    const snapshot = life.getSnapshot();
    const name = STATE_NAMES.find((each) => snapshot.hasTag(each));
    return snapshot.hasTag('ready') ? `${name}, ready` : name;
  };
  const finish = (name: string, result?: unknown) => (
    pending.get(name)!.settle(result),
    describe()
  );
  const send = (type: string) => (life.send({ type } as never), describe());
  return { life, clock, done, node, pending, describe, finish, send };
}

/** Starts the lifecycle with the steps of a gossip node that has loaded its disk. */
async function startGossip() {
  const started = startLifecycle(['catchUp', 'handOverLog'], true);
  await started.finish('connect');
  expect(await started.send('node.started')).toBe('serving');
  return started;
}

test('a node starts serving after it connects, claims its ID, and reads its data', async () => {
  const { done, node, describe, finish, send } = startLifecycle();
  expect(await describe()).toBe('connecting');
  expect(await finish('connect')).toBe('claiming');
  expect(await finish('claimId')).toBe('readingDisk');
  expect(await send('node.started')).toBe('serving, ready');
  expect(done).toEqual(['start', 'announce']);
  node.isHealthy = false;
  expect(await describe()).toBe('serving');
});

test('a node claims its ID again after a reconnect, whether or not it has read its data', async () => {
  const { life, done, finish, send } = startLifecycle();
  await finish('connect');
  await finish('claimId');
  await send('connection.lost');
  expect(await send('node.started')).toBe('cutOff');
  expect(await send('connection.back')).toBe('claiming');
  await send('connection.lost');
  // The connection was lost during this claim, so its result is ignored.
  expect(await finish('reclaimId')).toBe('cutOff');
  await send('connection.back');
  expect(await finish('reclaimId')).toBe('serving, ready');
  expect(done).toEqual(['start', 'announce']);
  expect(await send('connection.lost')).toBe('cutOff');
  await send('connection.back');
  expect(await finish('reclaimId', new Error('taken'))).toBe('ending');
  expect(await finish('release')).toBe('ended');
  expect(life.getSnapshot().output).toEqual({ failure: 'taken' });
});

test('an outage or a stop aborts the step that a starting node is in', async () => {
  const { done, pending, finish, send } = startLifecycle(['claimId']);
  await finish('connect');
  await send('connection.lost');
  expect(pending.get('claimId')!.signal.aborted).toBe(true);
  expect(await send('connection.back')).toBe('claiming');
  expect(pending.get('claimId')!.signal.aborted).toBe(false);
  await send('stop');
  expect([await finish('claimId'), done]).toEqual(['leaving', []]);

  const connecting = startLifecycle();
  await connecting.send('stop');
  expect(connecting.pending.get('connect')!.signal.aborted).toBe(true);
});

test('a gossip node is ready once it has its data, even during an outage', async () => {
  const { finish, send } = await startGossip();
  expect(await finish('catchUp')).toBe('serving, ready');
  expect(await send('connection.lost')).toBe('cutOff, ready');
});

test('a gossip node that stops early stays behind, and hands its log over after its requests', async () => {
  const { life, pending, finish, send } = await startGossip();
  await send('stop');
  expect(await finish('catchUp')).toBe('leaving');
  expect(pending.has('handOverLog')).toBe(false);
  await send('requests.finished');
  expect(await finish('handOverLog')).toBe('ending');
  expect(life.getSnapshot().context.isBehind).toBe(true);
});

test('a stopped or failed node finishes within the shutdown timeout even if cleanup hangs', async () => {
  const stopped = startLifecycle();
  stopped.life.send({ type: 'stop' });
  stopped.clock.increment(5000);
  expect(await stopped.describe()).toBe('leaving');
  stopped.life.send({ type: 'node.stopped' });
  stopped.clock.increment(900);
  expect(stopped.life.getSnapshot()).toMatchObject({ status: 'done', output: {} });

  const failed = startLifecycle();
  await failed.finish('connect');
  failed.life.send({ type: 'node.stopped', failure: 'the disk is full' });
  failed.life.send({ type: 'stop' });
  failed.clock.increment(900);
  expect(failed.life.getSnapshot().output).toEqual({ failure: 'the disk is full' });
});

test('a node that fails with an error without a message reports the name of that error', async () => {
  const { life, finish } = startLifecycle();
  await finish('connect', new RangeError());
  expect(life.getSnapshot().context).toMatchObject({ failure: 'RangeError' });
});
