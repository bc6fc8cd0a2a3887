import { useRef } from 'preact/hooks';
import type { CycleDiagramData } from '../../../harness/checkers/anomaly-diagram.ts';
import { useSize } from '../../shared/use-size.ts';
import { useReport } from '../report-state.ts';
import {
  type DependencyArrow,
  type TransactionBox,
  layOutCycle,
  BOX_LINE_HEIGHT,
} from './cycle-layout.ts';
import { HorizontalScroller } from './horizontal-scroller.tsx';
import { takeEnd, takeStart } from '../../../node/wire/quote.ts';

/** Maximum number of characters on one line of a transaction box. */
const MAX_CHARACTERS = 31;
const CHARACTER_WIDTH = 8;
/** Below this container width in pixels, two transactions are stacked vertically. */
const NARROW_WIDTH = 760;

/**
 * Labels for Elle's dependency edge types. The wording has to fit both registers and append-only
 * lists, so it avoids "overwritten".
 */
const EDGE_LABELS: Record<string, string> = {
  ww: 'written before',
  wr: 'read by',
  rw: 'read before',
  'ww-inferred': 'written before',
  'ww-realtime': 'written before (real time)',
  'rw-realtime': 'read before (real time)',
  time: 'earlier than',
};

/** Draws a transaction dependency graph, followed by an explanation of each edge. */
export function CycleGraph({ picture }: { picture: CycleDiagramData }) {
  const box = useRef<HTMLDivElement>(null);
  const { boxes, arrows, width, height } = layOutCycle(picture, useSize(box).width < NARROW_WIDTH);
  return (
    <>
      <HorizontalScroller box={box} className="cycle" label="Transaction dependency graph">
        <svg
          width={width}
          height={height}
          role="img"
          aria-label="Transactions and the dependencies between them"
        >
          <defs>
            <marker
              id="arrowhead"
              viewBox="0 0 8 8"
              refX="8"
              refY="4"
              markerWidth="8"
              markerHeight="8"
              orient="auto"
            >
              <path d="M0,0 L8,4 L0,8 z" />
            </marker>
          </defs>
          {picture.edges.map((edge, index) => (
            <DependencyEdge key={index} edge={edge} arrow={arrows[index]} />
          ))}
          {picture.transactions.map((transaction) => (
            <TransactionNode
              key={transaction.name}
              transaction={transaction}
              box={boxes.get(transaction.name) as TransactionBox}
            />
          ))}
        </svg>
      </HorizontalScroller>
      <ul class="reasons">
        {picture.edges.map(({ from, to, type, why: explanation }) => (
          <li key={`${from}${to}`}>
            <b>
              {from} → {to}
            </b>{' '}
            <code>{type}</code> {explanation}
          </li>
        ))}
      </ul>
    </>
  );
}

/**
 * Truncates the middle of a long operation. The end is preserved because the last elements of a
 * list matter most.
 */
function truncateMiddle(text: string): string {
  if (text.length <= MAX_CHARACTERS) return text;
  return `${takeStart(text, 11)}…${takeEnd(text, MAX_CHARACTERS - 12)}`;
}

function DependencyEdge({
  edge: { type, key },
  arrow,
}: {
  edge: CycleDiagramData['edges'][number];
  arrow: DependencyArrow | undefined;
}) {
  if (!arrow) return null;
  const { from, to, label } = arrow;
  const text = `${EDGE_LABELS[type]}${key === null ? '' : `, key ${key}`}`;
  return (
    <g class={`edge ${type}`}>
      <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} marker-end="url(#arrowhead)" />
      <rect
        x={label.x - (text.length * CHARACTER_WIDTH) / 2}
        y={label.y - BOX_LINE_HEIGHT / 2}
        width={text.length * CHARACTER_WIDTH}
        height={BOX_LINE_HEIGHT}
      />
      <text x={label.x} y={label.y}>
        {text}
      </text>
    </g>
  );
}

const OUTCOME_SUFFIXES: Record<string, string> = { ok: '', fail: ', failed', info: ', no reply' };

function TransactionNode({
  transaction,
  box,
}: {
  transaction: CycleDiagramData['transactions'][number];
  box: TransactionBox;
}) {
  const { getClientNode } = useReport();
  const { name, process, invoked, completed, outcome, operations, marked } = transaction;
  const left = box.x - box.width / 2;
  const top = box.y - box.height / 2;
  const events = completed === null ? `from event ${invoked}` : `events ${invoked} to ${completed}`;
  return (
    <g class={`transaction ${outcome}`}>
      <rect x={left} y={top} width={box.width} height={box.height} rx="6" />
      <text x={left + 10} y={top + 20}>
        <tspan class="name">{name}</tspan> client {process} on {getClientNode(process)}
        {OUTCOME_SUFFIXES[outcome]}
        <title>{events}</title>
      </text>
      {operations.map((text, index) => (
        <text
          key={index}
          class={marked?.includes(index) ? 'operation marked' : 'operation'}
          x={left + 10}
          y={top + 40 + index * BOX_LINE_HEIGHT}
        >
          {truncateMiddle(text)}
          <title>{text}</title>
        </text>
      ))}
    </g>
  );
}
