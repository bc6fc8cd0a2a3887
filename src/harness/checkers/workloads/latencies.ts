/** The label of the summary line that states stable latencies. */
export const STALENESS_LABEL = 'staleness';

const QUANTILES = [0, 0.5, 0.95, 0.99, 1];
const NANOSECONDS_PER_MS = 1e6;

type TimedEvent = { time: number };

/** Returns the whole milliseconds from when a value became known until just after a read. */
export function getLatency(known: TimedEvent | undefined, read: TimedEvent | undefined): number {
  if (!known || !read) return 0;
  return Math.floor(Math.max(0, read.time + 1 - known.time) / NANOSECONDS_PER_MS);
}

/** Returns the quantiles that Maelstrom reports, keyed by fraction. */
export function computeQuantiles(latencies: number[]): Record<string, number> {
  const sorted = latencies.toSorted((a, b) => a - b);
  const getQuantile = (q: number) =>
    sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];
  return Object.fromEntries(QUANTILES.map((q) => [String(q), getQuantile(q) as number]));
}

/** Describes the quantiles of stable latencies. */
export function describeLatencies({ 0.5: median, 0.95: p95, 1: longest }: Record<string, number>) {
  return `reads were stale for ${median} ms (median), ${p95} ms (p95), ${longest} ms (max)`;
}
