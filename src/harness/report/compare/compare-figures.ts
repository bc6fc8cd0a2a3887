import type { Results } from '../../checkers/checker.ts';
import { formatValidity } from '../../checkers/finding.ts';
import { computeQuantiles } from '../../checkers/workloads/latencies.ts';
import { formatSuccessPercent } from '../../checkers/operation-counter.ts';
import { NANOSECONDS_PER_MS } from '../../cluster/time/clock.ts';
import { HistoryOperationTracker } from '../../history/operation-tracker.ts';
import type { RunFolder } from '../../results/saved-run.ts';
import { getBytesPerOperation } from '../../results/summary/statistics-rows.ts';
import { formatBytes } from '../../utils/format.ts';
import type { Comparison } from './comparison-data.ts';

const NOT_MEASURED = 'n/a';

/** Returns the table of two runs' verdicts and costs. It omits the figures that neither run has. */
export function compareFigures(runs: readonly [RunFolder, RunFolder]): Comparison['figures'] {
  const [first, second] = [listFigures(runs[0]), listFigures(runs[1])];
  return Object.keys(first)
    .filter((name) => (first[name] ?? second[name]) !== undefined)
    .map((name) => [name, first[name] ?? NOT_MEASURED, second[name] ?? NOT_MEASURED]);
}

function listFigures(run: RunFolder): Record<string, string | undefined> {
  const { net, stats, availability, workload }: Partial<Results> = run.results;
  const hasOperations = (stats?.count ?? 0) > 0;
  const servers = hasOperations ? net?.servers : undefined;
  const okFraction = hasOperations ? availability?.['ok-fraction'] : undefined;
  const bytes = servers && getBytesPerOperation(servers);
  const latencies = computeQuantiles(readOperationLatencies(run));
  const stableLatencies = workload?.['stable-latencies'] as Record<string, unknown> | undefined;
  const verdict = formatValidity(run.verdict['valid?']);
  return {
    verdict: run.end === 'completed' ? verdict : `${verdict} (stopped early)`,
    'messages per operation': servers?.['msgs-per-op'].toFixed(2),
    'bytes per operation': bytes === undefined ? undefined : formatBytes(bytes),
    'median operation latency': formatMs(latencies['0.5']),
    'maximum operation latency': formatMs(latencies['1']),
    'median stable latency': formatMs(stableLatencies?.['0.5']),
    'maximum stable latency': formatMs(stableLatencies?.['1']),
    availability: okFraction === undefined ? undefined : formatSuccessPercent(okFraction),
  };
}

/** Returns the duration of each successful operation, in milliseconds. */
function readOperationLatencies(run: RunFolder): number[] {
  const tracker = new HistoryOperationTracker();
  const latencies: number[] = [];
  try {
    for (const event of run.events()) {
      const operation = tracker.add(event);
      if (operation?.outcome === 'ok')
        latencies.push((event.time - operation.invoked.time) / NANOSECONDS_PER_MS);
    }
  } catch {
    return []; // The rest of a comparison works without a readable history.
  }
  return latencies;
}

function formatMs(ms: unknown): string | undefined {
  return typeof ms === 'number' ? `${Number(ms.toFixed(ms < 10 ? 1 : 0))} ms` : undefined;
}
