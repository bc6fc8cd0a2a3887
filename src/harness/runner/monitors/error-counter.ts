import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import { type ErrorName, getErrorCodeName } from '../../../node/wire/error-codes.ts';
import { escapeControlCharacters } from '../../../node/wire/escape-control-characters.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { clip, quote } from '../../../node/wire/quote.ts';
import type { CheckerSummaryLine } from '../../checkers/checker.ts';
import {
  isClient,
  type Journal,
  type NetworkMessage,
  hasMsgId,
  isReply,
} from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import { type Nanoseconds, NANOSECONDS_PER_MS } from '../../cluster/time/clock.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';

/** At this many requests without a reply, the older half is no longer tracked. */
export const MAX_OPEN_REQUESTS = 10_000;
/** The number of groups that a tally distinguishes. Further groups only add to its total. */
export const MAX_ERROR_GROUPS = 100;
const MAX_LISTED_GROUPS = 3;
const MAX_TEXT_LENGTH = 300;

/** The label of the summary row for error replies. */
export const ERRORS_LABEL = 'errors';

const KEY_ERRORS: ErrorName[] = ['key-does-not-exist', 'key-already-exists', 'precondition-failed'];
/** The errors that are normal outcomes, by built-in workload. Other workloads have none. */
const NORMAL_ERRORS: Record<string, ErrorName[]> = {
  'lin-kv': KEY_ERRORS,
  actors: KEY_ERRORS,
  'txn-list-append': ['txn-conflict'],
  'txn-rw-register': ['txn-conflict'],
  custom: [...KEY_ERRORS, 'txn-conflict'],
};

interface OpenRequest {
  src: EndpointId;
  dest: EndpointId;
  type: unknown;
  sentAt: Nanoseconds;
}

/** Counts error replies, and requests from nodes that received no reply. */
export class ErrorCounter implements Journal {
  readonly #normalErrors: readonly ErrorName[];
  /** A request that is younger than this may still be in flight. */
  readonly #gracePeriod: Nanoseconds;
  readonly #open = new Map<string, OpenRequest>();
  /** The keys of recent errors between nodes, which a node can mistake for requests. */
  readonly #errorKeys = new Set<string>();
  /** Counts of messages between nodes: errors without `in_reply_to`, and other message types. */
  #unmatchedErrorCount = 0;
  #nonErrorCount = 0;
  /** The links on which a node has sent another node an error without `in_reply_to`. */
  readonly #unmatchedErrorLinks = new Set<string>();
  #hasErrorsBothWays = false;
  readonly #clientErrors = new Tally();
  readonly #nodeErrors = new Tally();
  readonly #unanswered = new Tally();

  /** @param workload The name of a built-in workload, or `undefined` for a custom workload. */
  constructor(workload: string | undefined, meanLatencyMs: number) {
    this.#normalErrors = NORMAL_ERRORS[workload ?? 'custom'] ?? [];
    this.#gracePeriod = (1000 + 10 * meanLatencyMs) * NANOSECONDS_PER_MS;
  }

  sent(message: NetworkMessage, time: Nanoseconds): void {
    const { src, dest, body } = message;
    if (body.type !== 'error' && !isClient(src) && !isClient(dest)) this.#nonErrorCount++;
    if (body.type === 'error' || isReply(body)) {
      const key = getRequestKey(dest, src, body.in_reply_to);
      if (body.type === 'error') this.#addError(message, key);
      this.#open.delete(key);
    } else if (hasMsgId(body) && !isClient(dest)) {
      const key = getRequestKey(src, dest, body.msg_id);
      if (this.#open.get(key)?.type === body.type) return; // A retry of the same request.
      this.#open.set(key, { src, dest, type: body.type, sentAt: time });
      if (this.#open.size >= MAX_OPEN_REQUESTS) this.#closeRequests(time, MAX_OPEN_REQUESTS / 2);
    }
  }

  /** A node can't reply to a request that a fault dropped. */
  lost({ src, dest, body }: NetworkMessage): void {
    const key = getRequestKey(src, dest, body.msg_id);
    if (this.#open.get(key)?.type === body.type) this.#open.delete(key);
  }

  /** Returns the summary rows at the end of a test. */
  conclude(now: Nanoseconds): CheckerSummaryLine[] {
    this.#closeRequests(now, 0);
    const errors = [...this.#clientErrors.format(), ...this.#nodeErrors.format()];
    if (this.#hasErrorsBothWays && this.#unmatchedErrorCount > this.#nonErrorCount) {
      errors.push(
        `Nodes sent each other ${formatCountedNoun(this.#unmatchedErrorCount, 'error')} without in_reply_to, but only ${formatCountedNoun(this.#nonErrorCount, 'other message')}. Check whether they reply to errors`,
      );
    }
    const rows: CheckerSummaryLine[] = [
      [ERRORS_LABEL, errors.join('\n')],
      ['unanswered', this.#unanswered.format().join('\n')],
    ];
    return rows.filter(([, text]) => text !== '');
  }

  /** @param key The key of the message that the error replies to. */
  #addError({ src, dest, body }: NetworkMessage, key: string): void {
    const { code, text } = body;
    const request = this.#open.get(key);
    const isReplyToError = this.#errorKeys.delete(key) && !request;
    if (!isClient(dest) && !isService(src)) {
      if (!isReply(body) && src !== dest) {
        this.#unmatchedErrorCount++;
        this.#unmatchedErrorLinks.add(`${src} ${dest}`);
        this.#hasErrorsBothWays ||= this.#unmatchedErrorLinks.has(`${dest} ${src}`);
      }
      if (this.#errorKeys.size >= MAX_OPEN_REQUESTS) this.#errorKeys.clear();
      if (hasMsgId(body)) this.#errorKeys.add(getRequestKey(src, dest, body.msg_id));
    }
    const name = getErrorCodeName(code as number);
    const normalErrors =
      isService(src) || request?.type === 'cas' ? KEY_ERRORS : this.#normalErrors;
    if (name && normalErrors.includes(name) && !isReplyToError) return;
    const error = code === undefined ? 'an error without a code' : `error ${quote(code)}`;
    const named = name ? `${error} (${name})` : error;
    // Only a matching request shows that something failed. A client's operation can be indeterminate.
    const outcome = request
      ? `${describeRoute(dest, src)} ${isClient(dest) ? 'got' : 'failed with'} ${named}`
      : isReplyToError
        ? `${describeRoute(src, dest)} replied to an error with ${named}`
        : `${describeRoute(src, dest)} reported ${named}${isReply(body) ? '' : ' without in_reply_to'}`;
    const tally = isClient(dest) ? this.#clientErrors : this.#nodeErrors;
    tally.add(request?.type, outcome, toLine(text ?? ''));
  }

  #closeRequests(now: Nanoseconds, remainingCount: number): void {
    for (const [key, { src, dest, type, sentAt }] of this.#open) {
      if (this.#open.size <= remainingCount) return;
      this.#open.delete(key);
      // `MessageCounter` counts the timeouts of clients.
      if (isClient(src) || now - sentAt < this.#gracePeriod) continue;
      this.#unanswered.add(type, `${describeRoute(src, dest)} had a msg_id but got no reply`);
    }
  }
}

/** Any node may reply to a client, but a node may send the same `msg_id` to several peers. */
const getRequestKey = (src: EndpointId, dest: EndpointId, msgId: unknown) =>
  `${src} ${isClient(src) ? '' : dest} ${String(jsonKey(msgId))}`;

function describeRoute(src: EndpointId, dest: EndpointId): string {
  if (isClient(src)) return 'from clients';
  if (isClient(dest)) return 'to clients';
  if (isService(src)) return `from ${src}`;
  if (isService(dest)) return `to ${dest}`;
  return src === dest ? 'from a node to itself' : 'between nodes';
}

const toLine = (value: unknown) =>
  escapeControlCharacters(typeof value === 'string' ? clip(value, MAX_TEXT_LENGTH) : quote(value));

/** Counts requests by type, outcome, and text. Texts that differ only in numbers count as one. */
class Tally {
  readonly #groups = new Map<string, { noun: string; details: string; count: number }>();
  #total = 0;

  add(type: unknown, outcome: string, text = ''): void {
    this.#total++;
    const noun = type === undefined ? 'message' : `${toLine(type)} request`;
    let key = `${noun} ${outcome} ${text.replaceAll(/\w*\d\w*/g, '')}`;
    // Texts that are all different must leave room for other request types and codes.
    if (!this.#groups.has(key) && this.#groups.size >= MAX_ERROR_GROUPS / 2)
      key = `${noun} ${outcome}`;
    if (!this.#groups.has(key) && this.#groups.size >= MAX_ERROR_GROUPS) return;
    const details = text === '' ? outcome : `${outcome}: ${text}`;
    getOrAdd(this.#groups, key, () => ({ noun, details, count: 0 })).count++;
  }

  /** Returns one line for each of the largest groups, with the first text of that group. */
  format(): string[] {
    const listed = [...this.#groups.values()]
      .toSorted((a, b) => b.count - a.count)
      .slice(0, MAX_LISTED_GROUPS);
    const rest = listed.reduce((total, { count }) => total - count, this.#total);
    return [
      ...listed.map(({ noun, details, count }) => `${formatCountedNoun(count, noun)} ${details}`),
      ...(rest > 0 ? [`and ${rest} more`] : []),
    ];
  }
}
