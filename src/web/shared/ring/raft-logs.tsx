import { countEntriesBeforeLog } from '../../../node/inspector/inspection-event.ts';
import type { LogBox } from '../../../node/api/view.ts';
import type { Size } from '../use-size.ts';
import {
  createLogEntryBox,
  type EntryBox,
  getSeriesCssColor,
  type DiagramNode,
} from './captions.ts';
import { measureTextWidth } from './text-metrics.ts';

/** Heights of a row, an entry box, and the header row of log indexes, in ems. */
const [ROW_HEIGHT, ENTRY_HEIGHT, HEADER_HEIGHT] = [1.5, 1.32, 1.25];
/** Margin around the table, in ems. */
const MARGIN = 0.5;
/** Minimum font size, in pixels. */
const MIN_FONT_SIZE = 11;
/** The font size is chosen so that the diagram is at least this many ems wide and high. */
const [MIN_WIDTH_EM, MIN_HEIGHT_EM] = [34, 40];
/** The table is omitted for clusters with more nodes than this. */
const MAX_ROWS = 9;

interface Column {
  /** The 1-based log index. */
  index: number;
  x: number;
  width: number;
}

interface Row {
  node: DiagramNode;
  /** Entry boxes by log index. Compacted and omitted entries have no box. */
  entries: ReadonlyMap<number, EntryBox>;
  /** The index of the last compacted or omitted entry. */
  base: number;
}

/**
 * The layout of a table with one row per node's log, as in Figure 8 of the Raft paper. `fontSize`
 * and `height` are in pixels, and all other lengths are in ems.
 */
export interface RaftLogsLayout {
  rows: readonly Row[];
  columns: readonly Column[];
  /** Left edge of the node names. */
  left: number;
  /** Font size, in pixels. */
  fontSize: number;
  height: number;
}

/**
 * Lays out the nodes' logs, with as many of the newest entries as fit. Returns `undefined` if no
 * node has a log or there are too many nodes.
 */
export function layOutLogs(
  nodes: readonly DiagramNode[],
  size: Size,
  isLarge = false,
): RaftLogsLayout | undefined {
  if (nodes.length > MAX_ROWS || !nodes.some(({ log }) => log)) return undefined;
  const fittedFontSize =
    Math.min(size.width / MIN_WIDTH_EM, size.height / MIN_HEIGHT_EM) * (isLarge ? 1.3 : 1);
  const fontSize = Math.max(MIN_FONT_SIZE, fittedFontSize);
  const rows = nodes.map((node): Row => {
    const { log = [] } = node;
    const base = countEntriesBeforeLog(node);
    return {
      node,
      base,
      entries: new Map(log.map((entry, offset) => [base + offset + 1, createLogEntryBox(entry)])),
    };
  });
  const nameColumnWidth = Math.max(...nodes.map(({ id }) => measureTextWidth(id))) + 0.8;
  let remainingWidth = size.width / fontSize - nameColumnWidth - 2 * MARGIN;
  const widths: [index: number, width: number][] = [];
  for (let index = Math.max(...rows.map(getLastLogIndex)); index > 0; index--) {
    const entryWidths = rows.flatMap(({ entries }) => entries.get(index)?.width ?? []);
    const width = Math.max(measureTextWidth(`${index}`), ...entryWidths);
    if (entryWidths.length === 0 || width > remainingWidth) break;
    remainingWidth -= width;
    widths.unshift([index, width]);
  }
  const left = MARGIN + remainingWidth / 2;
  let x = left + nameColumnWidth;
  const columns = widths.map(([index, width]): Column => {
    x += width;
    return { index, width, x: x - width };
  });
  const height = (HEADER_HEIGHT + ROW_HEIGHT * rows.length + MARGIN) * fontSize;
  return { rows, columns, left, fontSize, height };
}

const getLastLogIndex = ({ entries, base }: Row) => base + entries.size;

/** Draws the table of Raft logs. `top` is its vertical offset in pixels. */
export function RaftLogs({ table, top }: { table: RaftLogsLayout; top: number }) {
  const { rows, columns, left, fontSize } = table;
  return (
    <g
      class="logs boxes"
      style={{ fontSize: `${fontSize}px` }}
      transform={`translate(0 ${top})`}
      role="img"
      aria-label={describeLogs(rows)}
    >
      <text class="index of-names" x={left * fontSize} y={0.9 * fontSize}>
        log
      </text>
      {columns.map(({ index, x, width }) => (
        <text key={index} class="index" x={(x + width / 2) * fontSize} y={0.9 * fontSize}>
          {index}
        </text>
      ))}
      {rows.map(({ node: { id, isRunning, isLeader }, entries, base }, row) => (
        <g key={id} transform={`translate(0 ${(HEADER_HEIGHT + ROW_HEIGHT * row) * fontSize})`}>
          <text
            class={`name ${isRunning ? '' : 'killed'} ${isLeader ? 'leader' : ''}`}
            x={left * fontSize}
            y={fontSize}
          >
            {id}
          </text>
          {columns.map(({ index, x, width }) => {
            const box = entries.get(index);
            if (!box && index > base) return null;
            return (
              <LogEntry
                key={index}
                box={box}
                x={x}
                width={width}
                fontSize={fontSize}
                isDimmed={!isRunning}
              />
            );
          })}
        </g>
      ))}
    </g>
  );
}

interface LogEntryProps {
  box: EntryBox | undefined;
  x: number;
  width: number;
  fontSize: number;
  isDimmed: boolean;
}

function LogEntry({ box, x, width, fontSize, isDimmed }: LogEntryProps) {
  const kind = box ? (box.isRefused ? 'refused' : box.isSolid ? 'solid' : 'open') : 'compacted';
  return (
    <g
      class={`${kind} ${isDimmed ? 'pale' : ''}`}
      transform={`translate(${x * fontSize} 0)`}
      style={{ '--paint': getSeriesCssColor(box?.color ?? -1) }}
    >
      <rect width={width * fontSize - 2} height={ENTRY_HEIGHT * fontSize} rx={3} />
      <text x={(width * fontSize) / 2 - 1} y={fontSize}>
        {box?.text}
        {box?.term && <tspan dy="0.25em"> {box.term}</tspan>}
      </text>
    </g>
  );
}

/** Describes the logs for screen readers. */
function describeLogs(rows: readonly Row[]): string {
  const describeEntry = ({ text, term, isCommitted, isRefused }: LogBox) =>
    `${text} in term ${term}${isRefused ? ', rejected' : isCommitted ? ', committed' : ''}`;
  const logs = rows.map(
    ({ node: { id, log = [] } }) => `${id}: ${log.map(describeEntry).join('; ') || 'empty'}`,
  );
  return `Node logs. ${logs.join('. ')}`;
}
