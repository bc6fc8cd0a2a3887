import { copyJson, hasToJson } from '../../../node/wire/json/copy-json.ts';
import { getValueKind } from '../../collections/value-kind.ts';
import type { ReplicatedService } from '../service.ts';
import { type Applied, deserializeApplied, serializeApplied } from '../state/applied.ts';

/** Returns whether two states have the same data. Only `save` can see the data of a class instance. */
export function isSameState(service: ReplicatedService, a: unknown, b: unknown): boolean {
  if (a === b) return true;
  const [first, second] = service.hasCustomSave ? [service.save(a), service.save(b)] : [a, b];
  return isContained(first, second) && isContained(second, first);
}

/** Returns what a snapshot of the applied state would restore. */
export const copyViaSnapshot = (applied: Applied, service: ReplicatedService): Applied =>
  deserializeApplied(copyJson(serializeApplied(applied, service)), service);

/** Returns whether a custom `save` and `restore` reproduce the applied state without throwing. */
export function survivesSnapshot(applied: Applied, service: ReplicatedService): boolean {
  try {
    return isContained(applied.state, copyViaSnapshot(applied, service).state);
  } catch {
    return false;
  }
}

/** Compares classes and contents at every depth. The objects in `other` may have more properties. */
function isContained(value: any, other: any, pairs = new Map<object, object>()): boolean {
  if (value === other || Object.is(value, other)) return true;
  if (typeof value !== 'object' || typeof other !== 'object' || !value || !other) return false;
  if (pairs.get(value) === other) return true; // A cycle
  pairs.set(value, other);
  const kind = getValueKind(value);
  if (kind !== getValueKind(other)) return false;
  if (kind === 'other' && value.constructor !== other.constructor) return false;
  if (kind === 'VersionedMap') {
    const changes = [...value.differences(other)];
    return value.size === other.size && changes.every(([, b, a]) => isContained(a, b, pairs));
  }
  const [contents, otherContents] = [getContents(value), getContents(other)];
  if (Array.isArray(contents) && contents.length !== otherContents.length) return false;
  return Object.keys(contents).every((key) =>
    isContained(contents[key], otherContents[key], pairs),
  );
}

/** Exposes the contents of values such as maps and dates as properties. */
function getContents(value: any): any {
  if (Symbol.iterator in value) return [...value];
  return hasToJson(value) ? [value.toJSON()] : value;
}
