import type { AnyStateMachine } from 'xstate';
import { InvalidExportError } from '../../../node/wire/usage-error.ts';
import type { MachineModule, Migrate, MigrationSteps } from '../../api/machine-module.ts';
import { isResumable, type PersistedActor } from '../../state/persisted-actor.ts';
import { MigrationBlockedError } from '../../system/restore.ts';
import { isPlainObject } from '../../values/properties.ts';
import { hasLowerNumber, isVersionNumber } from '../versions/version-number.ts';
import { memoize } from '../../../node/wire/memoize.ts';

/*
 * Each actor stores the steps that its data has, and runs only under a module with exactly those
 * steps. Nothing is inferred from a step's result.
 *
 *   Actor   Module                  Result
 *   2       2, 3, 4                 Runs 3, then 4
 *   2, 3    2                       Waits
 *   2, 3    2, 3: { down }, 4       Undoes 3, then runs 4
 *
 * If its module has no table of steps, an actor keeps the format of the version that created it.
 */

/** A step that an actor still needs. */
export interface PendingStep {
  /** The name in messages, such as `migrate[3].down`. */
  name: string;
  run: Migrate;
  /** The version whose format the step receives. */
  from: string | undefined;
}

const byNumber = (a: string, b: string) => (hasLowerNumber(a, b) ? -1 : 1);

const isAtMost = (key: string, version: string) =>
  isVersionNumber(version) && !hasLowerNumber(version, key);

/** Returns the `migrate` export if it is a table of steps. */
export function getStepTable({ migrate }: MachineModule = {}): MigrationSteps | undefined {
  if (!isPlainObject(migrate)) return undefined;
  // A module can export an unrelated object under this name, such as `{ up, down }`.
  const keys = Object.keys(migrate);
  return keys.length === 0 || keys.some(isVersionNumber) ? migrate : undefined;
}

const sortSteps = memoize((table: MigrationSteps) =>
  Object.keys(table)
    .filter((key) => typeof table[key] === 'function')
    .toSorted(byNumber),
);

/** Returns the value of `PersistedActor.steps` for the actors that a module runs. */
export function listSteps(module: MachineModule | undefined): readonly string[] | undefined {
  const table = getStepTable(module);
  return table && sortSteps(table);
}

/** @throws InvalidExportError if a step is malformed, or is for a later version than the machine's */
export function validateSteps({ version = '' }: AnyStateMachine, module: MachineModule): void {
  for (const [key, step] of Object.entries(getStepTable(module) ?? {})) {
    if (!isVersionNumber(key)) {
      throw new InvalidExportError(
        `Invalid key "${key}" in migrate. Use a version number, such as 2 or '1.4.0'.`,
      );
    }
    if (typeof step === 'function') {
      if (isAtMost(key, version)) continue;
      throw new InvalidExportError(
        `migrate[${key}] converts actors to version ${key}, but the machine's version is "${version}". Set it to the number '${key}' or higher. To roll back, replace the step with { down }.`,
      );
    }
    if (typeof step?.down === 'function' && Object.keys(step).length === 1) continue;
    throw new InvalidExportError(
      `Invalid migrate[${key}]. Use a function that converts an actor to version ${key}. To roll back, replace it with { down }.`,
    );
  }
}

/** Sets the fields that say which format a record has. `before` is the record that it replaces. */
export function recordFormat(
  actor: PersistedActor,
  before: PersistedActor | undefined,
  module: MachineModule | undefined,
): void {
  const steps = listSteps(module);
  if (steps && isResumable(actor)) actor.steps = steps;
  if (steps || !before) return;
  const formatVersion = getFormatVersion(before.before ?? before);
  if (formatVersion !== (actor.machineVersion ?? '')) actor.formatVersion = formatVersion;
}

/**
 * Returns the steps that give an actor the module's format, or `undefined` if its record needs no
 * change. An empty list means that the actor must store the steps that it only counts as having.
 *
 * @throws MigrationBlockedError if the actor has a step that the module neither has nor undoes
 */
export function findPendingSteps(
  actor: PersistedActor,
  { version }: AnyStateMachine,
  module: MachineModule | undefined,
): PendingStep[] | undefined {
  if (actor.machineVersion === version && actor.steps?.join() === listSteps(module)?.join())
    return undefined;
  const table = getStepTable(module);
  const wanted = listSteps(module) ?? [];
  const applied = [...(actor.steps ?? getBaseline(actor, table, version ?? ''))];
  const pending: PendingStep[] = [];
  while (applied.some((key, index) => key !== wanted[index])) {
    const key = applied.at(-1) as string;
    const step = table?.[key];
    if (typeof step !== 'object') {
      throw new MigrationBlockedError(
        `Waiting for a machine version whose migrate export starts with the steps ${applied.join(', ')}. ` +
          `Keep deployed steps in the module. To roll back, undo the last one: export const migrate = { …, '${key}': { down: ({ context }) => ({ context: … }) } }.`,
      );
    }
    pending.push({ name: `migrate[${key}].down`, run: step.down, from: applied.pop() });
  }
  for (const key of wanted.slice(applied.length)) {
    const from = pending.length > 0 ? applied.at(-1) : getFormatVersion(actor) || undefined;
    pending.push({ name: `migrate[${key}]`, run: table?.[key] as Migrate, from });
    applied.push(key);
  }
  return pending.length > 0 || (!actor.steps && wanted.length > 0) ? pending : undefined;
}

/** Returns the steps that an actor counts as having if a module without a table wrote it. */
function getBaseline(actor: PersistedActor, table: MigrationSteps | undefined, own: string) {
  if (!table) return [findLaterConversion(actor, own) ?? []].flat();
  const formatVersion = getFormatVersion(actor);
  const isLater = (version: string) => hasLowerNumber(own, version);
  const isFormatVersion = (key: string) => isAtMost(formatVersion, key);
  // A `down` below both versions is left over from a rollback that preceded the actor's version.
  const keys = Object.keys(table)
    .filter((key) => isAtMost(key, formatVersion))
    .filter((key) => typeof table[key] === 'function' || isLater(key) || isFormatVersion(key));
  // A later version didn't declare its format, so assume that it has its own.
  if (isLater(formatVersion) && !keys.some(isFormatVersion)) keys.push(`${formatVersion}`);
  return keys.toSorted(byNumber);
}

/** Returns the version whose format an actor has. A missing version is an empty string. */
function getFormatVersion(actor: PersistedActor): string {
  const { machineVersion = '', formatVersion = machineVersion } = actor;
  return findLaterConversion(actor, formatVersion) ?? formatVersion;
}

/** Returns the last version whose `migrate` function created or converted an actor, if it follows `version`. */
function findLaterConversion({ lineage = [] }: PersistedActor, version: string) {
  const last = lineage.findLastIndex((entry) => entry.changed ?? entry.isNative ?? entry.copied);
  const converted = lineage[last]?.version;
  if (converted === undefined) return undefined;
  // Versions without numbers are ordered only by the lineage.
  const isListedBefore = lineage.slice(0, last).some((entry) => entry.version === version);
  return isListedBefore || hasLowerNumber(version, converted) ? converted : undefined;
}
