import { hasMissingValues, type Results } from '../checkers/checker.ts';

/** The measurements that challenges set targets for. A figure is `undefined` if it wasn't measured. */
export interface Figures {
  /** Messages between nodes and with services, per client operation. */
  messagesPerOperation: number | undefined;
  /** The median time for which an acknowledged value was missing from reads. */
  medianLatencyMs: number | undefined;
  /** The longest time for which an acknowledged value was missing from reads. */
  maxLatencyMs: number | undefined;
}

const labels: Record<keyof Figures, { name: string; unit: string }> = {
  messagesPerOperation: { name: 'messages per operation', unit: '' },
  medianLatencyMs: { name: 'median latency', unit: ' ms' },
  maxLatencyMs: { name: 'maximum latency', unit: ' ms' },
};

export const FIGURE_KEYS = Object.keys(labels) as (keyof Figures)[];

export const getFigureName = (key: keyof Figures): string => labels[key].name;

/** Formats a value with at most two decimal places and its unit. */
export const formatFigure = (key: keyof Figures, value: number): string =>
  `${Math.round(value * 100) / 100}${labels[key].unit}`;

/** Returns the worst value of each figure in the results of one or more tests. */
export function measureFigures(tests: readonly Results[]): Figures {
  const findWorst = (read: (results: Results) => number | undefined) => {
    const values = tests.flatMap((results) => read(results) ?? []);
    return values.length > 0 && values.length === tests.length ? Math.max(...values) : undefined;
  };
  return {
    messagesPerOperation: findWorst(({ net }) => net?.servers['msgs-per-op']),
    medianLatencyMs: findWorst((results) => readLatency(results, '0.5')),
    maxLatencyMs: findWorst((results) => readLatency(results, '1')),
  };
}

/** @param quantile A key of Maelstrom's `stable-latencies`. */
function readLatency(results: Results, quantile: '0.5' | '1'): number | undefined {
  if (hasMissingValues(results)) return undefined;
  return (results.workload['stable-latencies'] as Record<string, number> | undefined)?.[quantile];
}
