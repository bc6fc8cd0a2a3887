import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import { toSeconds } from '../../../harness/report/report-data.ts';
import { type Theme, useTheme } from '../../shared/theme.ts';
import { mergeTimeRanges, getRangeDuration, type TimeRange } from '../../shared/time-range.ts';
import { useSize } from '../../shared/use-size.ts';
import { useReport } from '../report-state.ts';
import { type ChartSeries, DASH_PATTERNS, isLineShape } from './chart-series.ts';
import { drawPointMarkers } from './draw-point-markers.ts';
import { ChartLegend, type CursorReading } from './chart-legend.tsx';

/** The data and y-axis configuration of a time chart. `times` is in seconds. */
export interface ChartContent {
  times: readonly number[];
  series: readonly ChartSeries[];
  /** Formats a value for the legend. Defaults to `String`. */
  formatValue?: (value: number) => string;
  /** The y-axis scale. Defaults to a linear scale that includes 0 and all values. */
  scale?: uPlot.Scale;
  axis?: uPlot.Axis;
}

/**
 * Width in pixels of the y-axis area. It is the same for all charts, so that their time axes line
 * up.
 */
const Y_AXIS_WIDTH = 62;
const RIGHT_MARGIN = 16;

/**
 * Charts highlight the message diagram's time range only if it covers less than this fraction of
 * the run.
 */
const MAX_HIGHLIGHTED_FRACTION = 0.98;

/** The default y-axis scale, which includes 0 and adds 10% of padding beyond the data. */
const DEFAULT_SCALE: uPlot.Scale = {
  range: (_, min, max) => [Math.min(0, min * 1.1), Math.max(1, max * 1.1)],
};

const NO_READING: CursorReading = { at: '', values: [] };

/**
 * Plots data series over the duration of the run, with the fault periods shaded. Dragging across
 * the chart sets the message diagram's time range.
 */
export function TimeChart({
  title,
  height,
  content,
}: {
  title: string;
  height: number;
  /** Builds the chart's data. Memoize this function, because a new function rebuilds the chart. */
  content: (theme: Theme) => ChartContent;
}) {
  const run = useReport();
  const { span, view, hoverTime } = run;
  const { faults } = run.data;
  const containerRef = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const latestRun = useRef(run);
  latestRun.current = run;
  const { width } = useSize(containerRef);
  const theme = useTheme();
  const chartContent = useMemo(() => content(theme), [content, theme]);
  const [reading, setReading] = useState(NO_READING);
  /** Whether the pointer is over this chart, as opposed to another chart that shares the cursor. */
  const isHovered = useRef(false);

  useEffect(() => {
    if (!containerRef.current || width === 0) return undefined;
    const { times, series, scale = DEFAULT_SCALE, axis } = chartContent;
    const covered = mergeTimeRanges(
      faults.map(({ from, to }) => ({ from: toSeconds(from), to: toSeconds(to) })),
    );
    const options: uPlot.Options = {
      width,
      height,
      padding: [10, RIGHT_MARGIN, 0, 0],
      cursor: { y: false, drag: { x: true, y: false, setScale: false } },
      scales: { x: { time: false, range: [span.from, span.to] }, y: scale },
      series: [{}, ...series.map((item) => toUplotSeries(item, times.length === 1))],
      axes: [
        {
          ...getAxisStyle(theme),
          size: 30,
          values: (_, ticks) => ticks.map((time) => `${time} s`),
        },
        { ...getAxisStyle(theme), size: Y_AXIS_WIDTH, ...axis },
      ],
      legend: { show: false },
      hooks: {
        drawClear: [
          (chart) => drawFaultBands(chart, covered, theme),
          (chart) => {
            const { view: selectedRange, isViewChanged } = latestRun.current;
            const isSubrange =
              getRangeDuration(selectedRange) < MAX_HIGHLIGHTED_FRACTION * getRangeDuration(span);
            if (isViewChanged && isSubrange) drawSelectedRange(chart, selectedRange, theme);
          },
        ],
        draw: [(chart) => drawPointMarkers(chart, series)],
        setCursor: [
          (chart) => {
            setReading(getCursorReading(chart, chartContent));
            const { left = -1 } = chart.cursor;
            if (isHovered.current && left >= 0) hoverTime.publish(chart.posToVal(left, 'x'));
          },
        ],
        setSelect: [(chart) => applySelection(chart, latestRun.current.setView)],
      },
    };
    const data = [times, ...series.map(({ values }) => values)] as uPlot.AlignedData;
    plot.current = new uPlot(options, data, containerRef.current);
    return () => {
      plot.current?.destroy();
      plot.current = undefined;
    };
  }, [chartContent, theme, width, height, span, faults, hoverTime]);

  useEffect(
    () =>
      hoverTime.subscribe((time) => {
        const chart = plot.current;
        if (!chart || isHovered.current) return;
        const left = time === undefined ? -1 : chart.valToPos(time, 'x');
        chart.setCursor({ left, top: left < 0 ? -1 : 0 });
      }),
    [hoverTime],
  );

  useEffect(() => plot.current?.redraw(false), [view]);

  return (
    <figure class="chart">
      <figcaption>{title}</figcaption>
      <ChartLegend series={chartContent.series} {...reading} />
      <div
        ref={containerRef}
        role="img"
        aria-label={title}
        onPointerEnter={() => (isHovered.current = true)}
        onPointerLeave={() => {
          isHovered.current = false;
          hoverTime.publish(undefined);
        }}
      />
    </figure>
  );
}

/**
 * Returns the uPlot options for a series. uPlot draws only line series; `drawPointMarkers` draws
 * the others.
 */
function toUplotSeries({ color, shape, line }: ChartSeries, isSinglePoint: boolean): uPlot.Series {
  if (!isLineShape(shape)) return { paths: () => null, points: { show: false } };
  const dash = DASH_PATTERNS[shape];
  return { stroke: color, width: 2, dash, points: { show: isSinglePoint }, ...line };
}

function getAxisStyle(theme: Theme): uPlot.Axis {
  const width = 1;
  return {
    stroke: theme.muted,
    font: '12px system-ui, sans-serif',
    grid: { stroke: theme.line, width },
    ticks: { stroke: theme.line, width, size: 4 },
  };
}

/**
 * Shades the fault periods. `covered` has no overlaps, so concurrent faults don't darken the
 * shading.
 */
function drawFaultBands(chart: uPlot, covered: readonly TimeRange[], theme: Theme): void {
  const { ctx } = chart;
  ctx.save();
  ctx.globalAlpha = 0.08;
  ctx.fillStyle = theme.bad;
  for (const { from, to } of covered) ctx.fillRect(...getRangeRect(chart, from, to));
  ctx.restore();
}

/** Highlights the time range that the message diagram shows. */
function drawSelectedRange(chart: uPlot, { from, to }: TimeRange, theme: Theme): void {
  const { ctx } = chart;
  const rect = getRangeRect(chart, from, to);
  ctx.save();
  ctx.globalAlpha = 0.1;
  ctx.fillStyle = theme.accent;
  ctx.fillRect(...rect);
  ctx.globalAlpha = 1;
  ctx.strokeStyle = theme.accent;
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([]);
  ctx.strokeRect(...rect);
  ctx.restore();
}

/** Returns the left, top, width, and height of a time range on the chart, in canvas pixels. */
function getRangeRect(chart: uPlot, from: number, to: number): [number, number, number, number] {
  const left = chart.valToPos(from, 'x', true);
  const width = Math.max(2, chart.valToPos(to, 'x', true) - left);
  return [left, chart.bbox.top, width, chart.bbox.height];
}

/**
 * Returns the time and series values at the cursor, or `NO_READING` if the cursor is outside the
 * chart.
 */
function getCursorReading(
  { cursor }: uPlot,
  { times, series, formatValue = String }: ChartContent,
): CursorReading {
  const { idx: index } = cursor;
  const time = times[index ?? -1];
  if (time === undefined || (cursor.left ?? -1) < 0) return NO_READING;
  const values = series.map((item) => item.values[index as number] ?? null);
  const texts = values.map((value) => (value === null ? '' : formatValue(value)));
  return { at: `${time.toFixed(2)} s`, values: texts };
}

/** Passes the time range that the user dragged across to `onView`, then clears the selection. */
function applySelection(chart: uPlot, onView: (view: TimeRange) => void): void {
  const { left, width } = chart.select;
  if (width < 2) return;
  onView({ from: chart.posToVal(left, 'x'), to: chart.posToVal(left + width, 'x') });
  chart.setSelect({ left: 0, width: 0, top: 0, height: 0 }, false);
}
