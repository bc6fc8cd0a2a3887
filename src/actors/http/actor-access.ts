import { setTimeout as delay } from 'node:timers/promises';
import { RpcError } from '../../node/api/rpc-error.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { createBodyValidator } from '../../node/api/shape.ts';
import { Json } from '../../node/wire/json/json-value.ts';
import type { Body } from '../../node/wire/message.ts';
import { LONG_POLL_MS } from '../api/follow-actor.ts';
import { createReplyAddress } from '../requests/reply-address.ts';
import {
  getRequestActorIds,
  isActorRequestType,
  isUserRequest,
  removeUndeclaredFields,
} from '../requests/request-audiences.ts';
import { decodePayload, type PayloadFields } from '../values/serialization.ts';
import { checkPackedValues } from '../requests/validate-request.ts';
import type { ClientRequestId, LocalRequests } from '../../service/common/local-requests.ts';
import type { AccessCheck, AuthorizeRequest } from '../../service/http/authorize.ts';

/**
 * Passes an HTTP caller's request to an actor service, and returns the response. Every route uses
 * this function.
 *
 * @param check Present if the application passed an `Authorize` callback.
 */
export async function sendActorRequest(
  requests: LocalRequests,
  received: Body,
  requestId: ClientRequestId | undefined,
  check: AccessCheck | undefined,
): Promise<Body> {
  const body = removeUndeclaredFields(received);
  if (check) {
    const ids = getRequestActorIds(body);
    // A client polls without IDs while all its actors are denied, and polls again after each response.
    if (ids?.length === 0) return delay(LONG_POLL_MS, { type: 'latest_ok', changes: [], gone: [] });
    const request = toAuthorizeRequest(body);
    if (!isUserRequest(body)) await check([undefined], request);
    if (ids) await check(ids, request);
    if (ids && (await selectsOrphans(requests, body)))
      await check([undefined], request, { isOptional: true }).catch(
        () => (body['omitsOrphans'] = true),
      );
  }
  // The replication engine deduplicates its own requests by their source. Actors use idempotency keys.
  if (!requestId || !isActorRequestType(body.type)) return requests.ask(body, requestId);
  return requests.ask(body, { ...requestId, client: createReplyAddress(requestId.client) });
}

/** Returns whether a request with an `id` covers the events of a deleted actor, which need service-wide access. */
async function selectsOrphans(requests: LocalRequests, { type, id }: Body): Promise<boolean> {
  if (type !== 'undelivered' && type !== 'resend' && type !== 'drop') return false;
  const query = { type: 'undelivered', id, omitsOrphans: true, limit: 1 };
  return 'hasOrphans' in unwrapReply(await requests.ask(query));
}

const validateJson = createBodyValidator('payload', { payload: Json }, {});

/**
 * Describes a request for the callback, with the event or input that the machine would receive.
 *
 * @throws RpcError if the payload is invalid, so that the callback can rely on its shape and size.
 */
function toAuthorizeRequest(body: Body): AuthorizeRequest {
  const { type } = body;
  if (type !== 'send' && type !== 'receive' && type !== 'start') {
    const { event: _event, input: _input, ...fields } = body;
    return fields;
  }
  const { packed, event, input, ...fields } = body;
  const name = type === 'start' ? 'input' : 'event';
  const checked = validateJson({ type: 'payload', payload: event ?? input ?? null });
  if (typeof checked === 'string') throw createMalformedError(checked.replace('/payload', name));
  if (packed !== undefined && typeof packed !== 'string')
    throw createMalformedError('packed must be a string');
  checkPackedValues(body);
  const payload = decodePayload(body as PayloadFields);
  if (type === 'start') return { ...fields, input: payload };
  if (typeof (payload as { type?: unknown } | undefined)?.type !== 'string')
    throw createMalformedError('it has no event. Send a JSON body such as {"type":"NAME"}');
  return { ...fields, event: payload as NonNullable<AuthorizeRequest['event']> };
}

const createMalformedError = (problem: string) =>
  new RpcError('malformed-request', `Invalid request: ${problem}.`);
