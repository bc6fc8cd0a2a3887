import type { Random } from '../../../../src/harness/cluster/time/random.ts';

/** The share of walks that have each fault. Some faults hide others, so no fault is in every walk. */
const faultShares = {
  crash: 0.9,
  'power loss': 0.4,
  'compaction crash': 0.7,
  'data loss': 0.7,
  'old image': 0.7,
  'clock jump': 0.7,
  'repeated clock': 0.7,
  partition: 0.7,
  'failed link': 0.7,
  pause: 0.7,
  'message loss': 0.7,
  delay: 0.7,
  'old messages': 0.7,
  membership: 0.7,
  'bare majority': 0.7,
  'lasting outage': 0.7,
  upgrade: 0.4,
  'missed migration': 0.7,
  'slow snapshots': 0.25,
  erasure: 0.4,
  'high index': 0.2,
  growth: 0.2,
  'erased founders': 0.8,
};

export type FaultName = keyof typeof faultShares;
export const faultNames = Object.keys(faultShares) as FaultName[];

/** The faults that one walk can have, and those that it has had. */
export class FaultMix {
  readonly injected = new Set<FaultName>();
  readonly #random: Random;
  readonly #allowed: FaultName[];

  constructor(random: Random, without: readonly FaultName[]) {
    this.#random = random;
    this.#allowed = faultNames.filter(
      (name) => random.below(1) < faultShares[name] && !without.includes(name),
    );
  }

  allows(name: FaultName): boolean {
    return this.#allowed.includes(name);
  }

  /** Decides whether a fault happens now. If so, the caller must inject it. */
  happens(name: FaultName, probability = 1): boolean {
    if (!this.allows(name) || this.#random.below(1) >= probability) return false;
    this.injected.add(name);
    return true;
  }
}
