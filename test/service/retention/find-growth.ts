import { setTimeout as delay } from 'node:timers/promises';
import { runs } from '../../support/runs.ts';
import type { ProcessUsage } from './measure-process.ts';

type Usage = ProcessUsage & { storedBytes: number };

/**
 * A leak grows in every round, unlike a cache that is filling or work that is late. Noise can therefore
 * hide a small leak, but a slow host doesn't look like one.
 */
const MAX_ROUNDS = 8;

/** The growth in one round that doesn't count. */
const NOISE: Usage = { heapBytes: 24_000, handles: 2, storedBytes: 8000 };

export const CONCURRENCY = 25;

/** Something that a process must be able to repeat forever. */
export interface Activity {
  name: string;
  /** Repetitions per round. More of them expose a smaller leak. */
  times: number;
  concurrency?: number;
  /** @param id a number that no other repetition has */
  run(id: string): Promise<unknown>;
  /** Waits until the service has had the chance to clean up after a round. */
  settle?(): Promise<unknown>;
  /** The expected growth per repetition. */
  allowance?: Partial<Usage>;
}

/** For each resource that keeps growing, its growth per repetition in each round. */
export type Growth = Partial<Record<keyof Usage, number[]>>;

let nextId = 100_000;

export async function repeat(times: number, run: Activity['run'], concurrency = CONCURRENCY) {
  for (let count = 0; count < times; count += concurrency)
    await Promise.all(Array.from({ length: concurrency }, () => run(`${nextId++}`)));
}

/** Warms up for one round, and then runs rounds until each resource has had one without growth. */
export async function findGrowth(
  activity: Activity,
  measure: () => Promise<Usage>,
): Promise<Growth> {
  const { run, concurrency, settle, allowance } = activity;
  const times = activity.times * runs(1, 3);
  const runRound = async () => {
    await repeat(times, run, concurrency);
    await settle?.();
    await measure();
    await delay(20); // Lets finalizers run.
    return measure();
  };
  const growing = new Map(Object.keys(NOISE).map((name) => [name as keyof Usage, [] as number[]]));
  let before = await runRound();
  for (let round = 0; round < MAX_ROUNDS && growing.size > 0; round++) {
    const after = await runRound();
    for (const [resource, amounts] of growing) {
      const amount = after[resource] - before[resource];
      if (amount > NOISE[resource] + times * (allowance?.[resource] ?? 0))
        amounts.push(amount / times);
      else growing.delete(resource);
    }
    before = after;
  }
  return Object.fromEntries(growing);
}
