import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import { quote } from '../../../node/wire/quote.ts';
import { isClient, isReply, type NetworkMessage } from '../../cluster/network/network.ts';
import { getRequestKey, type MisdirectedReply } from './node-traffic.ts';
import type { PendingRequestTracker } from './pending-request-tracker.ts';

/** Returns the client request that a reply matches, if it went to a node that didn't ask for it. */
export function findMisdirectedRequest(
  { trafficByNode }: PendingRequestTracker,
  { src, dest, body }: NetworkMessage,
): NetworkMessage | undefined {
  if (!isReply(body) || isClient(dest)) return undefined;
  // Clients never send replies. If `src` is a client, the node reused the request's envelope
  // without swapping `src` and `dest`.
  const node = isClient(src) ? dest : src;
  const recipient = trafficByNode.get(dest);
  const key = jsonKey(body.in_reply_to);
  const { inbox, receivedRpcs } = trafficByNode.get(node) ?? {};
  const wasAsked =
    recipient?.pendingRpcs.has(key) ||
    recipient?.abandonedIds.has(key) ||
    receivedRpcs?.has(getRequestKey(dest, body.in_reply_to));
  if (node === src && wasAsked) return undefined;
  return inbox?.find(
    (candidate) =>
      isClient(candidate.src) &&
      candidate.body.msg_id === body.in_reply_to &&
      body.type === `${candidate.body.type}_ok`,
  );
}

/** Describes a reply that went to an endpoint other than the waiting client. */
export function describeWrongRecipient(
  node: EndpointId,
  { dest, body }: NetworkMessage,
  client: EndpointId,
): string {
  return `${node} sent the reply ${quote(body)} to ${dest}, but ${client} is waiting for it. Set the reply's dest to the request's src`;
}

/** Describes the reply that a node sent instead of the one that a client's request needed. */
export function describeMisdirectedReply(
  node: EndpointId,
  { src: client, body: request }: NetworkMessage,
  { kind, message: reply, request: otherRequest, isRecipientWaiting }: MisdirectedReply,
): string {
  const { dest, body } = reply;
  if (kind === 'not asked') {
    if (body.in_reply_to === request.msg_id && !isRecipientWaiting)
      return describeWrongRecipient(node, reply, client);
    const sent = `${node} sent the reply ${quote(body)} to ${dest}`;
    return dest === client
      ? `${sent}, but the request of ${client} had msg_id ${quote(request.msg_id)}. Set in_reply_to to the request's msg_id`
      : `${sent}, which sent no request with that msg_id, and did not reply in time to ${quote(request)} from ${client}. Set dest to the request's src, and in_reply_to to its msg_id`;
  }
  const sent =
    kind === 'second'
      ? `replied twice to request ${String(body.in_reply_to)} from ${dest}`
      : `replied to ${quote(otherRequest)} from ${dest} with ${quote(body.type)}`;
  return `${node} ${sent}, and did not reply in time to ${quote(request)} from ${client}. Check whether it stores the request in a variable that the next request overwrites`;
}
