import type { ElkPoint } from 'elkjs/lib/elk-api.js';
import type { CoverageMark } from '../node/statechart/chart.ts';
import type { Box, ChartLayout, PlacedEdge, PlacedState } from './layout.ts';
import { EDGE_LABEL, LINE_HEIGHT, STATE } from './metrics.ts';

/** The SVG marker that all arrows use as their arrowhead. */
const ARROWHEAD =
  '<defs><marker id="arrow" viewBox="0 0 10 10" refX="9" refY="5" markerUnits="userSpaceOnUse" markerWidth="9" markerHeight="9" orient="auto-start-reverse"><path d="M 0 0 L 10 5 L 0 10 z"/></marker></defs>';

/**
 * Renders a chart layout as unstyled SVG elements, without the enclosing `<svg>`.
 *
 * Pages find a state by its `data-state` attribute, which holds its path, and a transition through
 * `listEdgesInDrawingOrder`. The `data-source`, `data-target`, and `data-trigger` attributes
 * describe a transition, but aren't unique.
 *
 * @param background SVG elements to draw behind the chart.
 */
export function drawChart(
  { states, edges, initials }: ChartLayout,
  background: string[] = [],
): string {
  return [
    ARROWHEAD,
    ...background,
    ...states.map(drawState),
    ...initials.map(
      ({ dot, points }) =>
        `<g class="initial"><circle cx="${dot.x + dot.width / 2}" cy="${dot.y + dot.height / 2}" r="${dot.width / 2}"/>${drawArrow(points)}</g>`,
    ),
    ...edges.map(({ edge, points }) => `<g ${formatEdgeAttributes(edge)}>${drawArrow(points)}</g>`),
    ...edges.map(drawLabel),
  ].join('\n');
}

/** Returns the edge of each `.edge` element that `drawChart` renders: the arrows, then the labels. */
export function listEdgesInDrawingOrder({ edges }: ChartLayout): PlacedEdge[] {
  return [...edges, ...edges.filter(({ label }) => label.lines.length > 0)];
}

function drawState({ state, lines, isRegion, ...box }: PlacedState): string {
  const { x, y, width } = box;
  const hasChildren = state.children.length > 0;
  const dashes = isRegion ? ' stroke-dasharray="6 4"' : '';
  const elements = [drawBox(box, dashes, state.history ? box.height / 2 : 7)];
  if (state.type === 'final') elements.push(drawBox(insetBox(box, 3)));
  elements.push(drawText(x + STATE.padding, y + 19, state.key, 'title'));
  if (lines.length > 0 || hasChildren) {
    const ruleY = y + STATE.titleHeight;
    elements.push(`<path d="M ${x} ${ruleY} h ${width}"/>`);
  }
  lines.forEach((line, index) => {
    const lineY = y + STATE.titleHeight + STATE.padding / 2 + (index + 0.75) * LINE_HEIGHT;
    // The last lines are the targetless transitions.
    const reaction = state.reactions[index - lines.length + state.reactions.length];
    elements.push(drawText(x + STATE.padding, lineY, line, markClass('line', reaction)));
  });
  const className = markClass(hasChildren ? 'state outer' : 'state', state);
  return `<g class="${className}" data-state="${escapeSvgText(state.path)}">${elements.join('')}</g>`;
}

function drawLabel({ edge, label }: PlacedEdge): string {
  const { x, y, width, height, lines } = label;
  if (lines.length === 0) return '';
  const texts = lines.map((line, index) =>
    drawText(x + EDGE_LABEL.padding, y + EDGE_LABEL.padding + (index + 0.75) * LINE_HEIGHT, line),
  );
  const backdrop = `<rect x="${x}" y="${y}" width="${width}" height="${height}" rx="3"/>`;
  return `<g ${formatEdgeAttributes(edge)}>${backdrop}${texts.join('')}</g>`;
}

const markClass = (className: string, part: CoverageMark | undefined) =>
  part?.isUnreached ? `${className} unreached` : className;

function formatEdgeAttributes(edge: PlacedEdge['edge']): string {
  const { source, target, trigger } = edge;
  return `class="${markClass('edge', edge)}" data-source="${escapeSvgText(source)}" data-target="${escapeSvgText(target)}" data-trigger="${escapeSvgText(trigger)}"`;
}

function drawArrow(points: ElkPoint[]): string {
  const path = points.map(({ x, y }, index) => `${index === 0 ? 'M' : 'L'} ${x} ${y}`).join(' ');
  return `<path d="${path}" marker-end="url(#arrow)"/>`;
}

function drawBox({ x, y, width, height }: Box, attributes = '', radius = 7): string {
  return `<rect x="${x}" y="${y}" width="${width}" height="${height}" rx="${radius}"${attributes}/>`;
}

function insetBox({ x, y, width, height }: Box, margin: number): Box {
  return { x: x + margin, y: y + margin, width: width - 2 * margin, height: height - 2 * margin };
}

function drawText(x: number, y: number, text: string, className = ''): string {
  const attribute = className && ` class="${className}"`;
  return `<text x="${x}" y="${y}"${attribute}>${escapeSvgText(text)}</text>`;
}

/** Escapes a string for use as SVG text or as a double-quoted attribute value. */
export function escapeSvgText(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
}
