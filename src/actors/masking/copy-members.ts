import { errorToRecord, METADATA, restoreError } from '../values/errors.ts';
import {
  defineOwnProperty,
  isError,
  isObject,
  isPlainObject,
  padWithHoles,
} from '../values/properties.ts';

/**
 * Copies an array, map, set, error, or plain object, and returns any other value unchanged.
 *
 * @param copies the copies made so far. Each object is copied once, which preserves cycles and shared references.
 */
export function copyMembers(
  part: unknown,
  copies: Map<unknown, unknown>,
  copyMember: (member: unknown, key?: unknown) => unknown,
): unknown {
  if (!isObject(part)) return part;
  if (copies.has(part)) return copies.get(part);
  const remember = <C>(copy: C) => (copies.set(part, copy), copy);
  const copyProperties = (source: object, target: object) => {
    for (const [key, member] of Object.entries(source))
      defineOwnProperty(target, key, copyMember(member, key));
    return target;
  };
  if (part instanceof Set) {
    const copy = remember(new Set());
    for (const member of part) copy.add(copyMember(member));
    return copy;
  }
  if (part instanceof Map) {
    const copy = remember(new Map());
    for (const [key, member] of part) copy.set(copyMember(key), copyMember(member, key));
    return copy;
  }
  if (isError(part)) {
    const copy = remember(new Error());
    const { [METADATA]: metadata, ...fields } = errorToRecord(part);
    return restoreError(copy, copyProperties(fields, { [METADATA]: metadata }));
  }
  if (!Array.isArray(part) && !isPlainObject(part)) return part;
  const copy = remember(Array.isArray(part) ? [] : Object.create(Object.getPrototypeOf(part)));
  copyProperties(part, copy);
  if (Array.isArray(part)) padWithHoles(copy, part.length);
  return copy;
}

/** Returns values and their members at any depth. */
export function collectParts(values: readonly unknown[]): Set<unknown> {
  const [parts, copies] = [new Set<unknown>(), new Map()];
  const visit = (part: unknown): unknown => (parts.add(part), copyMembers(part, copies, visit));
  for (const value of values) visit(value);
  return parts;
}
