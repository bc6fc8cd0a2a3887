import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { drawChart } from '../../../diagram/drawing.ts';
import type { ChartLayout, PlacedEdge } from '../../../diagram/layout.ts';
import type { TakenTransition } from '../../../node/statechart/taken-transition.ts';
import type { Size } from '../use-size.ts';
import type { Camera } from './camera.ts';
import type { ChartNotes } from './chart-notes.ts';
import { NoteBadges } from './note-badges.tsx';

interface StatechartSvgProps {
  title: string;
  layout: ChartLayout;
  camera: Camera;
  size: Size;
  /** Paths of the active states. Empty if the actor has stopped. */
  active: ReadonlySet<string>;
  /** The transitions that the latest event triggered. */
  taken: readonly TakenTransition[];
  /** The transitions that earlier events triggered. */
  earlier: readonly TakenTransition[];
  notes?: ChartNotes | undefined;
  /** Whether states are rendered as buttons. */
  isSelectable: boolean;
}

/**
 * Renders the visible region of a statechart and highlights its active states and taken
 * transitions.
 */
export function StatechartSvg({
  title,
  layout,
  camera,
  size,
  active,
  taken,
  earlier,
  notes = {},
  isSelectable,
}: StatechartSvgProps) {
  const drawing = useRef<SVGGElement>(null);
  // The SVG file exporter generates the markup once per layout. Later updates only toggle classes.
  const html = useMemo(() => drawChart(layout), [layout]);
  const hasSize = size.width > 0 && size.height > 0;
  useLayoutEffect(() => {
    if (drawing.current)
      applyHighlights(drawing.current, layout, active, { taken, passed: earlier });
  }, [layout, hasSize, [...active].join(' '), taken, earlier.length]);
  useLayoutEffect(() => {
    if (drawing.current && isSelectable) makeStatesFocusable(drawing.current);
  }, [layout, hasSize, isSelectable]);
  if (!hasSize) return null;
  const { x, y, scale } = camera;
  return (
    <svg
      class="chart"
      viewBox={`${x} ${y} ${size.width / scale} ${size.height / scale}`}
      width={size.width}
      height={size.height}
      role={isSelectable ? 'group' : 'img'}
      aria-label={title}
    >
      <g ref={drawing} dangerouslySetInnerHTML={{ __html: html }} />
      <NoteBadges layout={layout} notes={notes} />
    </svg>
  );
}

/** Makes every state focusable as a button, except the root state, whose path is empty. */
function makeStatesFocusable(drawing: SVGGElement): void {
  for (const state of drawing.querySelectorAll<SVGGElement>('.state:not([data-state=""])')) {
    state.setAttribute('role', 'button');
    state.setAttribute('tabindex', '0');
  }
}

/** Sets the CSS classes that highlight active states and taken transitions. */
function applyHighlights(
  drawing: SVGGElement,
  { edges }: ChartLayout,
  active: ReadonlySet<string>,
  /** Maps a CSS class to the transitions whose edges get that class. */
  transitionsByClass: Record<string, readonly TakenTransition[]>,
): void {
  for (const state of drawing.querySelectorAll<SVGGElement>('.state')) {
    state.classList.toggle('active', active.has(state.dataset.state ?? ''));
  }
  // The SVG has an `.edge` element for every arrow, followed by one for every nonempty label.
  const edgesInDomOrder = [...edges, ...edges.filter(({ label }) => label.lines.length > 0)];
  for (const [index, edge] of drawing.querySelectorAll('.edge').entries()) {
    const placed = edgesInDomOrder[index] as PlacedEdge;
    for (const [className, transitions] of Object.entries(transitionsByClass))
      edge.classList.toggle(
        className,
        transitions.some((transition) => matchesEdge(transition, placed)),
      );
  }
}

/** Returns whether an edge in the diagram represents a transition. */
function matchesEdge(
  { source, targets, trigger, guard }: TakenTransition,
  { edge }: PlacedEdge,
): boolean {
  if (edge.merged) return edge.merged.some(([from, to]) => from === source && targets.includes(to));
  const isBetween = edge.source === source && targets.includes(edge.target);
  return isBetween && edge.trigger === trigger && (edge.guard ?? null) === guard;
}
