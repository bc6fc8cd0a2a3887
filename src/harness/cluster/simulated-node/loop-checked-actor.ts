import type { AnyStateMachine, AnyStateNode } from 'xstate';
import { IsolatedActor, type InterpreterScope } from '../../../node/interpreter/fast.ts';
import { watchMailbox, watchMicrosteps } from '../../../node/xstate/system-internals.ts';
import { serializeState } from './serialize-state.ts';

/** Maximum number of microsteps that a system's actors may take in response to one external event. */
export const MAX_MICROSTEPS = 200_000;

/**
 * Number of microsteps between two checks. A machine whose states, context, and event are the same at two checkpoints
 * fails before it reaches the limit. The interval is a multiple of every cycle length up to 10.
 */
const CHECKPOINT_INTERVAL = 5040;

/** Number of microsteps before a checkpoint whose states are named in the error. */
const RECORDED_MICROSTEPS = 1000;

const MAX_NAMED_STATES = 12;

/**
 * An actor that fails with an error that names the states if it, or one of its descendants, never reaches a stable
 * state. This covers cycles of `always` transitions, raised events, and events that actors send to each other.
 */
export class LoopCheckedActor extends IsolatedActor {}

// XState assigns `system` in its constructor before it takes the initial transition, which may already loop.
Object.defineProperty(LoopCheckedActor.prototype, 'system', {
  set(this: LoopCheckedActor, system: InterpreterScope['system'] | undefined) {
    Reflect.set(IsolatedActor.prototype, 'system', system, this);
    if (system) limitMicrosteps(system);
  },
});

function limitMicrosteps(system: InterpreterScope['system']): void {
  let depth = 0;
  let count = 0;
  let limit = MAX_MICROSTEPS;
  let failure: Error | undefined;
  let lastActor: unknown;
  /** A delay that elapsed without a timer, which happens if it isn't a number. */
  let skippedDelay: unknown;
  const states = new Set<AnyStateNode>();
  /** The states, context, and event at each checkpoint since a different actor last took a microstep. */
  const checkpoints = new Set<string>();

  system.onMicrostep = (transitions, actor, context, event) => {
    // Every later microstep fails too, so that an `onError` transition can't hide a loop in a child actor.
    if (failure) throw failure;
    if (++count <= CHECKPOINT_INTERVAL - RECORDED_MICROSTEPS) {
      lastActor = undefined;
      return;
    }
    if (actor !== lastActor) checkpoints.clear();
    lastActor = actor;
    if (count % CHECKPOINT_INTERVAL === CHECKPOINT_INTERVAL - RECORDED_MICROSTEPS + 1) {
      states.clear();
      skippedDelay = undefined;
    }
    for (const { source, target = [], delay } of transitions) {
      skippedDelay ??= delay;
      for (const state of [source, ...target]) states.add(state);
    }
    if (count % CHECKPOINT_INTERVAL !== 0) return;
    const checkpoint = serializeState([transitions.map(({ source }) => source.id), context, event]);
    const isRepeated = limit === MAX_MICROSTEPS && checkpoints.has(checkpoint);
    if (isRepeated || count > limit) throw (failure = createLoopError(states, count, skippedDelay));
    checkpoints.add(checkpoint);
  };

  const onEnter = () => {
    // The event is external if no actor is processing its mailbox.
    if (depth++ === 0) count = 0;
  };
  watchMicrosteps(system, (actor) => {
    const { maxIterations = Infinity } = (actor.logic as Partial<AnyStateMachine>).options ?? {};
    if (Number.isFinite(maxIterations)) limit = Math.max(limit, maxIterations);
    watchMailbox(actor, onEnter, () => depth--);
  });
}

function createLoopError(
  states: ReadonlySet<AnyStateNode>,
  count: number,
  skippedDelay: unknown,
): Error {
  if (skippedDelay !== undefined) {
    return new Error(
      `Delay "${skippedDelay}" is not a number, so its \`after\` transition repeats without waiting. ` +
        'In setup({ delays }), define it as milliseconds or as a function that returns them.',
    );
  }
  const ids = [...new Set([...states].map(({ machine, path }) => [machine.id, ...path].join('.')))];
  const omitted = ids.length - MAX_NAMED_STATES;
  const names = ids.toSorted().slice(0, MAX_NAMED_STATES).join(', ');
  const error = new Error(
    `Infinite loop in ${ids.length === 1 ? 'state' : 'states'} ${names}` +
      `${omitted > 0 ? ` and ${omitted} more` : ''}: the machine never reaches a stable state. ` +
      `It was stopped after ${count} microsteps. ` +
      'Check for a cycle of `always` transitions, raised events, or events between actors. ' +
      'Break the cycle with a guard or an `after` delay. ' +
      `If the chain is finite, set \`options.maxIterations\` above ${MAX_MICROSTEPS} in the machine config.`,
  );
  error.stack = String(error); // The stack contains only frames of the interpreter.
  return error;
}
