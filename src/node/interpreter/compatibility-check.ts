import {
  type AnyActor,
  type AnyStateMachine,
  assign,
  createMachine,
  emit,
  enqueueActions,
  raise,
  setup,
} from 'xstate';
import { IsolatedActor } from '../xstate/isolated-actor.ts';

interface TestMachineTypes {
  context: { sum: number; called: number[] };
  events: { type: string; n: number };
}

/** Creates a small machine that exercises the XState internals that the interpreter uses. */
const createTestMachine = () =>
  setup({
    types: {} as TestMachineTypes,
    actors: { child: createMachine({}) },
    guards: { isFive: ({ context }) => context.sum === 5 },
    actions: { tell: emit(({ context }) => ({ type: 'told', sum: context.sum })) },
  }).createMachine({
    context: () => ({ sum: 1, called: [] }),
    initial: 'idle',
    states: {
      idle: {
        tags: 'quiet',
        after: { 5: 'busy' },
        exit: emit({ type: 'left' }),
        on: {
          go: {
            guard: ({ event }) => event.n === 1,
            target: 'busy',
            actions: [
              ({ context }) => void context.called.push(context.sum),
              assign({ sum: ({ context, event }) => context.sum + event.n }),
              'tell',
              raise({ type: 'again', n: 1 }),
            ],
          },
        },
      },
      busy: {
        invoke: { id: 'child', src: 'child' },
        entry: enqueueActions(({ context, enqueue }) => {
          enqueue.assign({ sum: context.sum * 2 });
          enqueue.emit({ type: 'entered' });
        }),
        on: { again: { actions: assign({ sum: ({ context }) => context.sum + 1 }) } },
        always: { guard: 'isFive', target: 'idle' },
      },
    },
  });

const events = [
  { type: 'go', n: 2 },
  { type: 'go', n: 1 },
  { type: 'nothing', n: 0 },
];

/**
 * Runs an actor through the test events and returns a serialized trace of its observable behavior.
 */
function recordTrace(actor: AnyActor): string {
  const trace: unknown[] = [];
  actor.on('*', (event) => trace.push(event));
  actor.subscribe({ error: (error) => trace.push(String(error)) });
  actor.start();
  for (const event of events) {
    actor.send(event);
    const snapshot = actor.getSnapshot();
    const { value, context, status, tags, children } = snapshot;
    trace.push(Object.keys(snapshot), value, context, status, [...tags], Object.keys(children));
  }
  actor.system.inspect((event) => trace.push('inspected') && trace.push(event.type));
  for (const event of events) actor.send(event);
  actor.stop();
  return JSON.stringify(trace);
}

const clock = { setTimeout: () => 0, clearTimeout: () => {} };

/**
 * Returns whether the fast interpreter works with the installed XState version. Runs a test machine
 * on both interpreters. Incompatible internals cause a different trace or an error.
 *
 * @param fast Converts a machine to a fast machine.
 * @param wasFast Returns whether an actor actually ran on the fast interpreter.
 */
export function isXStateCompatible(
  fast: (machine: AnyStateMachine) => AnyStateMachine,
  wasFast: (actor: AnyActor) => boolean,
): boolean {
  const expected = recordTrace(new IsolatedActor(createTestMachine(), { clock }));
  try {
    const actor = new IsolatedActor(fast(createTestMachine()), { clock });
    return recordTrace(actor) === expected && wasFast(actor);
  } catch {
    return false;
  }
}
