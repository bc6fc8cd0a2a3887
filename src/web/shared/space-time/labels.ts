import { SpaceAllocator } from '../ring/space-allocator.ts';
import type { Theme } from '../theme.ts';
import type { Size } from '../use-size.ts';
import type { SpaceTimeScene } from './scene.ts';
import { takeStart } from '../../../node/wire/quote.ts';

/**
 * A label in a space-time diagram. `x` is its left edge and `y` is its vertical center, in
 * pixels.
 */
export interface DiagramLabel {
  x: number;
  y: number;
  text: string;
  color: string;
  /** Whether to skip this label if a label with the same text was already painted. */
  isDeduplicated?: boolean;
}

const BACKGROUND_HEIGHT = 14;
/**
 * Height of the text without its background, in pixels. Other labels must not overlap this height.
 */
const TEXT_HEIGHT = 12;
const MARGIN = 3;
/** Distance between a label and the point that it annotates, in pixels. */
export const LABEL_GAP = 9;

/**
 * Paints labels in priority order, skipping any label that would overlap an earlier one or leave
 * the diagram.
 */
export function paintLabels(
  context: CanvasRenderingContext2D,
  labels: readonly DiagramLabel[],
  size: Size,
  { surface }: Theme,
): void {
  const { width } = size;
  const space = new SpaceAllocator(size);
  context.font = '12px system-ui, sans-serif';
  context.textAlign = 'left';
  context.textBaseline = 'middle';
  const paintedTexts = new Set<string>();
  for (const { x, y, text: fullText, color, isDeduplicated } of labels) {
    if (isDeduplicated && paintedTexts.has(fullText)) continue;
    const text = truncateToWidth(context, fullText, width - 2 * MARGIN);
    const textWidth = context.measureText(text).width;
    const left = Math.max(MARGIN, Math.min(x, width - textWidth - MARGIN));
    const area = { x: left, y: y - TEXT_HEIGHT / 2, width: textWidth, height: TEXT_HEIGHT };
    if (!space.reserveFirstFree([{ area }])) continue;
    paintedTexts.add(fullText);
    context.globalAlpha = 0.85;
    context.fillStyle = surface;
    context.fillRect(
      left - MARGIN,
      y - BACKGROUND_HEIGHT / 2,
      textWidth + 2 * MARGIN,
      BACKGROUND_HEIGHT,
    );
    context.globalAlpha = 1;
    context.fillStyle = color;
    context.fillText(text, left, y);
  }
  context.textBaseline = 'alphabetic';
}

/** Truncates text with an ellipsis to fit approximately within `width` pixels. */
function truncateToWidth(context: CanvasRenderingContext2D, text: string, width: number): string {
  const textWidth = context.measureText(text).width;
  if (textWidth <= width) return text;
  return `${takeStart(text, Math.floor((text.length * width) / textWidth) - 2)}…`;
}

/**
 * Returns the labels for the scene's marks. A label goes above its lane, or below if it would be
 * clipped.
 */
export function buildMarkLabels({ marks, projection, theme }: SpaceTimeScene): DiagramLabel[] {
  return marks.flatMap(({ node, at: time, text, isWrong }) => {
    const y = projection.getLaneY(node);
    if (!text || y === undefined) return [];
    const above = y - LABEL_GAP - 1;
    const isInside = above > LABEL_GAP;
    return [
      {
        x: projection.timeToX(time) + LABEL_GAP,
        y: isInside ? above : y + LABEL_GAP + 3,
        text,
        color: isWrong ? theme.bad : theme.ink,
      },
    ];
  });
}

/** Returns the labels for the visible fault bands, placed at the start of each band. */
export function buildBandLabels({ bands, projection, theme }: SpaceTimeScene): DiagramLabel[] {
  return bands.flatMap(({ from, to, nodes = [], text }) => {
    const [start, end] = [projection.timeToX(from), projection.timeToX(to)];
    if (!text || end < 0 || start > projection.width) return [];
    const x = Math.max(0, start) + LABEL_GAP;
    const laneYs = nodes.map((node) => projection.getLaneY(node));
    const yPositions = nodes.length === 0 ? [projection.height - 8] : laneYs;
    return yPositions.flatMap((y) => (y === undefined ? [] : [{ x, y, text, color: theme.bad }]));
  });
}
