import { isDeepStrictEqual } from 'node:util';
import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { type Nanoseconds, NANOSECONDS_PER_SECOND } from '../../cluster/time/clock.ts';
import type { NetworkMessage } from '../../cluster/network/network.ts';

/** The size limit for a node's lists of pending requests, received messages, and recent replies. */
export const MAX_TRACKED = 100;
/** An unanswered client request is discarded after this many client timeouts. */
const RETENTION_TIMEOUTS = 2;

/** A client request that was delivered to a node. */
export interface ArrivedRequest {
  readonly message: NetworkMessage;
  readonly arrivedAt: Nanoseconds;
  /** An incorrectly addressed reply that the node probably intended for this request. */
  misdirectedReply?: MisdirectedReply;
  /** The last request that the node sent on behalf of this request, if the link is unambiguous. */
  downstreamRpc?: TrackedRpc;
  /**
   * The last service request that this request appears to have caused. See `NodeTraffic.handling`.
   */
  lastServiceCall?: TrackedRpc;
}

/** A reply that doesn't correspond to a pending client request. */
export interface MisdirectedReply {
  readonly message: NetworkMessage;
  /**
   * The error in the reply:
   *
   * - `second`: The node already replied to the request.
   * - `other type`: The reply type doesn't match the request type.
   * - `not asked`: The recipient never sent a request with this ID.
   */
  readonly kind: 'second' | 'other type' | 'not asked';
  /** The request that `in_reply_to` refers to, if that request was pending. */
  readonly request?: Body | undefined;
  /** Whether the recipient was itself waiting for a reply of this type. */
  readonly isRecipientWaiting: boolean;
}

/** A request from a node to another node or a service, with its delivery and reply times. */
export interface TrackedRpc {
  readonly message: NetworkMessage;
  readonly requestedAt: Nanoseconds;
  arrivedAt?: Nanoseconds;
  replySentAt?: Nanoseconds;
  /** Whether the reply had to wait for the replies to earlier requests. */
  wasQueued?: boolean;
  /** When the reply was delivered to the requesting node. */
  replyArrivedAt?: Nanoseconds;
  reply?: Body;
  /** A reply without `in_reply_to`, which the requesting node cannot match to this request. */
  replyWithoutId?: Body;
  /** The client request that the node appeared to be handling when it sent this request. */
  causedBy?: ArrivedRequest | undefined;
}

/** The inbound and outbound requests of one node. */
export class NodeTraffic {
  repliedAt: Nanoseconds = 0;
  /** The latest arrival among the requests that the node has replied to. */
  answeredUntil: Nanoseconds = 0;
  /** Whether the last reply had to wait for the replies to earlier requests. */
  wasLastQueued = false;
  /** Messages received after the last message that the node replied to, oldest first. */
  inbox: NetworkMessage[] = [];
  /** The number of unanswered inbound requests, from both clients and nodes. */
  unanswered = 0;
  /** A request that arrived while the node was idle, of a type that no node has replied to yet. */
  possiblyIgnored: TrackedRpc | undefined;
  lastReceivedRequest: NetworkMessage | undefined;
  lastRpc: TrackedRpc | undefined;
  /** The number of requests that the node has sent since its last reply. */
  rpcsSinceReply = 0;
  /**
   * The client request that led, directly or through replies, to the last message that the node
   * received. This is an estimate: a process can receive another message before it reacts to the
   * previous one.
   */
  handling: ArrivedRequest | undefined;
  /**
   * The most recent outbound request that each endpoint replied to. Earlier requests to that
   * endpoint are assumed to be handled.
   */
  readonly lastCompletedRpcs = new Map<EndpointId, TrackedRpc>();
  /** Outbound requests whose replies haven't arrived, by `msg_id`. */
  readonly pendingRpcs = new Map<unknown, TrackedRpc>();
  /**
   * The IDs of requests that were pending when the node was killed. Their replies may still arrive.
   */
  readonly abandonedIds = new Set<unknown>();
  /** The keys of the latest requests from nodes. Several requests of one node can share a `msg_id`. */
  readonly receivedRpcs = new Set<string>();
  /** Unanswered client requests since the node last started, by `getRequestKey`, oldest first. */
  readonly pendingClientRequests = new Map<string, ArrivedRequest>();
  /** The keys of the client requests that the node replied to most recently. */
  readonly recentlyReplied = new Set<string>();
  /** The latest `msg_id` from each client. */
  readonly lastMsgIds = new Map<EndpointId, unknown>();
  /** The most recent reply sent after the client timed out, by request type. */
  readonly lateReplies = new Map<unknown, LateReply>();
  readonly #clientTimeout: Nanoseconds;

  constructor(clientTimeout: Nanoseconds) {
    this.#clientTimeout = clientTimeout;
  }

  /** Forgets the pending requests, as a node does when it restarts. */
  recordStart(): void {
    for (const msgId of this.pendingRpcs.keys()) this.abandonedIds.add(msgId);
    this.pendingRpcs.clear();
    this.pendingClientRequests.clear();
    this.unanswered = 0;
  }

  /**
   * Returns whether a request has spent most of its time in a backlog: the node was still replying to
   * earlier requests, and to no later one. A blocked handler leaves its node silent, or is overtaken.
   */
  isQueued(arrivedAt: Nanoseconds, now: Nanoseconds): boolean {
    return this.answeredUntil <= arrivedAt && this.repliedAt - arrivedAt > now - this.repliedAt;
  }

  /** @param arrivedAt When the request arrived, if it is tracked. */
  recordReply({ dest, body }: NetworkMessage, time: Nanoseconds, arrivedAt?: Nanoseconds): void {
    this.wasLastQueued = arrivedAt !== undefined && this.isQueued(arrivedAt, time);
    this.answeredUntil = Math.max(this.answeredUntil, arrivedAt ?? 0);
    this.repliedAt = time;
    this.rpcsSinceReply = 0;
    this.unanswered--;
    const index = this.inbox.findIndex(
      ({ src, body: { msg_id: msgId } }) => src === dest && isSameJson(msgId, body.in_reply_to),
    );
    // The list is bounded and may not contain the request. In that case, clear the list.
    this.inbox.splice(0, index === -1 ? this.inbox.length : index + 1);
  }

  recordClientRequest(request: ArrivedRequest): void {
    const { pendingClientRequests, lastMsgIds } = this;
    const { src, body } = request.message;
    pendingClientRequests.set(getRequestKey(src, body.msg_id), request);
    lastMsgIds.delete(src); // Reinserting keeps the map ordered from least to most recently used.
    lastMsgIds.set(src, body.msg_id);
    evictOldest(lastMsgIds);
    for (const [key, { arrivedAt }] of pendingClientRequests) {
      if (request.arrivedAt - arrivedAt <= RETENTION_TIMEOUTS * this.#clientTimeout) break;
      pendingClientRequests.delete(key);
    }
  }

  recordClientReply(message: NetworkMessage, at: Nanoseconds): void {
    const { pendingClientRequests, recentlyReplied } = this;
    const { dest, body } = message;
    const key = getRequestKey(dest, body.in_reply_to);
    const request = pendingClientRequests.get(key);
    this.recordReply(message, at, request?.arrivedAt);
    const kind = classifyReply(this, request, message);
    const elapsed = at - (request?.arrivedAt ?? at);
    if (request && elapsed >= this.#clientTimeout) {
      const afterSeconds = elapsed / NANOSECONDS_PER_SECOND;
      this.lateReplies.set(request.message.body.type, {
        request: request.message,
        at,
        afterSeconds,
      });
    }
    pendingClientRequests.delete(key);
    recentlyReplied.add(key);
    evictOldest(recentlyReplied);
    if (!kind) return;
    // Find the waiting request that this incorrect reply was probably meant for.
    const waiting = [...pendingClientRequests.values()].filter(
      (candidate) =>
        !candidate.misdirectedReply && body.type === `${candidate.message.body.type}_ok`,
    );
    const isIntended = ({ message: { body: requestBody } }: ArrivedRequest) =>
      kind === 'not asked' && requestBody.msg_id === body.in_reply_to;
    const intended = waiting.find(isIntended) ?? waiting[0];
    if (!intended) return;
    const isRecipientWaiting = waiting.some((candidate) => candidate.message.src === dest);
    intended.misdirectedReply = {
      message,
      kind,
      request: request?.message.body,
      isRecipientWaiting,
    };
  }

  /** Attributes an outbound request to the only waiting client request, or to one that it forwards. */
  findClientRequestBehind(outbound: Body): ArrivedRequest | undefined {
    const waiting = [...this.pendingClientRequests.values()];
    if (waiting.length === 1) return waiting[0];
    return waiting.find(({ message }) => hasSamePayload(outbound, message.body));
  }

  /** Returns whether an outbound request directly follows an inbound request, or forwards it. */
  isReactionTo(inbound: NetworkMessage, outbound: Body): boolean {
    return this.lastReceivedRequest === inbound || hasSamePayload(outbound, inbound.body);
  }
}

export interface LateReply {
  request: NetworkMessage;
  at: Nanoseconds;
  afterSeconds: number;
}

export const getRequestKey = (sender: EndpointId, msgId: unknown) => `${sender} ${String(msgId)}`;

/**
 * Returns the error in a reply to a client, or `undefined` if the tracked requests reveal no error.
 */
function classifyReply(
  { recentlyReplied, lastMsgIds }: NodeTraffic,
  request: ArrivedRequest | undefined,
  { dest, body: { type, in_reply_to: msgId } }: NetworkMessage,
): MisdirectedReply['kind'] | undefined {
  if (request) {
    const isOfType = type === 'error' || type === `${request.message.body.type}_ok`;
    return isOfType ? undefined : 'other type';
  }
  if (recentlyReplied.has(getRequestKey(dest, msgId))) return 'second';
  return Number(msgId) > Number(lastMsgIds.get(dest)) ? 'not asked' : undefined;
}

export function evictOldest(entries: Set<unknown> | Map<unknown, unknown>): void {
  const [oldest] = entries.keys();
  if (entries.size > MAX_TRACKED) entries.delete(oldest);
}

/** Returns whether two message bodies are equal except for `msg_id`. */
export function hasSamePayload(candidate: Body, other: Body): boolean {
  return isDeepStrictEqual({ ...candidate, msg_id: 0 }, { ...other, msg_id: 0 });
}
