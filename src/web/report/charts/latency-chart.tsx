import { useCallback } from 'preact/hooks';
import {
  operationOutcomes,
  type RecordedOperation,
  type RecordedOperations,
  type ReportData,
  toSeconds,
} from '../../../harness/report/report-data.ts';
import { formatPreciseDuration } from '../../shared/format.ts';
import { Prose } from '../../shared/prose.tsx';
import { getOutcomeColor, type Theme } from '../../shared/theme.ts';
import { useReport } from '../report-state.ts';
import { TimeChart, type ChartContent } from './time-chart.tsx';
import type { ChartSeries } from './chart-series.ts';
import { formatOperationLabel } from './chart-legend.tsx';
import { spreadZeroLatencies } from './spread-zero-latencies.ts';

/**
 * Tick positions on the latency axis, in seconds. The axis is roughly linear below 1 ms and
 * logarithmic above.
 */
const LATENCY_TICKS = [0, 1e-3, 1e-2, 1e-1, 1, 10, 100];
/** Extends the axis below the lowest marker, in seconds, so that the marker isn't clipped. */
const AXIS_MARGIN_SECONDS = 2e-4;

const OUTCOME_SHAPES = { ok: 'dot', fail: 'cross', info: 'ring' } as const;

/** Plots the latency of each operation by invocation time. The marker shape shows the outcome. */
export function LatencyChart() {
  const { data, kinds } = useReport();
  const { operations } = data;
  const content = useCallback(
    (theme: Theme) => buildChartContent(operations, kinds, theme),
    [operations, kinds],
  );
  const { total, sampleInterval, list } = operations;
  if (list.every(({ latency }) => latency === 0)) {
    return <p class="hint">All operations that received a reply took less than 1 ms.</p>;
  }
  const samplingNote =
    sampleInterval > 1 ? ` (${total} operations, sampled 1 in ${sampleInterval})` : '';
  return (
    <>
      <TimeChart
        title={`Latency by invocation time${samplingNote}`}
        height={210}
        content={content}
      />
      <InboxDelayNote {...data} />
    </>
  );
}

/**
 * Explains why operations can be as slow as the network latency even though client messages have no
 * latency.
 */
function InboxDelayNote({ operations: { list }, run }: ReportData) {
  const { latency: meanLatencyMs } = run.options;
  const thresholdMicros = meanLatencyMs * 100; // 10% of the mean, in microseconds
  const isDelayed = list.some(
    ({ outcome, latency }) => outcome === 'ok' && latency > thresholdMicros,
  );
  if (meanLatencyMs === 0 || !isDelayed) return null;
  return (
    <p class="hint">
      Client messages have no network latency, but a request can still wait about{' '}
      <Prose text={formatPreciseDuration(meanLatencyMs / 1000)} /> in a node's inbox. As in
      Maelstrom, a node takes one message at a time from its inbox and waits until that message is
      due. Messages that arrive in the meantime queue behind it.
    </p>
  );
}

function buildChartContent(
  { list }: RecordedOperations,
  kinds: readonly string[],
  theme: Theme,
): ChartContent {
  const sorted = list.toSorted((a, b) => a.invokedAt - b.invokedAt);
  const series = kinds.flatMap((name, kindIndex) =>
    operationOutcomes.flatMap((outcomeName): ChartSeries | [] => {
      const isInSeries = ({ f, outcome }: RecordedOperation) =>
        f === name && outcome === outcomeName;
      const count = list.filter(isInSeries).length;
      if (count === 0) return [];
      return {
        label: formatOperationLabel(name, outcomeName),
        color: getOutcomeColor(theme, kindIndex, outcomeName),
        shape: OUTCOME_SHAPES[outcomeName],
        note: String(count),
        values: sorted.map((operation) =>
          isInSeries(operation) ? toSeconds(operation.latency) : null,
        ),
      };
    }),
  );
  return {
    times: sorted.map(({ invokedAt }) => toSeconds(invokedAt)),
    series: spreadZeroLatencies(series),
    formatValue: (seconds) => formatPreciseDuration(Math.max(0, seconds)),
    scale: {
      distr: 4,
      asinh: 1e-3,
      range: (_, min, max) => [Math.min(0, min) - AXIS_MARGIN_SECONDS, Math.max(1e-3, max * 1.3)],
    },
    axis: {
      splits: (_, __, ___, max) => LATENCY_TICKS.filter((tick) => tick <= max),
      values: (_, splits) => splits.map(formatPreciseDuration),
    },
  };
}
