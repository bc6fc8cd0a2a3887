import type { Metric } from '../../../../node/api/metric.ts';
import { counterMetric, gaugeMetric } from '../../../common/metric.ts';

/** Statistics for one named promise actor since the process started. */
interface PromiseCounters {
  done: number;
  error: number;
  seconds: number;
  running: number;
  waiting: number;
}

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
    const series = Array.from(this.#counts, ([name, counts]) => {
      return { label: { promise: name }, counts };
    });
    const toSamples = (field: keyof PromiseCounters) =>
      series.map(({ label, counts }) => ({ labels: label, value: counts[field] }));
    const settledSamples = series.flatMap(({ label, counts }) =>
      (['done', 'error'] as const).map((result) => {
        return { labels: { ...label, result }, value: counts[result] };
      }),
    );
    return [
      counterMetric(
        'promises_total',
        'Total number of invoked promises that settled, by result. Includes errors that the machine handled.',
        settledSamples,
      ),
      counterMetric(
        'promise_seconds_total',
        'Total run time of settled promises, in seconds.',
        toSamples('seconds'),
      ),
      gaugeMetric(
        'promises_running',
        'Number of promises currently running.',
        toSamples('running'),
      ),
      gaugeMetric(
        'promises_waiting',
        'Number of promises queued because of a concurrency limit.',
        toSamples('waiting'),
      ),
    ];
  }
}
