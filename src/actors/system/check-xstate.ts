import {
  type AnyStateMachine,
  assign,
  createMachine,
  emit,
  fromCallback,
  fromObservable,
  fromPromise,
  type ProvidedActor,
  raise,
  sendParent,
  sendTo,
  type Spawner,
  StateMachine,
} from 'xstate';
import { UsageError } from '../../node/wire/usage-error.ts';
import { getStateNodesById } from '../../node/xstate/internals.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import { ActorSystem } from './actor-system.ts';
import {
  ACTOR_FAILURE_EVENT,
  type ActorSystemHost,
  createInertHost,
  type EffectEvent,
} from './effects/side-effects.ts';
import type { SystemActor } from '../state/system-actor.ts';

type MachineClass = new (config: any, implementations: any) => AnyStateMachine;

const createTestMachine = (act: () => void): AnyStateMachine =>
  createMachine(
    {
      context: ({ spawn }: { spawn: Spawner<ProvidedActor> }) => ({
        child: spawn('child', { systemId: 'child', syncSnapshot: true }),
        seen: [],
      }),
      on: {
        '*': { actions: assign({ seen: ({ context, event }) => [...context.seen, event.type] }) },
      },
      initial: 'starting',
      states: {
        starting: { always: 'counting' },
        counting: {
          always: {
            target: 'waiting',
            actions: assign({ microsteps: ({ self }) => (self as SystemActor).microstepCount }),
          },
        },
        waiting: {
          entry: [act, emit({ type: 'emitted' }), raise({ type: 'late' }, { delay: 1000 })],
          invoke: [
            { id: 'promise', src: fromPromise(() => new Promise(() => {})) },
            { id: 'callback', src: fromCallback(({ sendBack }) => sendBack({ type: 'called' })) },
            {
              id: 'observable',
              src: fromObservable(() => ({
                subscribe: (observer) => {
                  if (typeof observer === 'object') observer.complete?.();
                  return { unsubscribe: () => {} };
                },
              })),
            },
          ],
          after: { 500: {} },
          on: {
            ask: {
              target: 'asked',
              actions: sendTo(({ context }) => context.child, { type: 'ask' }),
            },
          },
        },
        asked: { id: 'asked', after: { 5000: {} } },
      },
    },
    {
      actors: {
        child: createMachine({ on: { ask: { actions: sendParent({ type: 'answer' }) } } }),
      },
    },
  );

/** Runs, stores, and restores a small actor. Yields each behavior with its actual and its expected result. */
function* observeBehaviors(
  Machine: MachineClass,
): Generator<[name: string, actual: unknown, expected: unknown]> {
  let actionCount = 0;
  const { config, implementations } = createTestMachine(() => actionCount++);
  const sent: EffectEvent[] = [];
  const promises: string[] = [];
  const host: ActorSystemHost = {
    ...createInertHost('check', new Machine(config, implementations)),
    send: (event) => sent.push(event),
  };
  host.effectRunner.begin = ({ key }) => promises.push(key);
  host.effectRunner.run = ({ run }) => Promise.resolve(void run());
  const first = ActorSystem.create(host, { at: 0, key: 'root' });
  const { context } = first.snapshot;
  yield ['starting an actor', [first.snapshot.status, first.snapshot.value], ['active', 'waiting']];
  yield ['finding a state by ID', getStateNodesById(host.machine).has('asked'), true];
  yield ['counting microsteps', context.microsteps > 0, true];
  const { transitions, emitted } = first.output;
  const sources = transitions.slice(0, 2).map(({ source }) => source.key);
  yield ['recording transitions', sources, ['starting', 'counting']];
  yield ['naming children', context.child.sessionId.startsWith('root:1'), true];
  yield ['deferring side effects', [actionCount, sent.length], [0, 0]];
  yield ['recording timers and emitted events', [first.dueAt, emitted.length], [500, 1]];
  for (const { run } of first.afterCommit(0)) run();
  yield ['starting side effects', [actionCount, promises.length, sent.length], [1, 1, 2]];

  const system = ActorSystem.restore(host, first.serialize());
  system.afterCommit(0);
  const { child } = system.snapshot.context;
  yield ['restoring children', child.system.get('child') === child, true];
  const [to = ''] = promises;
  for (const event of [...sent, { to, event: { type: 'xstate.promise.reject' } }])
    system.handleEffectEvent(0, event);
  yield ['sending an event', system.handle({ at: 0, event: { type: 'ask' } }), true];
  yield [
    'stopping children',
    [Object.keys(system.snapshot.children), system.dueAt],
    [['x:1'], 1000],
  ];
  system.fireTimers(1000);
  const seen: string[] = system.snapshot.context.seen;
  const expected = [
    'called',
    'answer',
    'late',
    'xstate.snapshot.x:1',
    'xstate.done.actor.observable',
    'xstate.error.actor.promise',
  ];
  yield ['listing lost events', expected.filter((type) => !seen.includes(type)), []];
  system.enter(
    1000,
    new Map([['root', { enteredStates: new Set(['', 'asked']), done: ['asked'] }]]),
  );
  yield [
    'entering a state',
    system.snapshot.context.seen.slice(seen.length),
    ['xstate.done.state.asked'],
  ];
  system.handle({ at: 1000, event: { type: 'xstate.stop' } });
  yield ['canceling timers', system.dueAt, undefined];
  yield [
    'stopping an actor',
    [system.snapshot.status, !system.getRunningLogic()],
    ['stopped', true],
  ];

  first.handle({ at: 0, event: { type: ACTOR_FAILURE_EVENT }, isFailure: true });
  yield ['failing an actor', [first.snapshot.status, first.dueAt], ['error', undefined]];

  const literal = {};
  const plainHost = createInertHost('check', new Machine({ context: literal }, {}));
  const { snapshot } = ActorSystem.create(plainHost, { at: 0 });
  yield ['copying a literal context', snapshot.context !== literal, true];
}

const checkedClasses = new WeakSet<MachineClass>();

/**
 * Checks the private behavior of XState that durable actors rely on. The peer range allows releases
 * that didn't exist when this code was written, and a change could otherwise lose data unnoticed.
 *
 * @param machine The machine to run. It can come from another copy of XState, as in a built file.
 * @throws UsageError if the installed XState behaves differently
 */
export function checkXState(machine?: AnyStateMachine): void {
  const Machine = (machine?.constructor ?? StateMachine) as MachineClass;
  if (checkedClasses.has(Machine)) return;
  let problem: string | undefined;
  try {
    for (const [name, ...results] of observeBehaviors(Machine)) {
      const [actual, expected] = results.map((result) => JSON.stringify(result));
      if (actual === expected) continue;
      problem = `${name} gave ${actual} instead of ${expected}`;
      break;
    }
  } catch (error) {
    problem = getErrorMessage(error);
  }
  if (problem === undefined) return void checkedClasses.add(Machine);
  if (Machine !== StateMachine) {
    checkXState();
    throw new UsageError(
      `The machine uses a different version of XState than maelstate does, and the two are not compatible (${problem}). Install one version for both. If the machine is the output of maelstate build, build it again.`,
    );
  }
  throw new UsageError(
    `The installed version of XState is not compatible with durable actors, which rely on its private behavior (${problem}). Upgrade maelstate, or pin a tested version: xstate@5.33.3`,
  );
}
