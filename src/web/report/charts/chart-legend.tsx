import type { OperationOutcome } from '../../../harness/report/report-data.ts';
import { type ChartSeries, DASH_PATTERNS, isLineShape } from './chart-series.ts';

/** The formatted time and values at a chart's cursor. */
export interface CursorReading {
  /** The time at the cursor, or an empty string if the cursor is outside the chart. */
  at: string;
  /** One value per series. The string is empty if the series has no value at that time. */
  values: readonly string[];
}

/** Lists the series of a chart and their values at the cursor. */
export function ChartLegend({
  series,
  at,
  values,
}: CursorReading & { series: readonly ChartSeries[] }) {
  return (
    <ul class="legend">
      {series.map(({ label, color, shape, note }, index) => (
        <li key={label}>
          <LegendMarker color={color} shape={shape} />
          {label}
          {note !== undefined && <span class="muted"> {note}</span>}
          {values[index] && <b> {values[index]}</b>}
        </li>
      ))}
      {at && <li class="at">at {at}</li>}
    </ul>
  );
}

function LegendMarker({ color, shape }: Pick<ChartSeries, 'color' | 'shape'>) {
  return (
    <svg class="mark" width="18" height="12" viewBox="0 0 18 12" aria-hidden="true">
      {shape === 'dot' && <circle cx="9" cy="6" r="3.5" fill={color} />}
      {shape === 'ring' && (
        <circle cx="9" cy="6" r="3.5" fill="none" stroke={color} stroke-width="1.75" />
      )}
      {shape === 'cross' && (
        <path d="M 5.5 2.5 l 7 7 m 0 -7 l -7 7" stroke={color} stroke-width="2" />
      )}
      {isLineShape(shape) && (
        <path
          d="M 0 6 h 18"
          stroke={color}
          stroke-width="2.5"
          stroke-dasharray={DASH_PATTERNS[shape].join(' ')}
        />
      )}
    </svg>
  );
}

const OUTCOME_SUFFIXES = { ok: '', fail: ' failed', info: ' unknown' };

/** Returns the legend label for an operation type and outcome, such as "read failed". */
export function formatOperationLabel(kind: string, outcome: OperationOutcome): string {
  return `${kind}${OUTCOME_SUFFIXES[outcome]}`;
}
