import { uniformInt } from 'pure-rand/distribution/uniformInt';
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus';

export type Random = ReturnType<typeof createRandom>;

export function createRandom(seed: number) {
  const generator = xoroshiro128plus(seed);
  generator.jump(); // The first numbers of nearby seeds are similar.
  const int = (low: number, high: number) => uniformInt(generator, low, high);
  const next = () => int(0, 2 ** 30 - 1) / 2 ** 30;
  return {
    int,
    next,
    chance: (probability: number) => next() < probability,
    /** Returns `undefined` for an empty list. */
    pick: <T>(items: readonly T[]) => items[int(0, Math.max(0, items.length - 1))]!,
  };
}
