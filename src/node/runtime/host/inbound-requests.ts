import type { AnyActor, StateValue } from 'xstate';
import type { AnswerableRequest } from '../../api/events.ts';
import type { Body, EndpointId } from '../../wire/message.ts';
import { formatStateSuffix } from './describe-failure.ts';
import type { NodeEnvironment } from './node-environment.ts';

/** A request older than this is reported as unanswered, because its client has timed out. */
const OVERDUE_AFTER_MS = 5000;
/** The minimum interval between scans for overdue requests. */
const SCAN_INTERVAL_MS = 1000;
/** How long a graceful shutdown waits for replies to pending requests. */
const DRAIN_TIMEOUT_MS = 500;
const DRAIN_POLL_MS = 10;
/** When more requests are pending, the oldest is no longer tracked. */
const MAX_PENDING_REQUESTS = 20_000;

/**
 * Receives the reply to a request and the time at which the request arrived.
 *
 * @returns `true` if the listener consumed the reply, in which case the host doesn't send it.
 */
export type ReplyListener = (reply: Body, since: number) => boolean;

type Key = string | number;

interface PendingRequest {
  type: string;
  since: number;
  /**
   * The machine's state after it handled the request. Unset before that, and after the request is
   * reported as overdue. Only a request with a state gets a warning or delays a shutdown.
   */
  state?: StateValue | undefined;
  onReply?: ReplyListener;
}

/**
 * Tracks incoming requests that this node hasn't replied to yet. Most requests get a reply within
 * the same macrostep. If one never does, this class logs a warning that includes the machine's
 * state.
 */
export class InboundRequests {
  readonly #now: () => number;
  readonly #log: (text: string) => void;
  readonly #pending = new Map<Key, PendingRequest>();
  /** The sender whose requests have their IDs as keys. It changes only while none is pending. */
  #firstSender: EndpointId | undefined;
  readonly #loggedWarnings = new Set<string>();
  /** The request that the machine is processing. A reply to that request clears it. */
  #current: AnswerableRequest | undefined;
  #nextScanAt = 0;

  constructor(now: () => number, log: (text: string) => void) {
    this.#now = now;
    this.#log = log;
  }

  /**
   * Calls `callback` when all requests accepted by the machine have a reply, or after the drain
   * timeout.
   */
  onceDrained(clock: NodeEnvironment['clock'], callback: () => void): void {
    const deadline = this.#now() + DRAIN_TIMEOUT_MS;
    const poll = () => {
      const isDrained = [...this.#pending.values()].every(({ state }) => state === undefined);
      if (isDrained || this.#now() >= deadline) callback();
      else clock.setTimeout(poll, DRAIN_POLL_MS);
    };
    poll();
  }

  /** Registers a listener for the reply to an incoming request. */
  expect(src: EndpointId, { type, msg_id: msgId }: Body, onReply: ReplyListener): void {
    if (msgId !== undefined)
      this.#add(this.#getKey(src, msgId), { type, since: this.#now(), onReply });
  }

  /** Call this before sending a request to the machine. */
  begin(request: AnswerableRequest): void {
    this.#current = request;
    if (this.#pending.size > 0) this.#warnAboutOverdue();
  }

  /**
   * Call this after the machine has processed the request. Returns whether the machine has already
   * replied.
   *
   * @param isTaken Whether the request triggered a transition.
   */
  settle(isTaken: boolean, actor: AnyActor): boolean {
    const request = this.#current;
    this.#current = undefined;
    if (!request) return true; // `recordReply` has cleared it.
    if (isTaken) {
      const { type, src, body } = request;
      const { value: state } = actor.getSnapshot();
      const key = this.#getKey(src, body.msg_id);
      const pending = this.#pending.get(key);
      if (pending) pending.state = state;
      else this.#add(key, { type, state, since: this.#now() });
    }
    return false;
  }

  /** Records an outgoing reply. Returns whether a listener consumed it. */
  recordReply(src: EndpointId, msgId: number, reply: Body): boolean {
    if (this.#current?.src === src && this.#current.body.msg_id === msgId)
      this.#current = undefined;
    if (this.#pending.size === 0) return false;
    const key = this.#getKey(src, msgId);
    const pending = this.#pending.get(key);
    this.#pending.delete(key);
    return pending?.onReply?.(reply, pending.since) ?? false;
  }

  /** Logs a warning for the requests that are still pending. Call this when the node shuts down. */
  end(): void {
    for (const pending of this.#pending.values()) this.#warnUnanswered(pending);
  }

  /** Building and hashing a string three times would take 7% of a small request's time. */
  #getKey(src: EndpointId, msgId: number): Key {
    if (this.#pending.size === 0) this.#firstSender = src;
    return src === this.#firstSender && typeof msgId === 'number' ? msgId : `${msgId} ${src}`;
  }

  #add(key: Key, pending: PendingRequest): void {
    this.#pending.set(key, pending);
    if (this.#pending.size <= MAX_PENDING_REQUESTS) return;
    const [oldest = ''] = this.#pending.keys();
    this.#pending.delete(oldest);
  }

  #warnAboutOverdue(): void {
    const now = this.#now();
    if (now < this.#nextScanAt) return;
    this.#nextScanAt = now + SCAN_INTERVAL_MS;
    for (const [key, pending] of this.#pending) {
      if (pending.since > now - OVERDUE_AFTER_MS) return; // The remaining requests are newer.
      this.#warnUnanswered(pending);
      // A listener still gets a late reply.
      if (pending.onReply) pending.state = undefined;
      else this.#pending.delete(key);
    }
  }

  #warnUnanswered({ type, state }: PendingRequest): void {
    if (state === undefined) return;
    const text = `Request "${type}" was handled${formatStateSuffix(state)} but never received a reply`;
    if (this.#loggedWarnings.has(text)) return;
    this.#loggedWarnings.add(text);
    this.#log(`${text}. Check that every path through the machine sends a reply.`);
  }
}
