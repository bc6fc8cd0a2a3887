import type { AnyStateMachine } from 'xstate';
import { listKeyPaths } from '../../node/statechart/state-value.ts';
import {
  deserializeActorState,
  type PersistedActor,
  type StoredSystem,
} from '../state/persisted-actor.ts';
import { MigrationBlockedError } from '../system/restore.ts';
import { getLogicName } from './steps/running-work.ts';
import type { MachineOutline } from './outline/machine-outline.ts';
import { listElements } from './snapshot/match-elements.ts';
import { getDelayedEventTypes } from './snapshot/pending-events.ts';

/* Describes the parts of an actor that a deployment discards, for both `plan` and the log. */

/** @throws MigrationBlockedError if one of these tasks has an action that `renamed` could map */
export function assertNoLostActions(
  machine: AnyStateMachine,
  stored: PersistedActor,
  taskIds: readonly string[],
): void {
  const [name] = nameActions(machine, stored, taskIds);
  if (name === undefined) return;
  throw new MigrationBlockedError(
    `Waiting for a machine version that can resume ${name}. In renamed, map that path to the new action, or to null.`,
  );
}

/**
 * Describes the spawned children and delayed events that end if a step moves an actor to another state.
 *
 * @param skipped the names of the actions that a retry in another state doesn't run
 */
export function describeLostWork(
  system: StoredSystem,
  old: MachineOutline,
  skipped: string[],
): string[] {
  const { value, children = {} } = system.snapshot;
  const invokedIds = new Set(
    [[], ...listKeyPaths(value)].flatMap((path) =>
      listElements('invoke', old, '', path).map(({ id }) => id),
    ),
  );
  const spawned = Object.entries(children)
    .filter(([id, { snapshot }]) => snapshot.status === 'active' && !invokedIds.has(id))
    .map(([, { src }]) => getLogicName(src));
  return [
    ...spawned.map((name) =>
      name ? `the spawned child "${name}"` : 'a child that was spawned inline',
    ),
    ...getDelayedEventTypes(system).map((type) => `the delayed event "${type}"`),
    ...skipped.map((name) => `${name} of a failed actor`),
  ].map(
    (name) => `${name}, because migrate returns "value". To keep it, return "renamed" instead.`,
  );
}

export function nameActions(
  machine: AnyStateMachine,
  { text }: PersistedActor,
  taskIds: readonly string[],
): string[] {
  if (taskIds.length === 0) return [];
  const { tasks } = deserializeActorState(machine, text, undefined, (path) => ({ name: path }));
  // A stored task has no path if an earlier deployment has removed its action.
  return tasks
    .filter(({ id, exec }) => taskIds.includes(id) && exec?.name)
    .map(({ exec }) => `the unfinished action ${exec.name}`);
}
