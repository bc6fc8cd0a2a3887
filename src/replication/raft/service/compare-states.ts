import { hasToJson } from '../../../node/wire/json/copy-json.ts';
import { getDataKeys } from '../../collections/freeze.ts';
import { getValueKind } from '../../collections/value-kind.ts';
import type { ReplicatedService } from '../service.ts';

/** Returns whether two states have the same data. Only `save` can see the data of a class instance. */
export function isSameState(service: ReplicatedService, a: unknown, b: unknown): boolean {
  if (a === b) return true;
  const [first, second] = service.hasCustomSave ? [service.save(a), service.save(b)] : [a, b];
  return findDifference(first, second) === undefined;
}

/** Compares classes and contents at every depth. Returns the path of a difference, such as `.a.b`. */
export function findDifference(
  value: any,
  other: any,
  pairs?: Map<object, object>,
): string | undefined {
  if (value === other || Object.is(value, other)) return undefined;
  if (typeof value === 'function' && typeof other === 'function') return undefined;
  if (typeof value !== 'object' || typeof other !== 'object' || !value || !other) return '';
  if (pairs?.get(value) === other) return undefined; // A cycle
  const kind = getValueKind(value);
  if (kind !== getValueKind(other)) return '';
  if (kind === 'other' && value.constructor !== other.constructor) return '';
  const findAt = (key: unknown, a: unknown, b: unknown) => {
    if (typeof a === 'object') (pairs ??= new Map()).set(value, other);
    const path = findDifference(a, b, pairs);
    return path === undefined ? path : `.${key}${path}`;
  };
  let path: string | undefined;
  if (kind === 'VersionedMap') {
    for (const [key, b, a] of value.differences(other)) path ??= findAt(key, a, b);
    return path ?? (value.size === other.size ? undefined : '');
  }
  const [a, b] = [getContents(value), getContents(other)];
  if (Array.isArray(a) && a.length !== b.length) return '';
  for (const key of getDataKeys(a)) path ??= findAt(key, a[key], b[key]);
  if (kind === 'object') for (const key in b) if (!(key in a)) path ??= findAt(key, a[key], b[key]);
  return path;
}

/** Exposes the contents of values such as maps and dates as properties. */
function getContents(value: any): any {
  if (Symbol.iterator in value) return [...value];
  return hasToJson(value) ? [value.toJSON()] : value;
}
