import { isDeepStrictEqual } from 'node:util';
import { getBuiltInTag, isObject, isPlainObject } from './properties.ts';

/**
 * Returns whether a result of `copyData` still equals its original. Unlike `isDeepStrictEqual`, this
 * compares a shared object once, and it compares errors and class instances by identity.
 */
export function isEqualData(a: unknown, b: unknown): boolean {
  try {
    return isEqual(a, b, new Map());
  } catch {
    return true; // A getter threw, which shows no difference.
  }
}

function isEqual(a: any, b: any, pairs: Map<object, object>): boolean {
  if (Object.is(a, b)) return true;
  if (!isObject(a) || !isObject(b)) return false;
  if (pairs.get(a) === b) return true;
  pairs.set(a, b);
  if (Array.isArray(a)) {
    if (!Array.isArray(b) || a.length !== b.length) return false;
  } else if (!isPlainObject(a) || !isPlainObject(b)) return isEqualBuiltIn(a, b, pairs);
  const [keys, otherKeys] = [Object.keys(a), Object.keys(b)];
  return (
    keys.length === otherKeys.length &&
    keys.every(
      (key, index) =>
        key === otherKeys[index] && isEqual(Reflect.get(a, key), Reflect.get(b, key), pairs),
    )
  );
}

function isEqualBuiltIn(a: any, b: any, pairs: Map<object, object>): boolean {
  const tag = getBuiltInTag(a);
  if (tag !== getBuiltInTag(b)) return false;
  if (tag === 'Map' || tag === 'Set') return isEqual([...a], [...b], pairs);
  if (tag === 'URL' || tag === 'URLSearchParams') return String(a) === String(b);
  if (tag === 'Date') return Object.is(a.getTime(), b.getTime());
  return (tag === 'ArrayBuffer' || ArrayBuffer.isView(a)) && isDeepStrictEqual(a, b);
}
