import type { AnyStateMachine, StateValue } from 'xstate';
import { isInState } from '../../node/statechart/paths.ts';
import {
  createUnchangedSystem,
  type MigratedSystem,
  migrateSnapshot,
} from './snapshot/migrate-snapshot.ts';
import type { PendingStateEntry } from '../system/enter-states.ts';
import {
  createIdentityChange,
  getChangeAtPath,
  type MachineChange,
  MigrationMismatchError,
} from './versions/machine-change.ts';
import { hasEditedCode, migrateConfigPath } from './snapshot/inline-code.ts';
import { renamePastState } from './snapshot/resolve-states.ts';
import { getDelayedEventTypes } from './snapshot/pending-events.ts';
import { formatAdvice } from './snapshot/advice.ts';
import type { Charts } from '../store/charts.ts';
import { applySteps, type Conversion } from './steps/apply-steps.ts';
import { addTimerKeys, readActorData, replaceActorData } from './steps/running-work.ts';
import { findPendingSteps, type PendingStep } from './steps/step-table.ts';
import { getMachineOutline } from './outline/machine-outline.ts';
import { getMachineChange } from './versions/versions.ts';
import type { MachineModule, Renamed } from '../api/machine-module.ts';
import {
  deserializeActorState,
  listStoppedDescendants,
  isResumable,
  type PersistedActor,
  serializeActorState,
  type StoredSystem,
} from '../state/persisted-actor.ts';
import { isCustomAction } from '../state/config-paths.ts';
import { assertNoLostActions, describeLostWork, nameActions } from './discards.ts';
import { MigrationBlockedError } from '../system/restore.ts';
import { collectMissingStateRenames, deriveStateRenames } from './steps/derive-renames.ts';
import { assertHasState, parseStatePath, stringifyStateValue } from '../state/states.ts';
import type { PersistedActorSnapshot } from '../state/system-actor.ts';

/** The machine version that actors migrate to, its exports, and the registered earlier versions. */
export interface MigrationTarget {
  /** The name that references use for this machine. */
  name: string;
  machine: AnyStateMachine;
  module?: MachineModule | undefined;
  charts?: Charts | undefined;
  /** Receives a description of each thing that the migration of an actor discards. */
  onDiscard?(description: string): void;
}

/** A persisted actor after migration. */
export interface MigratedActor {
  persistedActor: PersistedActor;
  /** The states that the actor and its children must still enter, by `sessionId`. */
  entering?: ReadonlyMap<string, PendingStateEntry>;
  /** See `MigratedSystem` for `enters` and `skips`. */
  enters?: readonly string[];
  skips?: readonly string[];
  /** The old and new names of edited inline code that only its position identifies. */
  byPosition?: readonly string[];
  /** The migration steps that ran. */
  steps?: readonly PendingStep[] | undefined;
  /** The names of the invocations that keep their stored input, although their code was edited. */
  staleInputs?: readonly string[];
}

/** The inputs that the phases of one actor's migration share. */
interface MigrationJob {
  actor: PersistedActor;
  target: MigrationTarget;
  /** `undefined` if only the machine's `version` changed. */
  change: MachineChange | undefined;
  stored: ReturnType<typeof deserialize>;
  /** A step can move a failed actor in order to skip the action that failed, so a retry keeps no tasks. */
  isRetry: boolean;
}

/** An attempt to match an actor to the target version. If it fails, it keeps the previous result. */
type Attempt = MigratedSystem & { problem?: MigrationMismatchError };

/**
 * Migrates an actor to the target machine version if another version wrote it.
 *
 * @throws MigrationBlockedError if part of the actor has no match in the new version and no step
 *   resolves it, or if the actor has a step that the module omits
 */
export function migrateActor(
  actor: PersistedActor,
  target: MigrationTarget,
  isRetry = false,
): MigratedActor {
  // A waiting actor that can resume must be written again, even if a rollback left nothing to migrate.
  if (actor.waits !== undefined) actor = { ...actor, waits: undefined };
  if (!isResumable(actor)) return { persistedActor: actor };
  const { machine, module, name } = target;
  const change = getActorChange(actor, target);
  const steps = findPendingSteps(actor, machine, module);
  if (!change && !steps) return { persistedActor: actor };

  const stored = deserialize(actor, machine, change);
  if (steps) stored.system.timers = addTimerKeys(stored.system.timers);
  const job = { actor, target, change, stored, isRetry };
  const unchanged = createUnchangedSystem(stored.system);
  const attempt = change ? tryMigrate(unchanged, stored.system, change, name) : unchanged;
  if (!steps) return buildMigratedActor(job, attempt);
  return { ...migrateWithSteps(job, attempt, steps), steps };
}

/**
 * Prepares a failed actor for a retry by migrating its last state before the failure. An actor that
 * failed while it started, or in store version 1, has no such state, so it reenters its current one.
 *
 * @throws Error if the actor cannot resume
 */
export function prepareActorRetry(actor: PersistedActor, target: MigrationTarget): MigratedActor {
  if (actor.before) return migrateActor(actor.before, target, true);
  const { machine, module } = target;
  const system = { ...deserializeActorState(machine, actor.text), tasks: [], timers: [] };
  const { value } = system.snapshot;
  const steps = findPendingSteps(actor, machine, module) ?? [];
  const next = applySteps(machine, steps, value, readActorData(machine, system));
  const state = next.value ?? next.renamed ?? value;
  return moveActor(machine, actor, replaceActorData(system, next.data), state);
}

function tryMigrate(previous: Attempt, ...args: Parameters<typeof migrateSnapshot>): Attempt {
  try {
    return migrateSnapshot(...args);
  } catch (error) {
    if (!(error instanceof MigrationMismatchError)) throw error;
    return { ...previous, problem: error };
  }
}

/** Lets the steps convert the actor's data, and rename its state or move it to another state. */
function migrateWithSteps(
  job: MigrationJob,
  firstAttempt: Attempt,
  steps: readonly PendingStep[],
): MigratedActor {
  const { machine } = job.target;
  // The state and the children have their new names unless the actor is blocked.
  const { all: system } = firstAttempt;
  const data = readActorData(machine, system);
  const convert = (value: StateValue) => applySteps(machine, steps, value, data);
  const result = convert(system.snapshot.value);
  let attempt = firstAttempt;
  // An actor that has ended stays in its state.
  if (job.actor.status === 'active') {
    if (result.value === undefined) attempt = applyStepRenames(job, attempt, result, convert);
    else if (attempt.problem || !isInState(system.snapshot.value, result.value))
      return buildMovedActor(job, result.value, result);
  }
  const converted = result.data.children.filter((child, index) => child !== data.children[index]);
  for (const { sessionId } of converted) attempt.editedInputs.delete(sessionId);
  const migrated = buildMigratedActor(job, attempt, result);
  const problem = Object.values(result.unconverted)[0];
  if (problem) throw problem;
  return migrated;
}

/**
 * Matches the actor again with the steps' new name for its current state. If the actor is still
 * blocked, also runs the steps to get the new names of the other states.
 */
function applyStepRenames(
  job: MigrationJob,
  firstAttempt: Attempt,
  { renamed }: Conversion,
  convert: (value: StateValue) => Conversion,
): Attempt {
  const { actor, target, change } = job;
  const { machine } = target;
  const isRenamed = renamed !== undefined;
  const retryWith = (previous: Attempt, names: Renamed) => {
    const baseChange = change ?? createIdentityChange(getMachineOutline(machine));
    // The names are for the root, so its recursive children keep the base change.
    const renames = baseChange.renames.with(names);
    const extendedChange = { ...baseChange, renames, ancestry: [baseChange] };
    const { timers } = job.stored.system;
    const system = { ...deserialize(actor, machine, extendedChange).system, timers };
    return tryMigrate(previous, system, extendedChange, target.name, isRenamed);
  };

  const ownRenames = isRenamed
    ? getOwnRenames(job, parseStatePath(machine, renamed), firstAttempt.problem !== undefined)
    : {};
  const attempt = isRenamed ? retryWith(firstAttempt, ownRenames) : firstAttempt;
  if (!attempt.problem || !change) return attempt;

  const otherRenames = collectMissingStateRenames(machine, change, convert);
  if (Object.keys(otherRenames).length === 0) return attempt;
  return retryWith(attempt, { ...otherRenames, ...ownRenames });
}

/**
 * Converts a returned `renamed` to entries, which apply after the `renamed` export. A step overrides
 * the export, so its keys get the export's names.
 */
function getOwnRenames(
  { target, change, stored }: MigrationJob,
  value: StateValue,
  isBlocked: boolean,
): Renamed {
  const names = deriveStateRenames(target.machine, stored.system.snapshot.value, value);
  return Object.fromEntries(
    Object.entries(names).map(([old, next]) => {
      // The export decides if the step omits a state, or repeats the old name that it received.
      const isUntouched = old === next && (isBlocked || !isInState(value, old));
      return [isUntouched ? old : (change?.renames.follow(old) ?? old), next];
    }),
  );
}

/** Builds an actor that enters the `value` of a step. Only its interrupted actions carry over. */
function buildMovedActor(
  { actor, target, change, stored, isRetry }: MigrationJob,
  value: StateValue,
  { data, unconverted }: Conversion,
): MigratedActor {
  const { machine, onDiscard } = target;
  const system = replaceActorData(stored.system, data);
  const lost = system.tasks.filter(({ exec }) => !isCustomAction(exec)).map(({ id }) => id);
  assertNoLostActions(machine, actor, lost);
  if (unconverted.actions && !isRetry) throw unconverted.actions;
  const moved = moveActor(machine, actor, isRetry ? { ...system, tasks: [] } : system, value);
  const skipped = isRetry ? system.tasks.map(({ id }) => id) : [];
  const old = change?.old ?? getMachineOutline(machine);
  const discards = describeLostWork(system, old, nameActions(machine, actor, skipped));
  for (const description of new Set(discards)) onDiscard?.(description);
  return moved;
}

/** Returns an actor that has no children, timers, or history, and has yet to enter a state. */
function moveActor(
  machine: AnyStateMachine,
  actor: PersistedActor,
  { snapshot: before, count, tasks, ended }: StoredSystem,
  state: StateValue,
): MigratedActor {
  const value = parseStatePath(machine, state);
  assertHasState(machine, value);
  const { sessionId, context } = before;
  const snapshot = { sessionId, status: 'active', value, context };
  const stopped = new Map([...(ended ?? []), ...listStoppedDescendants(before)]);
  const system = { snapshot, count, timers: [], tasks, ended: stopped };
  const text = serializeActorState(machine, system, 'migrate');
  return {
    persistedActor: { ...actor, status: 'active', value, text },
    entering: new Map([[sessionId, { target: value }]]),
    enters: ['the state that migrate returns'],
  };
}

/**
 * Builds an actor that continues in its current state. It is serialized again only if necessary.
 *
 * @throws MigrationBlockedError if the attempt failed, or if a delayed event would go unhandled
 */
function buildMigratedActor(
  { actor, target, change, stored }: MigrationJob,
  attempt: Attempt,
  conversion?: Conversion,
): MigratedActor {
  const problem = attempt.problem ?? attempt.unhandled;
  if (problem)
    throw new MigrationBlockedError(
      `${problem.message}. ${formatAdvice(problem, target.module, change)}`,
    );

  const { all, entering, enters, skips, matches, editedInputs } = attempt;
  const byPosition = [...stored.byPosition, ...matches.flatMap((match) => match.byPosition ?? [])];
  const details = { enters, skips, byPosition, staleInputs: [...editedInputs.values()] };
  const isUnchanged = !conversion && serializeStructure(all) === serializeStructure(stored.system);
  if (isUnchanged && !mustRewrite(stored, attempt)) return { ...details, persistedActor: actor };

  const system = conversion ? replaceActorData(all, conversion.data) : all;
  const text = serializeActorState(target.machine, system, 'migrate');
  return { ...details, persistedActor: { ...actor, value: all.snapshot.value, text }, entering };
}

/** Returns the change since an actor was written. An edit to inline actions registers no new version. */
function getActorChange(actor: PersistedActor, { machine, module, charts }: MigrationTarget) {
  const change = getMachineChange(actor.chart, machine, module, charts);
  if (change || !hasEditedCode(actor.inline, machine)) return change;
  return createIdentityChange(getMachineOutline(machine));
}

/**
 * Deserializes an actor. The code that it refers to is replaced with its `Outcome` in the next version.
 * `hasNewNames` means that it stores an outdated config path, state name, or digest of inline code.
 */
function deserialize(actor: PersistedActor, machine: AnyStateMachine, change?: MachineChange) {
  const code = { inline: actor.inline ?? [], machine, byPosition: [] as string[] };
  const hasLateEntry = change?.renames.steps.some(({ from }) => from?.skipsEntries);
  let hasNewNames = hasLateEntry || hasEditedCode(actor.inline, machine);
  const migratePath = (path: string) => {
    const next = change ? migrateConfigPath(path, { ...code, renames: change.renames }) : path;
    hasNewNames ||= next !== path;
    return next;
  };
  const migrateValue = (value: StateValue, path: string) => {
    const ownChange = change && getChangeAtPath(path, change);
    const next = ownChange ? renamePastState(value, ownChange) : value;
    hasNewNames ||= next !== value;
    return next;
  };
  const system = deserializeActorState(machine, actor.text, undefined, migratePath, migrateValue);
  return { system, byPosition: code.byPosition, hasNewNames };
}

/**
 * Returns whether an actor must be stored again even if its structure is unchanged. Some matches
 * can't be repeated later: the store removes the versions that identify a late entry in `renamed`,
 * and another edit can invalidate a match by position.
 */
function mustRewrite(
  { hasNewNames }: MigrationJob['stored'],
  { entering, matches }: MigratedSystem,
): boolean {
  return (
    hasNewNames ||
    entering.size > 0 ||
    matches.some((match) => match.hasLateEntry || match.byPosition)
  );
}

/** Returns whether an actor must be migrated now instead of on its next event. */
export function needsEagerMigration(actor: PersistedActor, target: MigrationTarget): boolean {
  const { machine } = target;
  if (actor.status !== 'active') return false;
  if (actor.waits !== undefined) return true;
  try {
    if (findPendingSteps(actor, machine, target.module)) return true;
    const change = getActorChange(actor, target);
    if (!change) return false;
    const stored = deserialize(actor, machine, change);
    const migration = migrateSnapshot(stored.system, change, target.name);
    const { all, unhandled } = migration;
    return (
      unhandled !== undefined ||
      mustRewrite(stored, migration) ||
      String(getDelayedEventTypes(all)) !== String(getDelayedEventTypes(stored.system)) ||
      stringifyStateValue(all.snapshot.value) !== stringifyStateValue(actor.value)
    );
  } catch {
    return true; // Migrate now, so that the actor is reported as waiting.
  }
}

/** Serializes an actor's states, history values, children, and timers, without their data. */
function serializeStructure({ timers, snapshot }: StoredSystem): string {
  const outline = (actor: PersistedActorSnapshot): unknown => {
    const children = Object.entries(actor.children ?? {}).map(([id, child]) => {
      return [id, typeof child.src === 'string' ? child.src : '', outline(child.snapshot)];
    });
    return [actor.value, actor.historyValue ?? {}, children];
  };
  return JSON.stringify([outline(snapshot), timers.map(({ id, event }) => [id, event?.type])]);
}
