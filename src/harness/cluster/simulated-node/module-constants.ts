import { getOriginalObject } from '../../../node/runtime/host/isolated-machine.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import {
  areRecordingsEqual,
  findModuleIdentity,
  type Recording,
  recordValue,
} from './recorded-value.ts';

/** The position of each constant in its copy of a module. The copies of a constant have the same one. */
const positions = new WeakMap<object, string>();

/** Records the objects that one copy of a module has before its node runs. */
export function registerConstants(objects: readonly object[]): void {
  for (const [index, object] of objects.entries()) positions.set(object, String(index));
}

/** Returns `false` only if a summary contains no constant of a module. */
export const mayContainConstant = (summary: Recording): boolean =>
  findModuleIdentity(summary, positions) !== undefined;

/**
 * Returns the summaries of nodes as they would be if the nodes shared the constants of their module,
 * or `undefined` if no two of them have the same constant.
 */
export function mergeConstants<T extends object>(summaries: readonly T[]): T[] | undefined {
  const firstCopies = new Map<string, object>();
  const results = new Map<object, object>();
  const unfilled: [result: object, entries: Entry[]][] = [];
  let hasMerged = false;
  const merge = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    return getOrAdd(results, value, () => {
      const position = positions.get(getOriginalObject(value));
      const first = position === undefined ? value : getOrAdd(firstCopies, position, () => value);
      if (first !== value && areRecordingsEqual(recordValue(first), recordValue(value))) {
        hasMerged = true;
        return results.get(first)!;
      }
      const parts = takeApart(value);
      if (parts) unfilled.push(parts);
      return parts?.[0] ?? value;
    });
  };
  const merged = summaries.map(merge) as T[];
  for (const [result, entries] of unfilled) {
    for (const [key, item] of entries) {
      if (result instanceof Map) result.set(merge(key), merge(item));
      else if (result instanceof Set) result.add(merge(item));
      else Reflect.set(result, key as string, merge(item));
    }
  }
  return hasMerged ? merged : undefined;
}

type Entry = [key: unknown, item: unknown];

/** Returns an empty object of the same kind and the entries, unless they aren't all of its state. */
function takeApart(value: object): [object, Entry[]] | undefined {
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (kind === 'Array' || kind === 'Map' || kind === 'Set')
    return [
      kind === 'Array' ? [] : kind === 'Map' ? new Map() : new Set(),
      [...(value as Map<unknown, unknown>).entries()],
    ];
  const prototype = Object.getPrototypeOf(value);
  if (prototype && Object.getPrototypeOf(prototype)) return undefined;
  return [Object.create(prototype), Object.entries(value)];
}
