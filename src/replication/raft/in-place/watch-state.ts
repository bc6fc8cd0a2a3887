import { List } from '../../collections/list.ts';
import { VersionedMap } from '../../collections/versioned-map.ts';
import { getNonJsonKind, isBuiltIn } from '../service/value-types.ts';
import { getOwnProperty } from '../state/get-own-property.ts';
import type { RaftStep } from '../steps/step.ts';

/** The values that a process visits for each request type, so that only the first calls are slower. */
const MAX_VISITS = 2000;

/** A longer state isn't checked, because listing the keys of one large object blocks the event loop. */
const MAX_STATE_LENGTH = 1_000_000;

type Entries = [key: unknown, value: unknown][];

/**
 * With `strictData`, records the contents of the state's objects before a handler runs.
 *
 * @param type The request type, or `alarm`.
 * @returns A function to call after the handler, which warns if one of the objects has changed.
 */
export function watchState(step: RaftStep, type: string): (() => void) | undefined {
  const { size, applied } = step.state;
  if (!step.latestService.strictData || size.length > MAX_STATE_LENGTH) return undefined;
  const visits = getOwnProperty(size.watchedValues ?? {}, type) ?? 0;
  if (visits >= MAX_VISITS) return undefined;
  const { objects, count } = recordObjects(applied.state, MAX_VISITS - visits);
  return () => {
    const changed = [...objects].find(([value, { entries }]) => !hasEntries(value, entries));
    if (changed) {
      step.log(
        `strictData: The ${type} handler modifies the state in place, at ${changed[1].path}. That can lose or repeat writes. Return a modified copy instead.`,
      );
    }
    const watchedValues = { ...size.watchedValues, [type]: changed ? MAX_VISITS : visits + count };
    step.state.size = { ...step.state.size, watchedValues };
  };
}

/** Records the entries of each object, breadth first, until it has visited `limit` values. */
function recordObjects(state: unknown, limit: number) {
  const objects = new Map<object, { path: string; entries: Entries }>();
  const queue: [value: unknown, path: string][] = [[state, 'state']];
  let count = 1;
  for (const [value, path] of queue) {
    if (typeof value !== 'object' || value === null || objects.has(value)) continue;
    const entries = getEntries(value, limit);
    count += entries.length;
    if (count > limit) break;
    objects.set(value, { path, entries });
    for (const [key, child] of entries)
      queue.push([child, `${path}.${typeof key === 'object' ? '*' : String(key)}`]);
  }
  return { objects, count };
}

function hasEntries(value: object, before: Entries): boolean {
  const after = getEntries(value, before.length + 1).flat();
  const items = before.flat();
  return after.length === items.length && after.every((item, at) => Object.is(item, items[at]));
}

/** Returns up to `limit` entries. Calls no getter, and skips a class instance, which may keep a cache. */
function getEntries(value: object, limit: number): Entries {
  if (value instanceof List || Array.isArray(value)) return [...value.slice(0, limit).entries()];
  const kind = getNonJsonKind(value);
  if (kind === undefined) {
    const keys = Object.keys(value).slice(0, limit);
    return keys.map((key) => [key, Object.getOwnPropertyDescriptor(value, key)?.value]);
  }
  const isMapOrSet = (kind === 'Map' || kind === 'Set') && isBuiltIn(value, kind);
  if (!isMapOrSet && !(value instanceof VersionedMap)) return [];
  const entries: Entries = [];
  for (const entry of kind === 'Set' ? (value as Set<unknown>).entries() : (value as Entries))
    if (entries.push(entry) === limit) break;
  return entries;
}
