import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { hasMsgId, isClient, isReply, omitMsgId } from '../../cluster/network/network.ts';
import { NANOSECONDS_PER_MS, type Nanoseconds } from '../../cluster/time/clock.ts';
import { mayDeliver } from '../../cluster/tracing/holding.ts';
import type { SendLine, Transcript } from '../../results/read-journal.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import type { RecordedRun } from '../recording/record-run.ts';

interface Request {
  sentAt: Nanoseconds;
  /** When the reply reached the sender, if it did. */
  answeredAt?: Nanoseconds;
  /** Identifies the request to its reply. Copies can share it. */
  key: string;
}

/** A request, and the earlier requests that last had its contents. */
interface Repeat {
  sentAt: Nanoseconds;
  originals: Request[];
}

const getKey = (src: EndpointId, dest: EndpointId, msgId: unknown) =>
  `${src} ${dest} ${String(jsonKey(msgId))}`;

/**
 * Describes the requests that a node sent again while the reply was on its way. A repeat has the same
 * link, type, and body as an earlier request, or only values that such requests had.
 *
 * @param tracer Set if it can tell which values each message has.
 */
export function describeEarlyRetries(
  { messages }: Pick<Transcript, 'messages'>,
  tracer: RecordedRun['tracer'] | undefined,
): string | undefined {
  const early = findRepeats(messages(), tracer).filter(({ sentAt, originals }) =>
    originals.every((other) => other.sentAt < sentAt && sentAt < (other.answeredAt ?? 0)),
  );
  if (early.length === 0) return undefined;
  const formatMedian = (measure: (repeat: Repeat, original: Request) => Nanoseconds) => {
    const times = early.map((repeat) => measure(repeat, repeat.originals[0]!));
    const median = times.toSorted((a, b) => a - b)[Math.floor(times.length / 2)]!;
    return `${Math.round(median / NANOSECONDS_PER_MS)} ms`;
  };
  const wait = formatMedian((repeat, original) => repeat.sentAt - original.sentAt);
  const roundTrip = formatMedian((_, original) => original.answeredAt! - original.sentAt);
  const subject = early.length === 1 ? '1 request was' : `${early.length} requests were`;
  return `${subject} sent again before the reply could arrive: the median wait was ${wait}, but the reply took ${roundTrip}. Check how long the nodes wait before they retry`;
}

function findRepeats(
  lines: ReturnType<Transcript['messages']>,
  tracer: RecordedRun['tracer'] | undefined,
): Repeat[] {
  const repeats: Repeat[] = [];
  /** For each link and type, the last request with each value or body. */
  const lastByLink = new Map<string, Map<unknown, Request>>();
  const inFlight = new Map<number, Request>();
  /** The requests that have arrived and have no reply yet, oldest first. */
  const unanswered = new Map<string, Request[]>();
  /** The request that each reply in flight answers. */
  const replies = new Map<number, Request | undefined>();

  const addRequest = (line: SendLine) => {
    const { id, src, dest, body, time: sentAt } = line;
    const request = { sentAt, key: getKey(src, dest, body.msg_id) };
    const values = tracer?.listValues(line).filter(({ field }) => mayDeliver(field)) ?? [];
    const parts = values.length > 0 ? values.map(({ key }) => key) : [jsonKey(omitMsgId(body))];
    const last = getOrAdd(lastByLink, getKey(src, dest, body.type), () => new Map());
    const originals = new Set(parts.map((part) => last.get(part)));
    if (!originals.has(undefined)) repeats.push({ sentAt, originals: [...originals] });
    for (const part of parts) last.set(part, request);
    inFlight.set(id, request);
  };
  for (const line of lines) {
    if (line.type === 'recv') {
      const [request, answered] = [inFlight.get(line.id), replies.get(line.id)];
      if (request) getOrAdd(unanswered, request.key, () => []).push(request);
      if (answered) answered.answeredAt = line.time;
      inFlight.delete(line.id);
      replies.delete(line.id);
    } else if (isClient(line.src) || isClient(line.dest)) continue;
    else if (isReply(line.body)) {
      const key = getKey(line.dest, line.src, line.body.in_reply_to);
      replies.set(line.id, unanswered.get(key)?.shift());
    } else if (hasMsgId(line.body)) addRequest(line);
  }
  return repeats;
}
