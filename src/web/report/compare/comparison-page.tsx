import { useMemo, useState } from 'preact/hooks';
import type { ComparedRun, Comparison } from '../../../harness/report/compare/comparison-data.ts';
import { toSeconds } from '../../../harness/report/report-data.ts';
import { getOwn } from '../../../node/wire/get-own.ts';
import { diffJson } from '../../shared/context/diff-json.ts';
import { formatCompactJson } from '../../shared/context/json-text.tsx';
import { formatLocalTime } from '../../shared/format.ts';
import { arrangeLanes } from '../../shared/space-time/lanes.ts';
import { MessageSummary } from '../../shared/space-time/message-summary.tsx';
import { isClientName } from '../../shared/space-time/message-table.ts';
import { SpaceTimeDiagram } from '../../shared/space-time/space-time-diagram.tsx';
import { getRangeDuration, type TimeRange } from '../../shared/time-range.ts';
import { FigureTable } from '../figure-table.tsx';
import { buildFaultBands, buildMessageTable } from '../messages/build-message-table.ts';
import { Prose } from '../../shared/prose.tsx';
import { VerdictBadge } from '../verdict-badge.tsx';

/** Number of messages before the divergence to include in the initial view. */
const INITIAL_MESSAGE_COUNT = 24;
/**
 * Padding at the end of the initial view, as a fraction of the time shown before the divergence.
 */
const TRAILING_FRACTION = 0.2;
const MIN_DURATION_SECONDS = 0.004;
const NODE_HEIGHT = 48;

const RUN_LABELS = ['A', 'B'] as const;

/** Shows the costs of two runs, and then their messages up to the first difference. */
export function ComparisonPage({ data }: { data: Comparison }) {
  const { figures, summaryLines, runs, divergedAt, others: otherRuns } = data;
  const [view, setView] = useState(() => getInitialRange(data));
  const kinds = useMemo(() => runs.flatMap((run) => run.messages.map(({ type }) => type)), [runs]);
  const clients = runs
    .flatMap(({ next }) => (next ? [next.src, next.dest] : []))
    .filter(isClientName);
  return (
    <>
      <header>
        <h1>Run comparison</h1>
        <FigureTable headings={['Result', ...RUN_LABELS]} rows={figures} />
        {divergedAt !== undefined && <h2>Where the runs diverge</h2>}
        {summaryLines.map((text, index) => (
          <p key={text} class={index === 0 ? 'reason accent' : ''}>
            <Prose text={text} />
          </p>
        ))}
        {otherRuns.length > 1 && (
          <nav class="buttons" aria-label="Compare B with">
            Compare B with{' '}
            {otherRuns.map(({ title, address, isChosen }) => (
              <a key={address} href={address} aria-current={isChosen}>
                {title}
              </a>
            ))}
          </nav>
        )}
      </header>
      <MessageDiffTable runs={runs} />
      <div class="compared">
        {runs.map((run, index) => (
          <RunPanel
            key={RUN_LABELS[index]}
            name={RUN_LABELS[index] as string}
            run={run}
            messageTypes={kinds}
            clients={clients}
            divergedAt={divergedAt}
            view={view}
            onView={setView}
          />
        ))}
      </div>
      {divergedAt !== undefined && (
        <p class="hint">
          The vertical line marks where the runs diverge. Both diagrams move together. Drag to pan,
          Ctrl+scroll or double-click to zoom, and click a message to see its details.
        </p>
      )}
    </>
  );
}

/**
 * Returns the time range from a few messages before the divergence until shortly after each run's
 * next message arrives.
 */
function getInitialRange({ runs, divergedAt = 0 }: Comparison): TimeRange {
  const divergenceTime = toSeconds(divergedAt);
  const before = runs[0].messages.filter(({ sentAt }) => sentAt < divergedAt);
  const first = toSeconds(
    before.at(-INITIAL_MESSAGE_COUNT)?.sentAt ?? before[0]?.sentAt ?? divergedAt,
  );
  const arrivalTimes = runs.flatMap(({ next, messages }) =>
    next ? (messages.find(({ id }) => id === next.id)?.arrivedAt[0] ?? next.at) : [],
  );
  const last = toSeconds(Math.max(divergedAt, ...arrivalTimes));
  const length = Math.max(MIN_DURATION_SECONDS, divergenceTime - first, last - divergenceTime);
  return { from: divergenceTime - length, to: last + TRAILING_FRACTION * length };
}

/**
 * Fields whose JSON has at most this many characters are shown in full instead of as a nested diff.
 */
const MAX_SHORT_FIELD_LENGTH = 40;

/** Returns the differences between two message bodies. */
function diffMessageBodies(a: Record<string, unknown>, b: Record<string, unknown>) {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((path) => {
    const [was, is] = [getOwn(a, path), getOwn(b, path)];
    const changes = diffJson({ [path]: was }, { [path]: is });
    const isShort = [was, is].every(
      (value) => (JSON.stringify(value) ?? '').length <= MAX_SHORT_FIELD_LENGTH,
    );
    return isShort && changes.length > 0 ? [{ path, was, is }] : changes;
  });
}

/**
 * Shows the fields that differ between the runs' first divergent messages, if both messages have
 * the same source and destination.
 */
function MessageDiffTable({ runs }: Pick<Comparison, 'runs'>) {
  const [a, b] = runs.map(({ next }) => next);
  if (!a || !b || a.src !== b.src || a.dest !== b.dest) return null;
  const changes = diffMessageBodies(JSON.parse(a.body), JSON.parse(b.body));
  if (changes.length === 0) return null;
  return (
    <table class="difference">
      <thead>
        <tr>
          <th scope="col">
            {a.src} → {a.dest}
          </th>
          <th scope="col">A</th>
          <th scope="col">B</th>
        </tr>
      </thead>
      <tbody>
        {changes.map(({ path, was, is }) => (
          <tr key={path}>
            <th scope="row">{path}</th>
            {[was, is].map((value, index) => (
              <td key={RUN_LABELS[index]}>
                {value === undefined ? <i>absent</i> : <code>{formatCompactJson(value)}</code>}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface RunPanelProps {
  name: string;
  run: ComparedRun;
  /** The message types of both runs, so that a type has the same color in both diagrams. */
  messageTypes: readonly string[];
  /**
   * The clients that send or receive a divergent message. If there are any, both diagrams show
   * lanes for all clients.
   */
  clients: readonly string[];
  divergedAt: number | undefined;
  view: TimeRange;
  onView: (view: TimeRange) => void;
}

/** Shows one run's verdict and its messages around the divergence. */
function RunPanel({ name, run, messageTypes, clients, divergedAt, view, onView }: RunPanelProps) {
  const { program, startedAt, address, verdict, summary, nodes, messages, faults, next } = run;
  const { table, lanes, bands, differing } = useMemo(() => {
    const messageTable = buildMessageTable(messages, messageTypes);
    const divergentMessage = messageTable.list.find(({ id }) => id === next?.id);
    return {
      table: messageTable,
      // A lane is labeled with its first name, so put the clients of the divergent messages first.
      lanes: arrangeLanes(messageTable, nodes, clients.length > 0).map((lane) => ({
        ...lane,
        names: lane.names.toSorted(
          (a, b) => Number(clients.includes(b)) - Number(clients.includes(a)),
        ),
      })),
      bands: buildFaultBands(faults, true),
      differing: divergentMessage,
    };
  }, [run]);
  const [selected, setSelected] = useState(differing);
  const bounds = { from: Math.min(view.from, toSeconds(messages[0]?.sentAt ?? 0)), to: table.end };
  const divergenceFraction =
    divergedAt === undefined ? -1 : (toSeconds(divergedAt) - view.from) / getRangeDuration(view);
  return (
    <section aria-label={`Run ${name}`}>
      <h2>
        {name}: {program} <VerdictBadge validity={verdict['valid?']} />{' '}
        <a href={address}>{formatLocalTime(new Date(startedAt))}</a>
      </h2>
      <p>{summary}</p>
      {messages.length > 0 && (
        <SpaceTimeDiagram
          table={table}
          lanes={lanes}
          range={view}
          bounds={bounds}
          onRangeChange={onView}
          isVisible={showAllMessages}
          heightToFill={NODE_HEIGHT * (lanes.length + 1)}
          isSlanted
          bands={bands}
          selected={selected}
          onSelect={setSelected}
        >
          {divergenceFraction >= 0 && divergenceFraction <= 1 && (
            <i class="parting" style={{ left: `${100 * divergenceFraction}%` }} />
          )}
        </SpaceTimeDiagram>
      )}
      <div aria-live="polite">
        {selected && <MessageSummary table={table} message={selected} />}
      </div>
    </section>
  );
}

const showAllMessages = () => true;
