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

/** Two values to compare, and where they are. */
type Pair = { a: any; b: any; key?: unknown; parent?: Pair };

/**
 * Compares classes and contents at every depth, without recursion, because class instances can form a
 * long chain. Returns the path of a difference, such as `.a.b`.
 */
export function findDifference(first: unknown, second: unknown, mayHaveCycles = true) {
  const pending: Pair[] = [{ a: first, b: second }];
  let partners: Map<object, Set<object>> | undefined;
  for (let pair = pending.pop(); pair; pair = pending.pop()) {
    const { a, b, parent } = pair;
    if (mayHaveCycles && parent && typeof a === 'object') {
      const known = (partners ??= new Map()).get(a) ?? new Set();
      if (known.has(b)) continue;
      partners.set(a, known.add(b));
    }
    if (!addChildren(pair, pending)) return formatPath(pair);
  }
  return undefined;
}

/** Adds the children that aren't identical to `pending`. Returns `false` if the values themselves differ. */
function addChildren(parent: Pair, pending: Pair[]): boolean {
  const { a: value, b: other } = parent;
  if (value === other || Object.is(value, other)) return true;
  if (typeof value === 'function' && typeof other === 'function') return true;
  if (typeof value !== 'object' || typeof other !== 'object' || !value || !other) return false;
  const kind = getValueKind(value);
  if (kind !== getValueKind(other)) return false;
  if (kind === 'other' && value.constructor !== other.constructor) return false;
  const add = (key: unknown, a: unknown, b: unknown) =>
    a !== b && pending.push({ a, b, key, parent });
  if (kind === 'VersionedMap') {
    for (const [key, b, a] of value.differences(other)) add(key, a, b);
    return value.size === other.size;
  }
  const [a, b] = [getContents(value), getContents(other)];
  if (Array.isArray(a) && a.length !== b.length) return false;
  for (const key of Array.isArray(a) ? a.keys() : getDataKeys(a)) add(key, a[key], b[key]);
  if (kind === 'object') for (const key in b) if (!(key in a)) add(key, a[key], b[key]);
  return true;
}

function formatPath(last: Pair): string {
  let path = '';
  for (let pair = last; pair.parent; pair = pair.parent) path = `.${pair.key}${path}`;
  return path;
}

/** Exposes the contents of values such as maps and dates as properties. */
function getContents(value: any): any {
  if (Symbol.iterator in value) return [...value];
  return hasToJson(value) ? [value.toJSON()] : value;
}
