import { copyEntry, isSameJson } from '../crdts/entry-json.ts';
import { isLazyRecord } from '../crdts/lazy-record.ts';

/**
 * Runs a write's handler. Code outside strict mode, such as a CommonJS package, ignores an assignment
 * to a frozen object, so the write would succeed without it. The handler therefore gets a copy of each
 * object that it reads from a map.
 *
 * @throws TypeError if the handler modified a copy.
 */
export function callWithCopies<R>(handler: (value: any) => R, value: unknown): R {
  if (!isLazyRecord(value)) return handler(value);
  const map = value as Record<string | symbol, unknown>;
  let copies: Map<string | symbol, unknown> | undefined;
  const get = (_: unknown, key: string | symbol) => {
    const stored = map[key];
    if (typeof stored !== 'object' || !Object.isFrozen(stored)) return stored;
    copies ??= new Map();
    if (!copies.has(key)) copies.set(key, copyEntry(stored));
    return copies.get(key);
  };
  const result = handler(new Proxy(map, { get }));
  for (const [key, copy] of copies ?? []) {
    if (isSameJson(map[key], copy)) continue;
    throw new TypeError(
      `Cannot modify the value of "${String(key)}" in a replicated map. Return a modified copy as the change.`,
    );
  }
  return result;
}
