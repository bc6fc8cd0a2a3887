import { VersionedMap } from '../../collections/versioned-map.ts';
import type { ReplicatedService } from '../service.ts';
import { getDefinitionForVersion, migrateState } from './definitions.ts';
import { createOperatorError } from '../state/operator-error.ts';
import { hasToJson } from './value-types.ts';

/**
 * Checks a snapshot that was saved at `version`. If a release increases its version but keeps
 * `previous`, the snapshot falls to the definition that it was already migrated from.
 *
 * @param load Returns a new copy of the stored state, because `migrate` may mutate its argument.
 * @throws Error if `migrate` would change or remove a stored value. It may add properties, because
 *   one function can fill in the defaults of several versions.
 */
export function checkRepeatedMigration(
  service: ReplicatedService,
  version: number,
  migratesFrom: number,
  load: () => unknown,
): void {
  const definition = getDefinitionForVersion(service, version);
  if (definition.version > migratesFrom) return;
  if (onlyAddsDefaults((state) => migrateState(service, state, version, service.version), load))
    return;
  const effect = `\`migrate\` would convert the state from version ${definition.version} again`;
  throw createSkippedVersionError(version, effect);
}

export const createSkippedVersionError = (version: number, effect: string): Error =>
  createOperatorError(
    `The stored state has version ${version}, but \`previous\` skips that version, so ${effect}. The stored data is unchanged. ` +
      `Set \`previous\` to the module of version ${version}, and keep the old \`migrate\` only in that module.`,
  );

function onlyAddsDefaults(migrate: (state: unknown) => unknown, load: () => unknown): boolean {
  try {
    const migrated = migrate(load());
    // Wrapping an empty object also only adds properties, but it adds more each time.
    return isPreserved(load(), migrated) && isPreserved(migrate(migrate(load())), migrated);
  } catch {
    return false; // The older definition can't read the migrated state.
  }
}

/** Returns whether `migrated` equals `stored`, apart from new properties and keys at any depth. */
export function isPreserved(stored: unknown, migrated: unknown): boolean {
  if (stored instanceof VersionedMap && migrated instanceof VersionedMap)
    return stored.entries().every(([key, value]) => isPreserved(value, migrated.get(key)));
  const [before, after] = [resolveToJson(stored), resolveToJson(migrated)];
  if (!isObject(before) || !isObject(after))
    return before === undefined || Object.is(before, after);
  if (Array.isArray(before) && before.length !== after['length']) return false;
  return Object.keys(before).every((key) => isPreserved(before[key], after[key]));
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

function resolveToJson(value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value];
  return hasToJson(value) ? value.toJSON() : value;
}
