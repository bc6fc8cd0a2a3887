import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import {
  describeStates,
  type TimelineBar,
  type TimelineDiagramData,
} from '../../../harness/checkers/anomaly-diagram.ts';
import { formatTimeInSeconds } from '../../shared/format.ts';
import { padTimeRange, clampTimeRange } from '../../shared/time-range.ts';
import { useReport } from '../report-state.ts';
import { layOutTimelineBars, type ProcessLane } from './timeline-bars.ts';
import { HorizontalScroller } from './horizontal-scroller.tsx';

/** Minimum column width in pixels when all operations are shown. */
const MIN_COLUMN_WIDTH = 88;
/**
 * Character width and bar padding in pixels, used to fit the labels when only the conflicting
 * operations are shown.
 */
const [CHARACTER_WIDTH, BAR_PADDING] = [7, 14];
/**
 * Minimum operation duration in seconds, used to pad the message diagram's time range around a very
 * short operation.
 */
const MIN_DURATION_SECONDS = 1e-3;

const LEGEND_ENTRIES: [TimelineBar['role'], string][] = [
  ['ordered', 'linearized (numbered in order)'],
  ['open', 'pending, not linearized'],
  ['misfit', 'cannot be linearized'],
];

/**
 * Shows a timeline of conflicting operations. A button adds the preceding operations and the
 * longest linearization that the checker found.
 */
export function OperationTimeline({ picture }: { picture: TimelineDiagramData }) {
  const { operations, earlier } = picture;
  const conflicting = operations.filter(({ decides }) => decides);
  const [isExpanded, setExpanded] = useState(conflicting.length === 0);
  const visibleOperations = isExpanded ? operations : conflicting;
  return (
    <>
      <TimelineLanes operations={visibleOperations} isExpanded={isExpanded} />
      <p class="hint">
        {conflicting.length > 0 && conflicting.length < operations.length && (
          <button type="button" onClick={() => setExpanded(!isExpanded)}>
            {isExpanded
              ? 'Show conflicting operations only'
              : `Show all ${operations.length} operations`}
          </button>
        )}{' '}
        Click an operation to see its messages. The horizontal axis shows the order of events, not
        elapsed time.
        {isExpanded &&
          earlier > 0 &&
          ` ${earlier} earlier ${earlier === 1 ? 'operation is' : 'operations are'} omitted.`}{' '}
        {isExpanded &&
          LEGEND_ENTRIES.map(([role, text]) => (
            <span key={role} class="role">
              <i class={role} /> {text}
            </span>
          ))}
      </p>
      {isExpanded && <Linearization picture={picture} />}
    </>
  );
}

/** Draws one lane per client, with a bar for each of the client's operations. */
function TimelineLanes({
  operations,
  isExpanded,
}: {
  operations: readonly TimelineBar[];
  isExpanded: boolean;
}) {
  const { getClientNode, span, setView } = useReport();
  const box = useRef<HTMLDivElement>(null);
  const { lanes, stepCount } = layOutTimelineBars(operations);
  const minColumnWidths = lanes.flatMap(({ bars }) =>
    bars.map(
      ({ bar, from, to }) => (CHARACTER_WIDTH * bar.text.length + BAR_PADDING) / (to - from),
    ),
  );
  useLayoutEffect(() => {
    // Scroll to the end, where the operation that can't be linearized is.
    if (box.current) box.current.scrollLeft = box.current.scrollWidth;
  }, [isExpanded]);
  /** Zooms the message diagram to the duration of an operation and scrolls to the diagram. */
  const showMessages = ({ calledAt, returnedAt }: TimelineBar) => {
    const range = { from: calledAt / 1e9, to: (returnedAt ?? calledAt) / 1e9 };
    setView(clampTimeRange(padTimeRange(range, 0.5, MIN_DURATION_SECONDS), span));
    document.getElementById('messages')?.scrollIntoView();
  };
  return (
    <div class={isExpanded ? 'timeline' : 'timeline few'}>
      <div class="lanes">
        {lanes.map(({ process }) => (
          <div key={process}>
            client {process} on {getClientNode(process)}
          </div>
        ))}
      </div>
      <HorizontalScroller box={box} className="bars" label="Operations by client, in event order">
        <div
          style={{
            minWidth: `${stepCount * (isExpanded ? MIN_COLUMN_WIDTH : Math.max(...minColumnWidths))}px`,
          }}
        >
          {lanes.map((lane) => (
            <div key={lane.process} class="lane">
              {lane.bars.map((bar) => renderBar(bar, stepCount, isExpanded, showMessages))}
            </div>
          ))}
        </div>
      </HorizontalScroller>
    </div>
  );
}

function renderBar(
  { bar, from, to }: ProcessLane['bars'][number],
  stepCount: number,
  isExpanded: boolean,
  onOpen: (operation: TimelineBar) => void,
) {
  const { event, role, text, place, state, calledAt, returnedAt } = bar;
  const end =
    returnedAt === null ? '(still pending)' : `to ${formatTimeInSeconds(returnedAt / 1e9)}`;
  const linearizationText =
    place === undefined
      ? ''
      : `\nposition ${place} in the linearization, resulting state: ${state}`;
  return (
    <button
      key={event}
      type="button"
      onClick={() => onOpen(bar)}
      class={`bar ${role}${returnedAt === null ? ' endless' : ''}`}
      style={{
        left: `${(100 * from) / stepCount}%`,
        width: `calc(${(100 * (to - from)) / stepCount}% - 2px)`,
      }}
      title={`${text}, event ${event}\n${formatTimeInSeconds(calledAt / 1e9)} ${end}${linearizationText}`}
    >
      {isExpanded && place !== undefined && <b>{place} </b>}
      {text}
    </button>
  );
}

/** Lists the longest linearization found, followed by the operation that can't extend it. */
function Linearization({ picture }: { picture: TimelineDiagramData }) {
  const { operations } = picture;
  const ordered = operations
    .filter(({ place }) => place !== undefined)
    .toSorted((a, b) => (a.place as number) - (b.place as number));
  const nonLinearizable = operations.find(({ role }) => role === 'misfit');
  return (
    <ol class="order" aria-label="Longest linearization found">
      {ordered.map(({ event, place, text, state }) => (
        <li key={event}>
          <b>{place}</b> {text} <small>state: {state}</small>
        </li>
      ))}
      <li class="misfit">
        {nonLinearizable?.text} <small>but the value {describeStates(picture)}</small>
      </li>
    </ol>
  );
}
