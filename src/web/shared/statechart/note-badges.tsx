import type { ChartLayout } from '../../../diagram/layout.ts';
import { CHARACTER_WIDTH, LINE_HEIGHT } from '../../../diagram/metrics.ts';
import { type ChartNotes, getTransitionNoteKey } from './chart-notes.ts';
import { getOwn } from '../../../node/wire/get-own.ts';

/** Draws annotations at the top-right corners of states and below transition labels. */
export function NoteBadges({ layout, notes }: { layout: ChartLayout; notes: ChartNotes }) {
  const labeledEdges = layout.edges.filter(({ label }) => label.lines.length > 0);
  const anchors = [
    ...layout.states.map(({ state, ...box }) => ({ place: state.path, ...box, isState: true })),
    ...labeledEdges.map(({ edge, label }) => ({
      place: getTransitionNoteKey(edge.source, edge.trigger),
      ...label,
      isState: false,
    })),
  ];
  return anchors.map(({ place: noteKey, x, y, width, height, isState }) => {
    const text = getOwn(notes, noteKey);
    if (text === undefined) return null;
    const badgeWidth = (text.length + 1) * CHARACTER_WIDTH;
    const top = isState ? y - 0.8 * LINE_HEIGHT : y + height; // avoids covering the label
    const corner = badgeWidth > width ? x : x + width - badgeWidth + CHARACTER_WIDTH;
    const left = isState ? corner : x;
    return (
      <g key={noteKey} class="note" transform={`translate(${left} ${top})`}>
        <rect width={badgeWidth} height={LINE_HEIGHT} rx={8} />
        <text x={badgeWidth / 2} y={0.75 * LINE_HEIGHT}>
          {text}
        </text>
      </g>
    );
  });
}
