import { EXACT_NUMBER, isPlainObject } from '../plain-values.ts';
import { List } from './list.ts';
import { VersionedMap } from './versioned-map.ts';

const BUILT_IN_KINDS = ['Date', 'Map', 'Set'] as const;

/** A snapshot restores every kind but `other`, which is a class instance, function, symbol, or bigint. */
export type ValueKind =
  | 'primitive'
  | 'object'
  | 'array'
  | 'VersionedMap'
  | 'List'
  | (typeof BUILT_IN_KINDS)[number]
  | 'other';

export function getValueKind(value: unknown): ValueKind {
  const type = typeof value;
  if (type === 'function' || type === 'bigint' || type === 'symbol') return 'other';
  if (type !== 'object' || value === null) return 'primitive';
  // `Array.prototype` is an array, but the prototype of a subclass isn't.
  if (Array.isArray(value)) return Array.isArray(Object.getPrototypeOf(value)) ? 'array' : 'other';
  if (isPlainObject(value)) return 'object';
  if (value instanceof VersionedMap) return 'VersionedMap';
  if (value instanceof List) return 'List';
  if (EXACT_NUMBER in (value as object)) return 'primitive';
  // `instanceof` would accept a subclass, and miss the values of another realm.
  const { constructor } = Object.getPrototypeOf(value);
  const kind = BUILT_IN_KINDS.find((name) => name === constructor?.name);
  return kind && Object.prototype.toString.call(value) === `[object ${kind}]` ? kind : 'other';
}
