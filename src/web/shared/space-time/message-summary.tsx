import { formatPreciseDuration, formatTimeInSeconds } from '../format.ts';
import { Prose } from '../prose.tsx';
import { getMessageTypeColor, useTheme } from '../theme.ts';
import { isClientName, type MessageTable, type DiagramMessage } from './message-table.ts';

/** A client request that took at least this many seconds to arrive is reported as queued. */
const MIN_QUEUE_DELAY_SECONDS = 1e-3;

/** Shows a message's type, route, timing, and body. */
export function MessageSummary({
  table,
  message,
}: {
  table: MessageTable;
  message: DiagramMessage;
}) {
  const theme = useTheme();
  const { id, src, dest, type, label = type, body, sentAt } = message;
  return (
    <div class="message">
      <p class="route">
        <i
          class="swatch"
          style={{ background: getMessageTypeColor(theme, table.getTypeIndex(type)) }}
        />
        <b>{label}</b> {src} → {dest}
        <span class="muted"> #{id}</span>
      </p>
      <p class="muted">
        <Prose text={`sent at ${formatTime(table, sentAt)}, ${describeArrivals(table, message)}`} />
        {wasQueued(message) && ` (queued in the inbox of ${dest} behind a delayed message)`}
      </p>
      <code>{body}</code>
    </div>
  );
}

function formatTime({ unit }: MessageTable, time: number): string {
  return unit === 'step' ? `step ${Math.ceil(time)}` : formatTimeInSeconds(time);
}

function describeArrivals(
  table: MessageTable,
  { sentAt, arrivedAt, lostTo }: DiagramMessage,
): string {
  const [firstArrival] = arrivedAt;
  if (firstArrival === undefined) return lostTo ? `lost (${lostTo})` : 'not delivered';
  if (table.unit === 'step') return `arrived at ${formatTime(table, firstArrival)}`;
  const delays = arrivedAt.map((time) => `${formatPreciseDuration(time - sentAt)} later`);
  return `arrived ${delays.join(' and again ')}`;
}

/**
 * Returns whether a client request was queued behind other messages. Client requests have no
 * network latency, so any delay is queueing.
 */
function wasQueued({ src, sentAt, arrivedAt: [firstArrival = sentAt] }: DiagramMessage): boolean {
  return isClientName(src) && firstArrival - sentAt >= MIN_QUEUE_DELAY_SECONDS;
}
