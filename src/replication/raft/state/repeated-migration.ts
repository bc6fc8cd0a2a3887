import type { Json } from 'maelstate';
import { VersionedMap } from '../../collections/versioned-map.ts';
import type { ReplicatedService } from '../service.ts';
import { getDefinitionForVersion, migrateState } from './definitions.ts';
import { createOperatorError } from './operator-error.ts';
import { type CollectionKinds, restoreCollections } from './state-serialization.ts';

/** The fields of `AppliedJson` that describe the service state. */
interface SavedState {
  state: Json;
  shape?: readonly string[];
  collections?: CollectionKinds;
  migratesFrom?: number;
}

/**
 * Checks a snapshot that was saved at `version`. If a release increases its version but keeps
 * `previous`, the snapshot falls to the definition that it was already migrated from.
 *
 * @throws Error if `migrate` would change or remove a stored value. It may add properties, because
 *   one function can fill in the defaults of several versions.
 */
export function checkRepeatedMigration(
  service: ReplicatedService,
  version: number,
  { state: json, shape, collections, migratesFrom = 0 }: SavedState,
): void {
  const definition = getDefinitionForVersion(service, version);
  if (definition.version > migratesFrom) return;
  const { restore, initial, hasCustomRestore } = definition;
  const kinds = hasCustomRestore ? undefined : collections;
  // `migrate` may mutate its argument.
  const load = () => restoreCollections(restore(structuredClone(json), shape), initial, kinds);
  if (onlyAddsDefaults((state) => migrateState(service, state, version, service.version), load))
    return;
  throw createOperatorError(
    `The stored state has version ${version}, but \`previous\` skips that version, so \`migrate\` would convert the state from version ${definition.version} again. The stored data is unchanged. ` +
      `Set \`previous\` to the module of version ${version}, and keep the old \`migrate\` only in that module.`,
  );
}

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
function isPreserved(stored: unknown, migrated: unknown): boolean {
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

const resolveToJson = (value: unknown): unknown =>
  isObject(value) && typeof value['toJSON'] === 'function' ? value['toJSON']() : value;
