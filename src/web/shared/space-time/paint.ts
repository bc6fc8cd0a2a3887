import { mergeTimeRanges, computeAxisTicks } from '../time-range.ts';
import { getMessageTypeColor } from '../theme.ts';
import { traceCross } from '../canvas.ts';
import {
  type DiagramLabel,
  LABEL_GAP,
  buildBandLabels,
  buildMarkLabels,
  paintLabels,
} from './labels.ts';
import type { DiagramMessage } from './message-table.ts';
import type { DiagramProjection, Segment } from './projection.ts';
import type { LaneMark, SpaceTimeScene } from './scene.ts';

/** Arrowheads are drawn only if at most this many messages are visible. */
const MAX_ARROWS = 500;
/** Loss reasons are labeled only if at most this many undelivered messages are visible. */
const MAX_REASONS = 24;

/**
 * Maximum number of lines in one canvas path. Longer paths are disproportionately slow to stroke.
 */
const MAX_LINES_PER_PATH = 400;

/** Height of the time axis below the lanes, in pixels. */
export const AXIS_HEIGHT = 22;
/**
 * Lanes that are closer together than this number of pixels are drawn lighter, so that messages
 * stand out.
 */
const MIN_LANE_GAP = 6;
const BAND_HALF_HEIGHT = 9;

/** Returns the height of the diagram including its time axis, in pixels. */
export function getDiagramHeight(projection: DiagramProjection): number {
  return projection.height + AXIS_HEIGHT;
}

/**
 * Paints a complete space-time diagram, from the fault bands at the back to the labels at the
 * front.
 */
export function paintSpaceTimeDiagram(
  context: CanvasRenderingContext2D,
  scene: SpaceTimeScene,
): void {
  paintBands(context, scene);
  paintGrid(context, scene);
  paintDurationMarks(context, scene);
  const reasons = paintMessages(context, scene);
  paintPointMarks(context, scene);
  const labels = [...buildMarkLabels(scene), ...reasons, ...buildBandLabels(scene)];
  paintLabels(context, labels, scene.projection, scene.theme);
}

/**
 * Shades the fault periods. Overlapping bands are merged, so that concurrent faults don't obscure
 * the messages.
 */
function paintBands(
  context: CanvasRenderingContext2D,
  { bands, projection, theme }: SpaceTimeScene,
): void {
  context.fillStyle = theme.bad;
  context.globalAlpha = 0.07;
  for (const { from, to } of mergeTimeRanges(bands.filter(({ nodes }) => !nodes))) {
    const x = projection.timeToX(from);
    context.fillRect(x, 0, projection.timeToX(to) - x, projection.height);
  }
  context.globalAlpha = 0.2;
  for (const node of new Set(bands.flatMap(({ nodes }) => nodes ?? []))) {
    const y = projection.getLaneY(node);
    if (y === undefined) continue;
    for (const { from, to } of mergeTimeRanges(
      bands.filter(({ nodes }) => nodes?.includes(node)),
    )) {
      const x = projection.timeToX(from);
      context.fillRect(x, y - BAND_HALF_HEIGHT, projection.timeToX(to) - x, 2 * BAND_HALF_HEIGHT);
    }
  }
  context.globalAlpha = 1;
}

function paintGrid(
  context: CanvasRenderingContext2D,
  { table, lanes, projection, theme }: SpaceTimeScene,
): void {
  const { range, width, height, laneY } = projection;
  const isInSteps = table.unit === 'step';
  const maxIntervals = Math.min(width / 90, isInSteps ? range.to - range.from : Infinity);
  const { values, decimals } = computeAxisTicks(range.from, range.to, maxIntervals);
  context.lineWidth = 1;
  context.strokeStyle = theme.line;
  context.fillStyle = theme.muted;
  context.font = '12px system-ui, sans-serif';
  context.textAlign = 'center';
  context.beginPath();
  for (const value of values) {
    const x = Math.round(projection.timeToX(value)) + 0.5;
    context.moveTo(x, 0);
    context.lineTo(x, height + 4);
    const labelFits = x > 20 && x < width - 24;
    const text = isInSteps ? `step ${value}` : `${value.toFixed(decimals)} s`;
    if (labelFits) context.fillText(text, x, height + 18);
  }
  context.stroke();
  const isDense = height / lanes.length < MIN_LANE_GAP;
  for (const [index, { kind }] of lanes.entries()) {
    const y = Math.round(laneY[index] as number) + 0.5;
    context.strokeStyle = kind === 'node' && !isDense ? theme.muted : theme.line;
    context.beginPath();
    context.moveTo(0, y);
    context.lineTo(width, y);
    context.stroke();
  }
}

/**
 * Paints the visible messages. Returns labels with the loss reasons, unless there are too many
 * undelivered messages.
 */
function paintMessages(context: CanvasRenderingContext2D, scene: SpaceTimeScene): DiagramLabel[] {
  const { arrived, missing } = collectVisibleSegments(scene);
  const count = missing.length + arrived.reduce((sum, lines) => sum + lines.length, 0);
  const hasArrows = count <= MAX_ARROWS;
  context.globalAlpha = hasArrows ? 0.9 : Math.max(0.25, 0.8 - count / 8000);
  for (const [type, lines] of arrived.entries()) {
    const color = getMessageTypeColor(scene.theme, type);
    strokeLines(context, lines, color);
    if (hasArrows) fillArrows(context, lines, color);
  }
  context.globalAlpha = hasArrows ? 0.9 : 0.6;
  strokeLines(context, missing, scene.theme.bad);
  strokeCrosses(context, missing, scene.theme.bad);
  context.globalAlpha = 1;
  if (missing.length > MAX_REASONS) return [];
  return missing.flatMap(({ x2, y2, reason: text }) =>
    text ? [{ x: x2 + LABEL_GAP, y: y2, text, color: scene.theme.bad, isDeduplicated: true }] : [],
  );
}

/**
 * Returns the visible line segments: delivered messages grouped by type index, and undelivered
 * messages. Segments that would cover the same pixels are dropped.
 */
function collectVisibleSegments({ table, projection, isVisible }: SpaceTimeScene): {
  arrived: Segment[][];
  missing: (Segment & { reason: string | undefined })[];
} {
  const arrived: Segment[][] = table.types.map(() => []);
  const missing: ReturnType<typeof collectVisibleSegments>['missing'] = [];
  const seen = new Set<number>();
  for (const message of table.getInFlight(projection.xToTime(-12), projection.range.to)) {
    if (!isVisible(message)) continue;
    for (const line of projection.getSegments(message)) {
      const key = getSegmentKey(line);
      if (seen.has(key)) continue;
      seen.add(key);
      if (message.arrivedAt.length === 0) missing.push({ ...line, reason: message.lostTo });
      else arrived[table.getTypeIndex(message.type)]?.push(line);
    }
  }
  return { arrived, missing };
}

/**
 * Packs a segment's rounded coordinates into one integer, which avoids building a string for each
 * message in every frame. From the highest bits down, it holds the start, the width (12 bits), and
 * both y coordinates (11 bits each). It multiplies because shifts are limited to 32 bits.
 */
function getSegmentKey({ x1, y1, x2, y2 }: Segment): number {
  const start = Math.round(x1) + 2 ** 14; // A segment can start to the left of the canvas.
  const width = Math.min(2 ** 12 - 1, Math.round(x2 - x1));
  return ((start * 2 ** 12 + width) * 2 ** 11 + Math.round(y1)) * 2 ** 11 + Math.round(y2);
}

function strokeLines(
  context: CanvasRenderingContext2D,
  lines: readonly Segment[],
  color: string,
  width = 1.2,
): void {
  context.strokeStyle = color;
  context.lineWidth = width;
  for (let first = 0; first < lines.length; first += MAX_LINES_PER_PATH) {
    context.beginPath();
    for (const { x1, y1, x2, y2 } of lines.slice(first, first + MAX_LINES_PER_PATH)) {
      context.moveTo(x1, y1);
      context.lineTo(x2, y2);
    }
    context.stroke();
  }
}

function fillArrows(
  context: CanvasRenderingContext2D,
  lines: readonly Segment[],
  color: string,
): void {
  context.fillStyle = color;
  context.beginPath();
  for (const { x1, y1, x2, y2 } of lines) {
    const angle = Math.atan2(y2 - y1, x2 - x1);
    const getCorner = (angleOffset: number) => [
      x2 - 7 * Math.cos(angle + angleOffset),
      y2 - 7 * Math.sin(angle + angleOffset),
    ];
    const [left, right] = [getCorner(0.4), getCorner(-0.4)] as [[number, number], [number, number]];
    context.moveTo(x2, y2);
    context.lineTo(...left);
    context.lineTo(...right);
    context.closePath();
  }
  context.fill();
}

/** Draws a cross at the end of each segment, to mark undelivered messages. */
function strokeCrosses(
  context: CanvasRenderingContext2D,
  lines: readonly Segment[],
  color: string,
): void {
  context.strokeStyle = color;
  context.beginPath();
  for (const { x2, y2 } of lines) traceCross(context, x2, y2, 3);
  context.stroke();
}

/** Paints a selected or hovered message with a thicker line. */
export function paintHighlight(
  context: CanvasRenderingContext2D,
  { projection, theme }: Pick<SpaceTimeScene, 'projection' | 'theme'>,
  message: DiagramMessage,
): void {
  const lines = projection.getSegments(message);
  strokeLines(context, lines, theme.ink, 2.5);
  context.lineWidth = 1.5;
  if (message.arrivedAt.length === 0) strokeCrosses(context, lines, theme.bad);
  else fillArrows(context, lines, theme.ink);
}

const FULL_CIRCLE = 2 * Math.PI;

/** Paints each mark that has a duration as a bold section of its lane. */
function paintDurationMarks(context: CanvasRenderingContext2D, scene: SpaceTimeScene): void {
  const { marks, projection, theme } = scene;
  context.strokeStyle = theme.accent;
  context.lineWidth = 5;
  context.globalAlpha = 0.45;
  context.beginPath();
  for (const mark of marks) {
    const { node, until } = mark;
    const y = projection.getLaneY(node);
    if (y === undefined || until === undefined) continue;
    context.moveTo(getMarkStartX(mark, scene), y);
    context.lineTo(projection.timeToX(until), y);
  }
  context.stroke();
  context.globalAlpha = 1;
}

/**
 * Returns the x coordinate at which a mark starts. If a message's arrival started the mark, this is
 * the tip of its arrow, which can be later than the arrival time in a slanted diagram.
 */
function getMarkStartX(
  { node, at: markTime }: LaneMark,
  { table, projection, isVisible }: SpaceTimeScene,
): number {
  for (const message of table.getInFlight(markTime, markTime)) {
    const copyIndex =
      message.dest === node && isVisible(message) ? message.arrivedAt.indexOf(markTime) : -1;
    const arrow = projection.getSegments(message)[copyIndex];
    if (arrow) return arrow.x2;
  }
  return projection.timeToX(markTime);
}

/** Paints a dot for each mark that is instantaneous or has a label. */
function paintPointMarks(
  context: CanvasRenderingContext2D,
  { marks, projection, theme }: SpaceTimeScene,
): void {
  context.strokeStyle = theme.surface;
  context.lineWidth = 2;
  for (const { node, at: markTime, until, text, isWrong } of marks) {
    context.fillStyle = isWrong ? theme.bad : theme.ink;
    const y = projection.getLaneY(node);
    if (y === undefined || (until !== undefined && !text)) continue;
    context.beginPath();
    context.arc(projection.timeToX(markTime), y, 4.5, 0, FULL_CIRCLE);
    context.stroke();
    context.fill();
  }
}
