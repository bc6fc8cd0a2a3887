import { getSnapshotFields } from '../../../node/inspector/inspection-event.ts';
import { formatPreciseDuration } from '../../shared/format.ts';
import { ContextDiff } from '../../shared/context/context-diff.tsx';
import { JsonCode, JsonText } from '../../shared/context/json-text.tsx';
import type { Recording } from '../recording/recording.ts';
import type { Position } from '../recording/tracks.ts';
import { TransitionSummary } from '../../shared/statechart/transition-summary.tsx';

interface RecordDetailProps extends SentMessagesProps {
  /** A one-sentence description of the record. */
  title: string;
  isContextExpanded: boolean | undefined;
}

interface SentMessagesProps {
  recording: Recording;
  position: Position;
  onSelect: (position: Position) => void;
}

/** Shows a record's event, transitions, context changes, and sent messages. */
export function RecordDetail({
  recording,
  title,
  position,
  isContextExpanded,
  onSelect,
}: RecordDetailProps) {
  const record = recording.at(position);
  if (record?.type === 'node.gone') return <pre>{record.failure ?? title}</pre>;
  if (record?.type !== '@xstate.snapshot') return <p class="muted">{title}</p>;
  const { value: previousValue, context: before } = getSnapshotFields(
    recording.findPreviousSnapshot(position),
  );
  const { value, context, error } = getSnapshotFields(record);
  const { event, transitions, emitted } = record;
  return (
    <div class="detail">
      <p class="route">
        <b>{title}</b>
        <span class="muted">{recording.formatTimeAt(position)}</span>
      </p>
      {typeof error === 'string' && <p class="problem">{error}</p>}
      <TransitionSummary from={previousValue} to={value} transitions={transitions} />
      <ContextDiff before={before} after={context} isExpanded={isContextExpanded} />
      <SentMessages recording={recording} position={position} onSelect={onSelect} />
      {emitted && (
        <>
          <h3>Emitted</h3>
          <JsonText value={emitted} />
        </>
      )}
      <h3>Event</h3>
      <JsonText value={event} />
    </div>
  );
}

function SentMessages({ recording, position, onSelect }: SentMessagesProps) {
  const sent = recording.getSentMessages(position);
  if (sent.length === 0) return null;
  return (
    <>
      <h3>Sent</h3>
      <ul class="sent">
        {sent.map((message) => {
          const { id, type, dest, body, sentAt, arrivedAt } = message;
          const [firstArrival] = arrivedAt;
          const handlingPosition = recording.findHandlingPosition(message);
          return (
            <li key={id}>
              {type} → {dest}
              {firstArrival !== undefined && handlingPosition !== undefined && (
                <button type="button" onClick={() => onSelect(handlingPosition)}>
                  arrived {formatPreciseDuration(firstArrival - sentAt)} later
                </button>
              )}
              <JsonCode kind="body" value={JSON.parse(body)} />
            </li>
          );
        })}
      </ul>
    </>
  );
}
