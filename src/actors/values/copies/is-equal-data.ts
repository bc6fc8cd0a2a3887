import { type Copies, listMembers } from './copy-data.ts';
import { isObject } from '../properties.ts';

/**
 * Returns whether two values have the same contents. Unlike `isDeepStrictEqual`, this compares a
 * shared object once, and it compares errors, actor refs, and class instances by identity.
 *
 * @param pairs receives the corresponding objects
 * @param isRestored whether `b` was read from storage, so that its errors and refs are new objects
 */
export function isEqualData(
  a: unknown,
  b: unknown,
  pairs: Copies = new Map(),
  isRestored = false,
): boolean {
  if (!isObject(a) || !isObject(b)) return Object.is(a, b);
  if (a === b || pairs.get(a) === b) return true;
  pairs.set(a, b);
  const [members, others] = [listMembers(a), listMembers(b)];
  if (!members || !others) return isRestored && members === others;
  return (
    Array.isArray(a) === Array.isArray(b) &&
    members.length === others.length &&
    members.every((member, index) => isEqualData(member, others[index], pairs, isRestored))
  );
}
