import type { Box, ChartLayout } from '../../../diagram/layout.ts';
import { FONT_SIZE } from '../../../diagram/metrics.ts';
import type { Size } from '../use-size.ts';

/**
 * The visible region of a statechart, given by its top-left corner in chart coordinates and a
 * scale.
 */
export interface Camera {
  x: number;
  y: number;
  /** Screen pixels per chart pixel. */
  scale: number;
}

/** The smallest font size that is still readable, in pixels. */
const READABLE_FONT_SIZE = 11;
const READABLE_SCALE = READABLE_FONT_SIZE / FONT_SIZE;
const MAX_SCALE = 4;
/** How much of the chart must stay visible when panning, in screen pixels. */
const MIN_VISIBLE_PIXELS = 60;

/** The region to show when no state is active. */
const TOP_LEFT_CORNER: Box = { x: 0, y: 0, width: 0, height: 0 };

type ChartSize = Pick<ChartLayout, 'width' | 'height'>;

/** Returns a camera that centers the whole chart in the viewport without enlarging it. */
export function fitCamera(chart: ChartSize, viewport: Size): Camera {
  const scale = Math.min(1, viewport.width / chart.width, viewport.height / chart.height);
  return {
    x: (chart.width - viewport.width / scale) / 2,
    y: (chart.height - viewport.height / scale) / 2,
    scale,
  };
}

/** Returns whether the chart's text is readable when the whole chart is fitted to the viewport. */
export function isChartReadable(chart: ChartSize, viewport: Size): boolean {
  return fitCamera(chart, viewport).scale >= READABLE_SCALE;
}

/**
 * Returns a camera that shows the whole chart if it is readable, or else the region around `focus`
 * at the smallest readable scale.
 */
export function createReadableCamera(
  chart: ChartSize,
  viewport: Size,
  focus: Box = TOP_LEFT_CORNER,
): Camera {
  if (isChartReadable(chart, viewport)) return fitCamera(chart, viewport);
  const scale = READABLE_SCALE;
  const clampAxis = (length: number, visibleLength: number, center: number) =>
    visibleLength >= length
      ? (length - visibleLength) / 2
      : Math.min(Math.max(0, center - visibleLength / 2), length - visibleLength);
  return {
    x: clampAxis(chart.width, viewport.width / scale, focus.x + focus.width / 2),
    y: clampAxis(chart.height, viewport.height / scale, focus.y + focus.height / 2),
    scale,
  };
}

/** Returns a camera that is zoomed by `factor` around a fixed point in the viewport. */
export function zoomCamera(
  camera: Camera,
  factor: number,
  point: { x: number; y: number },
  minScale: number,
): Camera {
  const scale = Math.min(MAX_SCALE, Math.max(minScale, camera.scale * factor));
  const shift = 1 / camera.scale - 1 / scale;
  return { x: camera.x + point.x * shift, y: camera.y + point.y * shift, scale };
}

/**
 * Returns a camera that is panned by `dx` and `dy` screen pixels, clamped so that part of the chart
 * stays visible.
 */
export function panCamera(
  camera: Camera,
  dx: number,
  dy: number,
  chart: ChartSize,
  viewport: Size,
) {
  const { scale } = camera;
  const clampAxis = (start: number, length: number, visibleLength: number) =>
    Math.min(
      Math.max(start, (MIN_VISIBLE_PIXELS - visibleLength) / scale),
      length - MIN_VISIBLE_PIXELS / scale,
    );
  return {
    x: clampAxis(camera.x + dx / scale, chart.width, viewport.width),
    y: clampAxis(camera.y + dy / scale, chart.height, viewport.height),
    scale,
  };
}

/**
 * Returns the bounding box of the active atomic states, omitting states that would make it too
 * large to read in the viewport. Returns `undefined` if no state is active.
 *
 * @param active The paths of the active states, most important first.
 */
export function getActiveStateBounds(
  { states }: ChartLayout,
  active: readonly string[],
  viewport: Size,
): Box | undefined {
  const boxes = active.flatMap((path) =>
    states.filter(({ state }) => state.path === path && state.children.length === 0),
  );
  return boxes.reduce<Box | undefined>((bounds, box) => {
    const combined = bounds ? getBoundingBox(bounds, box) : box;
    const fits =
      combined.width * READABLE_SCALE <= viewport.width &&
      combined.height * READABLE_SCALE <= viewport.height;
    return bounds && !fits ? bounds : combined;
  }, undefined);
}

/** Orders the active states by when they were entered, latest first. */
export function orderByEntry(earlier: readonly string[], active: ReadonlySet<string>): string[] {
  const entered = [...active].filter((path) => !earlier.includes(path));
  return [...entered, ...earlier.filter((path) => active.has(path))];
}

function getBoundingBox(a: Box, b: Box): Box {
  const [x, y] = [Math.min(a.x, b.x), Math.min(a.y, b.y)];
  return {
    x,
    y,
    width: Math.max(a.x + a.width, b.x + b.width) - x,
    height: Math.max(a.y + a.height, b.y + b.height) - y,
  };
}
