import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { drawChart, listEdgesInDrawingOrder } from '../../../diagram/drawing.ts';
import type { ChartLayout, PlacedEdge } from '../../../diagram/layout.ts';
import type { TakenTransition } from '../../../node/statechart/taken-transition.ts';
import type { Size } from '../use-size.ts';
import type { Camera } from './camera.ts';
import type { ChartNotes } from './chart-notes.ts';
import { NoteBadges } from './note-badges.tsx';

/** What to show on a statechart. */
export interface ChartHighlights {
  /** Paths of the active states. Empty if the actor has stopped. */
  active: ReadonlySet<string>;
  /** The transitions that the latest event triggered. */
  taken: readonly TakenTransition[];
  /** The transitions that earlier events triggered. */
  earlierTransitions?: readonly TakenTransition[];
  notes?: ChartNotes;
}

interface StatechartSvgProps extends ChartHighlights {
  title: string;
  layout: ChartLayout;
  camera: Camera;
  size: Size;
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
  earlierTransitions: earlier = [],
  notes = {},
  isSelectable,
}: StatechartSvgProps) {
  const drawing = useRef<SVGGElement>(null);
  // The markup is generated once per layout. Later updates only toggle classes.
  const html = useMemo(() => drawChart(layout), [layout]);
  const hasSize = size.width > 0 && size.height > 0;
  useLayoutEffect(() => {
    if (!drawing.current) return;
    highlightStates(drawing.current, active);
    highlightEdges(drawing.current, layout, 'taken', taken);
    highlightEdges(drawing.current, layout, 'passed', earlier);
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

function highlightStates(drawing: SVGGElement, active: ReadonlySet<string>): void {
  for (const state of drawing.querySelectorAll<SVGGElement>('.state')) {
    state.classList.toggle('active', active.has(state.dataset.state ?? ''));
  }
}

/** Sets a CSS class on the edges of the given transitions, and removes it from the others. */
function highlightEdges(
  drawing: SVGGElement,
  layout: ChartLayout,
  className: string,
  transitions: readonly TakenTransition[],
): void {
  const edges = listEdgesInDrawingOrder(layout);
  for (const [index, element] of drawing.querySelectorAll('.edge').entries()) {
    const edge = edges[index] as PlacedEdge;
    const isHighlighted = transitions.some((transition) => matchesEdge(transition, edge));
    element.classList.toggle(className, isHighlighted);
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
