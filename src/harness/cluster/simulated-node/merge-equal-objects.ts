import { getOrAdd } from '../../utils/get-or-add.ts';

/**
 * Returns the summaries of nodes as they would be if equal objects of different nodes were one
 * object, as a constant is in a single copy of its module. Objects that are distinct within a node
 * stay distinct. Returns `undefined` if the nodes have no equal objects.
 */
export function mergeEqualObjects<T extends object>(
  summaries: readonly T[],
  mayMerge: (value: object) => boolean = () => true,
): T[] | undefined {
  const ids = new Map<unknown, number>();
  const getId = (value: unknown) => getOrAdd(ids, value, () => ids.size);
  /** The distinct objects that have the same contents. */
  const objectsByContents = new Map<string, object[]>();
  const merged = summaries.map((summary) => {
    const results = new Map<object, object>();
    const counts = new Map<string, number>();
    const merge = (value: unknown): unknown => {
      if (typeof value !== 'object' || value === null) return value;
      const known = results.get(value);
      if (known) return known;
      results.set(value, value); // A cycle ends here.
      const kind = Object.prototype.toString.call(value).slice(8, -1);
      const entries = listEntries(value, kind);
      if (!entries) return value;
      const contents = entries.map(([key, item]): Entry => [merge(key), merge(item)]);
      const isSame = contents.every(
        ([key, item], index) => key === entries[index]![0] && Object.is(item, entries[index]![1]),
      );
      let result = isSame ? value : rebuild(contents, kind);
      if (mayMerge(value)) {
        const text = `${kind} ${contents.map(([key, item]) => `${getId(key)}:${getId(item)}`)}`;
        const index = counts.get(text) ?? 0;
        counts.set(text, index + 1);
        result = getOrAdd(objectsByContents, text, () => [])[index] ??= result;
      }
      results.set(value, result);
      return result;
    };
    return merge(summary) as T;
  });
  return merged.some((summary, index) => summary !== summaries[index]) ? merged : undefined;
}

type Entry = [key: unknown, item: unknown];

/** Returns `undefined` for an object that can't be rebuilt from its entries. */
function listEntries(value: object, kind: string): Entry[] | undefined {
  if (kind === 'Array' || kind === 'Map' || kind === 'Set')
    return [...(value as Map<unknown, unknown>).entries()];
  const prototype = Object.getPrototypeOf(value);
  return prototype && Object.getPrototypeOf(prototype) ? undefined : Object.entries(value);
}

function rebuild(entries: Entry[], kind: string): object {
  if (kind === 'Map') return new Map(entries);
  if (kind === 'Object') return Object.fromEntries(entries);
  const items = entries.map(([, item]) => item);
  return kind === 'Set' ? new Set(items) : items;
}
