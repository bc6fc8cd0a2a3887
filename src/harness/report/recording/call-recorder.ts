import { isSameJson } from '../../../node/wire/json/canonical-json.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import { type Nanoseconds, NANOSECONDS_PER_MS } from '../../cluster/time/clock.ts';
import { REPLY_TIMEOUT_MS } from '../../cluster/network/test-client.ts';
import { isClient, hasMsgId, isReply } from '../../cluster/network/network.ts';
import { isService } from '../../cluster/services/services.ts';
import { getOrAdd } from '../../utils/get-or-add.ts';
import type { JournalLine } from '../../results/read-journal.ts';

/**
 * Maximum number of service calls, and of client requests, to record. At the limit, recording stops
 * and diagnoses that need every call are skipped.
 */
const MAX_RECORDED_CALLS = 100_000;
/** Maximum number of pending requests to track for each sender and receiver. */
const MAX_PENDING_REQUESTS = 100;

/** A client request that a node received, with the node's reply. */
export interface ServedRequest {
  node: EndpointId;
  client: EndpointId;
  body: Body;
  arrivedAt: Nanoseconds;
  /** When the node replied, or `Infinity` if it never did. */
  repliedAt: Nanoseconds;
  reply?: Body;
}

/** A request from a node to a service, with the service's reply. */
export interface ServiceCall {
  node: EndpointId;
  service: EndpointId;
  request: Body;
  reply: Body;
  servedAt: Nanoseconds;
  /** The client requests that were pending at the node when it sent this request. */
  pendingRequests: readonly ServedRequest[];
}

/**
 * Two different requests from one node to one receiver that were pending concurrently with the same
 * `msg_id`.
 */
export interface DuplicateMsgId {
  node: EndpointId;
  dest: EndpointId;
  requests: readonly [Body, Body];
}

/**
 * Matches requests with their replies in a run's message journal, for both client requests and
 * service calls.
 */
export class CallRecorder {
  /** Completed service calls, in the order in which they were served. */
  readonly calls: ServiceCall[] = [];
  /** Client requests, in order of arrival. */
  readonly requests: ServedRequest[] = [];
  readonly duplicateMsgIds: DuplicateMsgId[] = [];
  /** Requests to services that had no `msg_id`. */
  readonly requestsWithoutMsgId: Omit<ServiceCall, 'reply' | 'servedAt'>[] = [];
  /**
   * Whether no node has sent a message to a node, so that nodes can share data only through
   * services.
   */
  areNodesIsolated = true;
  /** Client requests in flight, by journal message ID. */
  readonly #inFlightRequests = new Map<number, Pick<ServedRequest, 'node' | 'client' | 'body'>>();
  /** Pending client requests of each node, keyed by client and `msg_id`. */
  readonly #pendingClientRequests = new Map<EndpointId, Map<string, ServedRequest>>();
  /** Requests from nodes that await a reply, oldest first, keyed by sender and receiver. */
  readonly #pendingNodeRequests = new Map<string, Omit<ServiceCall, 'reply' | 'servedAt'>[]>();

  /** Whether every call was recorded, that is, the recording limit was not reached. */
  get isComplete(): boolean {
    return this.calls.length < MAX_RECORDED_CALLS && this.requests.length < MAX_RECORDED_CALLS;
  }

  record(line: JournalLine): void {
    if (!this.isComplete) return;
    if (line.type === 'recv') return this.#recordArrival(line.id, line.time);
    const { src, dest, body } = line;
    if (isClient(src)) this.#inFlightRequests.set(line.id, { node: dest, client: src, body });
    else if (isClient(dest)) this.#recordClientReply(src, dest, body, line.time);
    else if (isReply(body)) this.#recordNodeReply(src, dest, body, line.time);
    else this.#recordNodeRequest(src, dest, body, line.time);
    if (!isClient(src) && !isClient(dest) && !isService(src) && !isService(dest)) {
      this.areNodesIsolated = false;
    }
  }

  #recordArrival(id: number, time: Nanoseconds): void {
    const inFlight = this.#inFlightRequests.get(id);
    if (!inFlight) return;
    this.#inFlightRequests.delete(id);
    const { node, client, body } = inFlight;
    // An `init` message means that the node started or restarted, so its earlier requests are no
    // longer pending.
    if (body.type === 'init') {
      this.#pendingClientRequests.set(node, new Map());
      for (const key of this.#pendingNodeRequests.keys())
        if (key.startsWith(`${node} `)) this.#pendingNodeRequests.delete(key);
    }
    const request: ServedRequest = { ...inFlight, arrivedAt: time, repliedAt: Infinity };
    this.requests.push(request);
    this.#pendingClientRequests.get(node)?.set(`${client} ${String(body.msg_id)}`, request);
  }

  #recordClientReply(node: EndpointId, client: EndpointId, reply: Body, time: Nanoseconds): void {
    const key = `${client} ${String(reply.in_reply_to)}`;
    const request = this.#pendingClientRequests.get(node)?.get(key);
    if (!request) return;
    this.#pendingClientRequests.get(node)?.delete(key);
    request.repliedAt = time;
    request.reply = reply;
  }

  #recordNodeRequest(
    node: EndpointId,
    dest: EndpointId,
    request: Body,
    requestedAt: Nanoseconds,
  ): void {
    const clientRequests = [...(this.#pendingClientRequests.get(node)?.values() ?? [])];
    // Older client requests have timed out.
    const cutoff = requestedAt - REPLY_TIMEOUT_MS * NANOSECONDS_PER_MS;
    const pendingRequests = clientRequests.filter(({ arrivedAt }) => arrivedAt >= cutoff);
    const call = { node, service: dest, request, pendingRequests };
    if (!hasMsgId(request)) {
      if (isService(dest)) this.requestsWithoutMsgId.push(call);
      return;
    }
    const pending = getOrAdd(this.#pendingNodeRequests, `${node} ${dest}`, () => []);
    if (pending.push(call) > MAX_PENDING_REQUESTS) pending.shift();
  }

  /**
   * Records a reply. Services process requests sequentially, so the reply belongs to the oldest
   * pending request with a matching `msg_id`.
   */
  #recordNodeReply(src: EndpointId, node: EndpointId, reply: Body, servedAt: Nanoseconds): void {
    const pending = this.#pendingNodeRequests.get(`${node} ${src}`) ?? [];
    const matches = pending.filter(({ request }) => isSameJson(request.msg_id, reply.in_reply_to));
    const [call, duplicate] = matches;
    if (!call) return;
    pending.splice(pending.indexOf(call), 1);
    if (duplicate && JSON.stringify(call.request) !== JSON.stringify(duplicate.request)) {
      this.duplicateMsgIds.push({ node, dest: src, requests: [call.request, duplicate.request] });
    }
    if (isService(src)) this.calls.push({ ...call, reply, servedAt });
  }
}
