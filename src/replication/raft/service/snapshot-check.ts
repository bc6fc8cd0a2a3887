import { copyJson } from '../../../node/wire/json/copy-json.ts';
import type { ReplicatedService } from '../service.ts';
import { type Applied, deserializeApplied, serializeApplied } from '../state/applied.ts';
import { findDifference, isSameState } from './compare-states.ts';
import { getDefinitionForVersion } from './definitions.ts';
import { isStateFrozen } from './versions.ts';

/** Returns what a snapshot of the applied state would restore. */
export const copyViaSnapshot = (applied: Applied, service: ReplicatedService): Applied =>
  deserializeApplied(copyJson(serializeApplied(applied, service)), service);

/** Describes the problem if a custom `save` and `restore` don't reproduce the applied state. */
export function findSnapshotLoss(applied: Applied, service: ReplicatedService): string | undefined {
  const definition = getDefinitionForVersion(service, applied.versions.service);
  if (!definition.hasCustomFormat || definition.isTrusted) return undefined;
  const problem = "`save` and `restore` don't reproduce";
  try {
    const { state } = copyViaSnapshot(applied, service);
    const mayHaveCycles = definition.hasMutableParts() || !isStateFrozen(applied.versions);
    const path = findDifference(applied.state, state, mayHaveCycles);
    if (path !== undefined) return `${problem} state${path}`;
    const isSame = !definition.hasMutableParts() || isSameState(definition, applied.state, state);
    return isSame ? undefined : `${problem} a private field of the state`;
  } catch (error) {
    return `${problem} the state (${error})`;
  }
}
