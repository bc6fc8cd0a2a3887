import type { VersionedMap } from '../../collections/versioned-map.ts';
import { isLater } from './map-entries.ts';
import type { Register } from './register-blocks.ts';

/** Each key's winning write, by the JSON of the key. */
export type RegisterMap = VersionedMap<string, Register>;

const getTime = ({ time }: Register) => time;

/** Returns the lowest timestamp, or `Infinity` if the map is empty. */
export const getOldestTime = (map: RegisterMap): number => map.getLowestRank(getTime);

/** Removes the oldest registers for as long as `isDue` accepts their time, until they weigh `maxBytes`. */
export function removeOldest(map: RegisterMap, isDue: (time: number) => boolean, maxBytes: number) {
  const removed: Register[] = [];
  let [bytes, rest] = [0, map];
  while (isDue(getOldestTime(rest))) {
    const keys: string[] = [];
    rest.visitLowest(getTime, (register) => {
      keys.push(register.key);
      removed.push(register);
      return (bytes += register.weight) < maxBytes;
    });
    rest = rest.deleteAll(keys);
    if (bytes >= maxBytes) break;
  }
  return { rest, removed, bytes };
}

/** Returns the latest write of each key, in key order, in which lookups miss the cache less often. */
export function selectLatest(writes: readonly Register[]): Register[] {
  const latestByKey = new Map<string, Register>();
  for (const write of writes) {
    const rival = latestByKey.get(write.key);
    if (!rival || isLater(write, rival)) latestByKey.set(write.key, write);
  }
  return [...latestByKey.keys()].toSorted().map((key) => latestByKey.get(key)!);
}
