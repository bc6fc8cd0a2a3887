import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import type { HarnessClock, TimerHandle } from '../time/clock.ts';
import type { Network, NetworkMessage } from './network.ts';
import type { ReplyValidator } from './reply-validator.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation, type ProtocolWarningHandler } from './protocol-warnings.ts';

/**
 * The default time that a client waits for a reply, as in Maelstrom. A workload can override it.
 */
export const REPLY_TIMEOUT_MS = 5000;

/**
 * Called once per request, with the reply and any protocol violation in it. After a timeout,
 * `reply` is `undefined` and `violation` describes the last message that matched no request, if
 * there was one.
 */
export type ClientReplyCallback = (reply?: Body, violation?: Finding) => void;

interface PendingRequest {
  dest: EndpointId;
  body: Body;
  timer: TimerHandle;
  settle: ClientReplyCallback;
}

interface ClientEnvironment {
  network: Network;
  clock: HarnessClock;
  checkReply: ReplyValidator;
  warn: ProtocolWarningHandler;
}

/**
 * A Maelstrom-style client that sends requests to nodes and matches their replies by `in_reply_to`.
 */
export class TestClient {
  readonly id: EndpointId;
  readonly #environment: ClientEnvironment;
  readonly #pendingRequests = new Map<number, PendingRequest>();
  /** The IDs of requests that timed out. A late reply to one of these doesn't cause a warning. */
  readonly #timedOutIds = new Set<number>();
  #lastMsgId = 0;
  /** The finding for the last message that matched no pending request. */
  #lastUnmatchedReply: Finding | undefined;

  constructor(id: EndpointId, environment: ClientEnvironment) {
    this.id = id;
    this.#environment = environment;
    environment.network.attach(id, (message) => this.#receive(message));
  }

  /**
   * Sends a request to `dest`. Calls `onComplete` once, with the reply, or with `undefined` after
   * `timeoutMs`.
   */
  request(dest: EndpointId, body: Body, timeoutMs: number, onComplete: ClientReplyCallback): void {
    const { clock, network } = this.#environment;
    const msgId = ++this.#lastMsgId;
    const timer = clock.setTimeout(() => {
      this.#pendingRequests.delete(msgId);
      this.#timedOutIds.add(msgId);
      onComplete(undefined, this.#lastUnmatchedReply);
    }, timeoutMs);
    const bodyWithId = { ...body, msg_id: msgId };
    this.#pendingRequests.set(msgId, { dest, body: bodyWithId, timer, settle: onComplete });
    network.send(this.id, dest, bodyWithId);
  }

  isWaitingFor(node: EndpointId): boolean {
    return [...this.#pendingRequests.values()].some(({ dest }) => dest === node);
  }

  /**
   * Detaches the client from the network and discards its pending requests without calling their
   * callbacks.
   */
  disconnect(): void {
    const { clock, network } = this.#environment;
    for (const { timer } of this.#pendingRequests.values()) clock.clearTimeout(timer);
    this.#pendingRequests.clear();
    network.detach(this.id);
  }

  #receive({ src, body }: NetworkMessage): void {
    const msgId = body.in_reply_to as number;
    const request = this.#pendingRequests.get(msgId);
    if (!request) return this.#handleUnmatchedReply(src, body);
    const { clock, checkReply } = this.#environment;
    this.#pendingRequests.delete(msgId);
    clock.clearTimeout(request.timer);
    request.settle(
      body,
      checkReply({ src: this.id, dest: request.dest, body: request.body }, body),
    );
  }

  /**
   * Ignores a message that matches no pending request, as Maelstrom's clients do. Records a warning
   * unless the message is a late reply.
   */
  #handleUnmatchedReply(node: EndpointId, body: Body): void {
    const { in_reply_to: msgId } = body;
    if (this.#timedOutIds.delete(msgId as number)) return;
    const isDuplicate =
      Number.isInteger(msgId) && 0 < Number(msgId) && Number(msgId) <= this.#lastMsgId;
    const isMissing = msgId === undefined || msgId === null;
    const description = isDuplicate
      ? `replied to request ${msgId} from ${this.id} more than once: ${quote(body)}`
      : `sent ${quote(body)} to ${this.id}, but ${isMissing ? 'in_reply_to is missing' : `${this.id} sent no request with msg_id ${quote(msgId)}`}`;
    const advice =
      'Send exactly one reply per request, and set in_reply_to to the msg_id of the request.';
    this.#lastUnmatchedReply = createNodeViolation(
      isDuplicate ? 'answered twice' : 'no question',
      node,
      description,
      advice,
    );
    this.#environment.warn(node, this.#lastUnmatchedReply);
  }
}

/** Creates and tracks the clients of a test, named `c0`, `c1`, and so on in creation order. */
export class TestClientRegistry {
  readonly #environment: ClientEnvironment;
  readonly #clients: TestClient[] = [];

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  create(): TestClient {
    const client = new TestClient(`c${this.#clients.length}`, this.#environment);
    this.#clients.push(client);
    return client;
  }

  /** Returns whether any client other than `except` is waiting for a reply from the node. */
  hasPendingRequestTo(node: EndpointId, except?: TestClient): boolean {
    return this.#clients.some((client) => client !== except && client.isWaitingFor(node));
  }

  disconnectAll(): void {
    for (const client of this.#clients) client.disconnect();
  }
}
