import type uPlot from 'uplot';
import { traceCross } from '../../shared/canvas.ts';
import { type ChartSeries, isLineShape } from './chart-series.ts';

/** Radius of a dot marker in CSS pixels. Crosses and rings are 1.5 times as large. */
const RADIUS = 2.2;
const FULL_CIRCLE = 2 * Math.PI;

/**
 * Draws the point markers of a chart. Dots (successes) are drawn first, so that crosses and rings
 * appear on top.
 */
export function drawPointMarkers(chart: uPlot, series: readonly ChartSeries[]): void {
  const { ctx, data } = chart;
  const [times] = data;
  const ratio = devicePixelRatio;
  ctx.save();
  const markerSeries = series.filter(({ shape }) => !isLineShape(shape));
  const drawOrder = markerSeries.toSorted(
    (a, b) => Number(a.shape !== 'dot') - Number(b.shape !== 'dot'),
  );
  for (const { values, color, shape } of drawOrder) {
    ctx.fillStyle = color;
    ctx.strokeStyle = color;
    ctx.lineWidth = 1.6 * ratio;
    ctx.setLineDash([]);
    ctx.beginPath();
    const radius = RADIUS * ratio * (shape === 'dot' ? 1 : 1.5);
    for (const [index, value] of values.entries()) {
      if (value === null) continue;
      const x = chart.valToPos(times[index] as number, 'x', true);
      const y = chart.valToPos(value, 'y', true);
      if (shape === 'cross') {
        traceCross(ctx, x, y, radius);
      } else {
        ctx.moveTo(x + radius, y);
        ctx.arc(x, y, radius, 0, FULL_CIRCLE);
      }
    }
    if (shape === 'dot') ctx.fill();
    else ctx.stroke();
  }
  ctx.restore();
}
