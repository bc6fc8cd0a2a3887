import { useCallback } from 'preact/hooks';
import uPlot from 'uplot';
import type {
  SumsDiagramData,
  SumsDiagramPoint,
} from '../../../harness/checkers/anomaly-diagram.ts';
import type { Theme } from '../../shared/theme.ts';
import { TimeChart, type ChartContent } from '../charts/time-chart.tsx';

/** Plots the values that counter reads returned against the sum of the acknowledged adds. */
export function CounterChart({ picture }: { picture: SumsDiagramData }) {
  const content = useCallback((theme: Theme) => buildChartContent(picture, theme), [picture]);
  return (
    <TimeChart title="Expected counter value and read results" height={230} content={content} />
  );
}

function buildChartContent({ steps }: SumsDiagramData, theme: Theme): ChartContent {
  const selectReads = (predicate: (step: SumsDiagramPoint) => boolean) =>
    steps.map((step) => (predicate(step) ? (step.read ?? null) : null));
  const { stepped } = uPlot.paths;
  return {
    times: steps.map(({ at }) => at / 1e9),
    series: [
      {
        label: 'sum of acknowledged adds',
        color: theme.ink,
        shape: 'line',
        values: steps.map(({ sum }) => sum),
        ...(stepped && { line: { paths: stepped({ align: 1 }) } }),
      },
      {
        label: 'intermediate reads (may be stale)',
        color: theme.muted,
        shape: 'dot',
        values: selectReads(({ isFinal }) => !isFinal),
      },
      {
        label: 'final reads',
        color: theme.bad,
        shape: 'cross',
        values: selectReads(({ isFinal }) => isFinal === true),
      },
    ],
  };
}
