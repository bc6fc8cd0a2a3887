import type { NodeInput } from 'maelstate';

/** Keeps the numbers below 16 digits, from which `parseJson` takes its slow path. */
const RANGE_BITS = 49n;

/**
 * Returns a random number from which a process can count without reusing the numbers of its node's
 * other processes. An incarnation can't ensure that, because a clock can go back and a disk can be
 * lost. A Raft process accepts only entries and read confirmations with its own numbers. Two
 * processes that each use a billion numbers overlap with a probability of 1 in 280,000, which
 * matters only if they also share an incarnation.
 *
 * The number depends on the start time too, because `MAELSTATE_SEED` can fix the seed.
 */
export function pickFirstNumber({ random, now }: Pick<NodeInput, 'random' | 'now'>): number {
  let hash = 0n;
  for (const word of [...random, Math.floor(now())]) hash = mixBits(hash + BigInt(word));
  return 1 + Number(hash >> (64n - RANGE_BITS));
}

/** The SplitMix64 finalizer. `draw` won't do, because similar seeds give it similar first values. */
function mixBits(input: bigint): bigint {
  let bits = BigInt.asUintN(64, input);
  bits = BigInt.asUintN(64, (bits ^ (bits >> 30n)) * 0xbf58476d1ce4e5b9n);
  bits = BigInt.asUintN(64, (bits ^ (bits >> 27n)) * 0x94d049bb133111ebn);
  return bits ^ (bits >> 31n);
}
