import { useCallback } from 'preact/hooks';
import { getOutcomeColor, type Theme } from '../../shared/theme.ts';
import { useReport } from '../report-state.ts';
import { TimeChart, type ChartContent } from './time-chart.tsx';
import { formatOperationLabel } from './chart-legend.tsx';
import { computeThroughput } from './rates.ts';

const OUTCOME_SHAPES = { ok: 'line', fail: 'dots', info: 'dashes' } as const;

/** Plots throughput in operations per second, with one line per operation type and outcome. */
export function ThroughputChart() {
  const { data, kinds } = useReport();
  const content = useCallback(
    (theme: Theme): ChartContent => {
      const { times, series } = computeThroughput(data.operations, kinds);
      return {
        times,
        series: series.map(({ kind, outcome, rates }) => ({
          label: formatOperationLabel(kind, outcome),
          color: getOutcomeColor(theme, kinds.indexOf(kind), outcome),
          shape: OUTCOME_SHAPES[outcome],
          values: rates,
        })),
        formatValue: (rate) => String(Number(rate.toFixed(1))),
      };
    },
    [data, kinds],
  );
  return (
    <TimeChart title="Operations per second, by invocation time" height={150} content={content} />
  );
}
