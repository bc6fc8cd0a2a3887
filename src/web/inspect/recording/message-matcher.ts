import { getOrAdd } from '../../../harness/utils/get-or-add.ts';
import { toCanonicalJson } from '../../../node/wire/json/canonical-json.ts';
import type { Message } from '../../../node/wire/message.ts';
import { spellOut } from '../../../replication/gossip/protocol/spell-out.ts';
import {
  isClientName,
  type MessageTable,
  type Seconds,
  type DiagramMessage,
} from '../../shared/space-time/message-table.ts';

/**
 * A message without a `msg_id` that hasn't arrived after this time is considered lost and is no
 * longer matched.
 */
const MAX_LATENCY_SECONDS = 5;
/** The weight of a new sample in the exponential moving average of message latency. */
const LATENCY_SMOOTHING = 0.2;
/** Maximum expected clock skew between two nodes. */
const MAX_SKEW_SECONDS = 0.1;

/** The unmatched sends and receives of messages with the same source, destination, and body. */
interface UnmatchedMessages {
  sent: DiagramMessage[];
  /** Receives that were recorded before the matching send, which clock skew can cause. */
  early: { at: Seconds; arrived: (message: DiagramMessage) => void }[];
  last: DiagramMessage | undefined;
}

/**
 * Matches each received message to a sent message by source, destination, and body, because one-way
 * messages have no ID. If several sends match, it picks the one whose latency would be closest to
 * the average.
 *
 * Clients and services record nothing. A message to a client arrives at once, because no latency or
 * fault applies to it. A request to a service has arrived when its reply does.
 */
export class MessageMatcher {
  readonly #table: MessageTable;
  readonly #unmatchedByKey = new Map<string, UnmatchedMessages>();
  /** The latest message with each source, destination, and `msg_id`. */
  readonly #sentById = new Map<string, DiagramMessage>();
  #averageLatency = 0;

  constructor(table: MessageTable) {
    this.#table = table;
  }

  /** Adds a sent message to the table and returns its entry. */
  sent(message: Message, at: Seconds): DiagramMessage {
    const { src, dest, body } = message;
    const entry = this.#add(message, at);
    if (isClientName(dest)) {
      this.#table.recordArrival(entry, entry.sentAt);
      return entry;
    }
    if (body.msg_id !== undefined) this.#sentById.set(`${src} ${dest} ${body.msg_id}`, entry);
    const unmatched = this.#getUnmatched(message);
    const earlyArrival = unmatched.early.shift();
    if (earlyArrival && at - earlyArrival.at <= MAX_SKEW_SECONDS) {
      this.#table.recordArrival(entry, at);
      earlyArrival.arrived(entry);
    } else {
      unmatched.sent.push(entry);
    }
    unmatched.last = entry;
    return entry;
  }

  /**
   * Matches a received message to a sent message and records its arrival.
   *
   * @param isSenderRecorded Whether the recording includes the sender's records.
   * @param arrived Called with the message's table entry, either immediately or when the send is
   *   recorded.
   */
  received(
    message: Message,
    at: Seconds,
    isSenderRecorded: boolean,
    arrived: (message: DiagramMessage) => void,
  ): void {
    const { src, dest, body } = message;
    const request = this.#sentById.get(`${dest} ${src} ${body.in_reply_to}`);
    if (!isSenderRecorded && request?.arrivedAt.length === 0)
      this.#table.recordArrival(request, at);
    const unmatched = this.#getUnmatched(message);
    if (body.msg_id === undefined)
      unmatched.sent = unmatched.sent.filter(({ sentAt }) => at - sentAt <= MAX_LATENCY_SECONDS);
    const existing = this.#takeBestMatch(unmatched, at) ?? this.#findRecentSend(unmatched, at);
    if (!existing && isSenderRecorded) {
      unmatched.early.push({ at, arrived });
      return;
    }
    const entry = existing ?? this.#add(message, at);
    this.#table.recordArrival(entry, at);
    arrived(entry);
  }

  #add({ src, dest, body }: Message, at: Seconds): DiagramMessage {
    const { list } = this.#table;
    const sentAt = Math.max(at, list.at(-1)?.sentAt ?? at);
    const { type = 'no type' } = body as Partial<typeof body>;
    const text = JSON.stringify(spellOut(body));
    return this.#table.add({ id: list.length, src, dest, type, body: text, sentAt, arrivedAt: [] });
  }

  /** Removes and returns the unmatched send whose latency would be closest to the average. */
  #takeBestMatch(unmatched: UnmatchedMessages, at: Seconds): DiagramMessage | undefined {
    const getLatency = ({ sentAt }: DiagramMessage) => at - sentAt;
    const getDeviation = (message: DiagramMessage) =>
      Math.abs(getLatency(message) - this.#averageLatency);
    const [bestMatch] = unmatched.sent.toSorted((a, b) => getDeviation(a) - getDeviation(b));
    if (!bestMatch) return undefined;
    if (unmatched.sent.length === 1)
      this.#averageLatency += LATENCY_SMOOTHING * (getLatency(bestMatch) - this.#averageLatency);
    unmatched.sent.splice(unmatched.sent.indexOf(bestMatch), 1);
    return bestMatch;
  }

  /**
   * Returns the last identical message if it is recent enough for this arrival to be a duplicate of
   * it.
   */
  #findRecentSend({ last }: UnmatchedMessages, at: Seconds): DiagramMessage | undefined {
    return last && at - last.sentAt <= MAX_LATENCY_SECONDS ? last : undefined;
  }

  #getUnmatched({ src, dest, body }: Message): UnmatchedMessages {
    // The sender's record shows an undefined field as null, and encoding can move `msg_id`.
    const withoutNulls = JSON.parse(JSON.stringify(body, (_, value) => value ?? undefined));
    const key = `${src} ${dest} ${toCanonicalJson(withoutNulls)}`;
    return getOrAdd(this.#unmatchedByKey, key, () => ({ sent: [], early: [], last: undefined }));
  }
}
