import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import type { Finding } from '../../checkers/finding.ts';
import { createNodeViolation, type ProtocolWarningHandler } from './protocol-warnings.ts';
import type { ReplyValidator } from './reply-validator.ts';

/**
 * Called once per request, with the reply and any protocol violation in it. After a timeout,
 * `reply` is `undefined` and `violation` describes the last message that matched no request, if
 * there was one.
 */
export type ClientReplyCallback = (reply?: Body, violation?: Finding) => void;

interface PendingRequest {
  dest: EndpointId;
  body: Body;
  settle: ClientReplyCallback;
}

/**
 * Numbers the requests of one client, matches replies to them by `in_reply_to`, and validates the
 * replies. It has no network and no clock, so the simulator, the player, and the model checker all
 * use it.
 */
export class ClientConnection {
  readonly id: EndpointId;
  readonly #checkReply: ReplyValidator;
  readonly #warn: ProtocolWarningHandler | undefined;
  readonly #pendingRequests = new Map<number, PendingRequest>();
  /** The IDs of requests that timed out. A late reply to one of these doesn't cause a warning. */
  readonly #timedOutIds = new Set<number>();
  #lastMsgId = 0;
  /** The finding for the last message that matched no pending request. */
  #lastUnmatchedReply: Finding | undefined;

  /** @param warn Called for each message that matches no request. */
  constructor(id: EndpointId, checkReply: ReplyValidator, warn?: ProtocolWarningHandler) {
    this.id = id;
    this.#checkReply = checkReply;
    this.#warn = warn;
  }

  /** Registers a request, and returns the body to send. `msgId` must exceed the earlier IDs. */
  request(
    dest: EndpointId,
    body: Body,
    settle: ClientReplyCallback,
    msgId = this.#lastMsgId + 1,
  ): Body & { msg_id: number } {
    this.#lastMsgId = msgId;
    const bodyWithId = { ...body, msg_id: msgId };
    this.#pendingRequests.set(bodyWithId.msg_id, { dest, body: bodyWithId, settle });
    return bodyWithId;
  }

  /** Handles a message from a node. Returns whether it replies to a pending request. */
  receive(src: EndpointId, body: Body): boolean {
    const msgId = body.in_reply_to as number;
    const request = this.#pendingRequests.get(msgId);
    if (!request) {
      this.#handleUnmatchedReply(src, body);
      return false;
    }
    this.#pendingRequests.delete(msgId);
    const { dest, body: requestBody, settle } = request;
    settle(body, this.#checkReply({ src: this.id, dest, body: requestBody }, body));
    return true;
  }

  /** Completes a pending request without a reply. */
  timeOut(msgId: number): void {
    const request = this.#pendingRequests.get(msgId);
    this.#pendingRequests.delete(msgId);
    this.#timedOutIds.add(msgId);
    request?.settle(undefined, this.#lastUnmatchedReply);
  }

  isWaitingFor(node: EndpointId): boolean {
    return [...this.#pendingRequests.values()].some(({ dest }) => dest === node);
  }

  /** Discards the pending requests without calling their callbacks. */
  close(): void {
    this.#pendingRequests.clear();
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
    this.#warn?.(node, this.#lastUnmatchedReply);
  }
}
