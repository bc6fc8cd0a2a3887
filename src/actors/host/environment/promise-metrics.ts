import type { Metric } from '../../../node/api/metric.ts';
import { toMetrics } from '../../../service/common/metric.ts';

/** Statistics for one named promise actor since the process started. */
type PromiseCounters = Record<'done' | 'error' | 'seconds' | 'running' | 'waiting', number>;

/**
 * The number of names that are counted separately. A promise that is spawned from inline logic is
 * named after its ID, which can come from a client. Further names share the label `OVERFLOW_NAME`.
 */
const MAX_NAMES = 200;
const OVERFLOW_NAME = '(other)';

/**
 * Collects Prometheus metrics for invoked promise actors, labeled by their names in the machine.
 */
export class PromiseMetrics {
  readonly #counts = new Map<string, PromiseCounters>();

  /** Returns the mutable counters for a promise name, creating them if necessary. */
  getCounters(name: string): PromiseCounters {
    const existing = this.#counts.get(name);
    if (existing) return existing;
    if (this.#counts.size >= MAX_NAMES && name !== OVERFLOW_NAME)
      return this.getCounters(OVERFLOW_NAME);
    const counts = { done: 0, error: 0, seconds: 0, running: 0, waiting: 0 };
    this.#counts.set(name, counts);
    return counts;
  }

  get metrics(): Metric[] {
    const sample = (field: keyof PromiseCounters, labels?: { result: string }) =>
      Array.from(this.#counts, ([promise, counts]) => ({
        labels: { promise, ...labels },
        value: counts[field],
      }));
    return toMetrics({
      promises_total: (['done', 'error'] as const).flatMap((result) => sample(result, { result })),
      promise_seconds_total: sample('seconds'),
      promises_running: sample('running'),
      promises_waiting: sample('waiting'),
    });
  }
}
