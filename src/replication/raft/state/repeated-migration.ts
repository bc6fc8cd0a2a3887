import type { Json } from 'maelstate';
import type { ReplicatedService } from '../service.ts';
import { getDefinitionForVersion, migrateState } from './definitions.ts';
import { createOperatorError } from './operator-error.ts';
import { type CollectionKinds, restoreCollections } from './state-serialization.ts';
import { computeStateDiff } from './state-summary.ts';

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
 * @throws Error if `migrate` would change the state again.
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
  const migrated = migrateState(service, load(), version, service.version);
  if (computeStateDiff(load(), migrated).digest === 0) return;
  throw createOperatorError(
    `The stored state has version ${version}, but \`previous\` skips that version, so \`migrate\` would convert the state from version ${definition.version} again. The stored data is unchanged. ` +
      `Set \`previous\` to the module of version ${version}, and keep the old \`migrate\` only in that module.`,
  );
}
