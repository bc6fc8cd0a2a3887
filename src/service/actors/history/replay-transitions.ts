import {
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  type AnyTransitionDefinition,
  createActor,
  type Snapshot,
} from 'xstate';
import { getActorScope } from '../../../node/xstate/actor-internals.ts';
import { getMicrostepTransitions } from '../../../node/xstate/internals.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';

/**
 * Replays events from a snapshot and returns the transitions taken, including eventless
 * transitions. Guards and assignments run again, but custom actions don't.
 */
export function replayTransitions(
  machine: AnyStateMachine,
  before: PersistedActorSnapshot,
  events: readonly AnyEventObject[],
): AnyTransitionDefinition[] {
  const taken: AnyTransitionDefinition[] = [];
  const snapshot = { ...before, children: {} };
  const actor = createActor(machine, {
    snapshot: snapshot as PersistedActorSnapshot & Snapshot<unknown>,
    inspect: (inspectionEvent) => {
      taken.push(...getMicrostepTransitions(inspectionEvent));
    },
  });
  const noop = () => {};
  const inert = {
    ...getActorScope(actor),
    actionExecutor: noop,
    defer: noop,
    emit: noop,
    logger: noop,
  };
  let current: AnyMachineSnapshot = actor.getSnapshot();
  for (const event of events) current = machine.transition(current, event, inert);
  return taken;
}
