import { type AnyActorRef, assign, createActor, createMachine } from 'xstate';
import { isRunning } from '../../../../src/node/xstate/actor-internals.ts';
import { flush, hasInvalidStates } from '../run-xstate.ts';
import { TestClock } from '../world.ts';
import { buildModule } from './build-module.ts';
import type { Case } from './generate-case.ts';
import { createJobs, Services } from './services.ts';

/** What a durable actor must do in the steps of a case. */
export interface Expectation {
  steps: { wasActive: boolean; responses: string[]; tree: string[] }[];
  effects: ReturnType<typeof describeEffects>;
}

export const ledgerMachine = createMachine({
  id: 'ledger',
  context: { labels: [] as string[] },
  on: {
    post: {
      actions: assign({ labels: ({ context, event }) => [...context.labels, event['label']] }),
    },
  },
});

export const describeRoot = ({ status, context }: any): string =>
  `${status} after ${context.count} actions, with ${context.jobs}`;

/** Describes the state after a `LOOK` event. */
export const describeTree = (state: any): string[] =>
  state.status === 'active' ? state.context.tree : [describeRoot(state)];

/** An action can run repeatedly, but a promise has only one key, and an event arrives only once. */
export const describeEffects = (services: Services, posted: string[], emitted: string[]) => ({
  actions: [...services.completed].toSorted(),
  promises: [...services.calls.values()].toSorted(),
  posted: posted.toSorted(),
  emitted,
});

/**
 * Runs the unedited machine in plain XState, where nothing restarts or fails. For as long as the durable
 * actor is failed, timers wait. The result omits the steps from the first documented difference on.
 */
export async function runXState(testCase: Case): Promise<Expectation> {
  const [clock, services] = [new TestClock(), new Services()];
  const ledger = createActor(ledgerMachine).start();
  const created = new Set<AnyActorRef>();
  let isExcused = false;
  const root = createActor(
    buildModule(testCase, { id: 'root', edits: [], services, ledger }).default,
    {
      clock,
      inspect: (event) => {
        if (event.type === '@xstate.actor') created.add(event.actorRef as AnyActorRef);
        if (event.type === '@xstate.snapshot' && event.snapshot.status === 'active')
          isExcused ||= hasInvalidStates(event.snapshot);
      },
    },
  );
  const emitted: string[] = [];
  root.on('*', (event) => emitted.push(JSON.stringify(event)));
  root.start();

  function checkForOrphans(): void {
    for (const actor of created)
      isExcused ||= isRunning(actor) && !isRunning(actor._parent ?? actor);
  }
  function send(type: string) {
    if (isRunning(root)) root.send({ type, jobs: createJobs() });
    checkForOrphans();
    return root.getSnapshot();
  }
  function passUntil(end: number): void {
    for (let timer; (timer = clock.peek(end)); checkForOrphans()) clock.fire(timer);
    clock.now = end;
  }

  const steps: Expectation['steps'] = [];
  for (const step of testCase.steps) {
    const wasActive = isRunning(root);
    const responses =
      step.kind === 'send' ? step.events.map((type) => describeRoot(send(type))) : [];
    if (step.kind === 'pass') passUntil(clock.now + step.ms);
    else if (step.kind === 'settle')
      await services.resolvePromises(() => flush().then(checkForOrphans));
    else if (step.kind === 'fail') {
      send(step.event);
      clock.now += step.ms;
      passUntil(clock.now);
    }
    await flush();
    if (isExcused) return runXState({ ...testCase, steps: testCase.steps.slice(0, steps.length) });
    steps.push({ wasActive, responses, tree: describeTree(send('LOOK')) });
  }
  services.completeActions();
  await flush();
  return {
    steps,
    effects: describeEffects(services, ledger.getSnapshot().context.labels, emitted),
  };
}
