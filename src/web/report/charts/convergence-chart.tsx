import { useCallback } from 'preact/hooks';
import type { ReportData } from '../../../harness/report/report-data.ts';
import type { Theme } from '../../shared/theme.ts';
import { KILLED_NODE_HINT } from '../propagation/holding-periods.ts';
import { useReport } from '../report-state.ts';
import { TimeChart, type ChartContent } from './time-chart.tsx';
import { countMissingOverTime } from './missing-values.ts';

/**
 * Plots convergence over time as the number of acknowledged values that nodes are missing, summed
 * over all nodes.
 */
export function ConvergenceChart({ values }: { values: NonNullable<ReportData['values']> }) {
  const {
    span: { to: end },
    data,
  } = useReport();
  const content = useCallback(
    ({ muted }: Theme): ChartContent => {
      const { times, missingCounts } = countMissingOverTime(values, data.run.nodes, end);
      const maxMissing = missingCounts.reduce((highest, count) => Math.max(highest, count), 0);
      const line = { fill: `${muted}30`, width: 1.5 };
      const note = `max ${maxMissing}`;
      return {
        times,
        series: [
          { label: 'missing', color: muted, shape: 'line', note, values: missingCounts, line },
        ],
      };
    },
    [values, end],
  );
  const scope = values.list[0]?.owedTo ? " that a node's component must have" : '';
  return (
    <>
      <TimeChart
        title={`Convergence: missing acknowledged values${scope}, summed over all nodes`}
        height={150}
        content={content}
      />
      {values.kills.length > 0 && <p class="hint">{KILLED_NODE_HINT}</p>}
    </>
  );
}
