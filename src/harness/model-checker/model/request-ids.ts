import type { EndpointId, Message } from '../../../node/wire/message.ts';
import { hasReplyField } from '../../cluster/network/network.ts';
import { parseNodeIndex } from './ids.ts';

/*
 * A real node numbers its requests with a counter, so a node that retries never repeats a state.
 * The model checker instead gives a request the lowest ID that no pending request to the same
 * destination has. When it reuses an ID, the messages in flight that still carry that ID get a
 * stale ID, which no request ever has. This is equivalent as long as no node reads an ID, stores a
 * request, or restarts. Otherwise, the search restarts with real IDs.
 *
 * An ID consists of a prefix for the destination and a number, which is 0 in the stale ID. The
 * prefix makes a stored ID recognizable in a serialized state.
 */

const FIRST_PREFIX = 731_592_600;
const PREFIX_COUNT = 100;
const IDS_PER_PREFIX = 1_000_000;

/** Returns the leading digits of the IDs of all requests to an endpoint. */
export function getIdPrefix(dest: EndpointId): number {
  return FIRST_PREFIX + (/^n\d\d?$/.test(dest) ? parseNodeIndex(dest) : PREFIX_COUNT - 1);
}

export function chooseRequestId(dest: EndpointId, isPending: (id: number) => boolean): number {
  let id = getIdPrefix(dest) * IDS_PER_PREFIX + 1;
  while (isPending(id)) id++;
  return id;
}

/** Returns whether an ID was returned by `chooseRequestId` or is stale. */
export function isRenumbered(id: unknown): id is number {
  const index = Number(id) / IDS_PER_PREFIX - FIRST_PREFIX;
  return index >= 0 && index < PREFIX_COUNT;
}

const ID_PATTERN = new RegExp(`\\b${FIRST_PREFIX / PREFIX_COUNT}(\\d\\d)(?=\\d{6}\\b)`, 'g');

/** Changes the destination of each ID in a string from node `n` to node `to[n]`. */
export function permuteRequestIds(text: string, to: readonly number[]): string {
  return text.replaceAll(ID_PATTERN, (_, node: string) =>
    String(FIRST_PREFIX + (to[Number(node)] ?? Number(node))),
  );
}

export const isStale = (id: number) => id % IDS_PER_PREFIX === 0;

/** Returns the request that a message is or replies to, if it has an ID. */
export function getRequest({ src, dest, body }: Message) {
  const isReply = hasReplyField(body);
  const id = body.in_reply_to ?? body.msg_id;
  return id === undefined ? undefined : { requester: isReply ? dest : src, id, isReply };
}

/** Returns whether `newer` is a request that reuses the ID in `older`. */
export function reusesId(newer: Message, older: Message): boolean {
  const [request, olderRequest] = [getRequest(newer), getRequest(older)];
  return (
    request?.isReply === false &&
    isRenumbered(request.id) &&
    request.id === olderRequest?.id &&
    request.requester === olderRequest.requester
  );
}

/** Returns a copy of a request or reply that has the stale ID. */
export function makeStale(message: Message): Message {
  const { id, isReply } = getRequest(message)!;
  const body = {
    ...message.body,
    [isReply ? 'in_reply_to' : 'msg_id']: id - (id % IDS_PER_PREFIX),
  };
  return { ...message, body };
}
