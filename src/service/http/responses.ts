import type { Context } from 'hono';
import { RpcError } from '../../node/api/rpc-error.ts';
import { brandClass } from '../../node/wire/brand-class.ts';
import { errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { createEncodingErrorBody } from '../common/encoding-error.ts';
import type { ClientRequestId } from '../common/local-requests.ts';
import { encodeJsonBody } from './encode-json-body.ts';

/** HTTP status for each Maelstrom error code. Unlisted codes map to 409. */
const statuses = new Map<number, number>([
  [errorCodes.timeout, 504],
  [errorCodes['not-supported'], 404],
  [errorCodes['temporarily-unavailable'], 503],
  [errorCodes['malformed-request'], 400],
  [errorCodes.crash, 500],
]);

/** Overrides of `statuses` for the actor routes. */
const actorStatuses = new Map<number, number>([
  [errorCodes['key-does-not-exist'], 404],
  [errorCodes['key-already-exists'], 422],
  [errorCodes['precondition-failed'], 412],
]);

/** Sends a request to the node if the application's `Authorize` callback allows it. */
export type SendNodeRequest = (
  context: Context,
  body: Body,
  requestId?: ClientRequestId,
) => Promise<Body>;

/**
 * Handles an HTTP request: converts its body with `toBody`, sends the result to the node, and
 * returns the reply as a response. That response may have been sent, so return it unread.
 */
export type RespondToRequest = (
  context: Context,
  toBody: (json: string) => Body,
  includeType?: boolean,
) => Promise<Response>;

/**
 * Rejects an HTTP request with a specific status before it reaches the node.
 *
 * Stored errors are restored by class name, so a common name such as `HttpError` would be ambiguous
 * with the error classes of applications.
 */
export class HttpRouteRejection extends Error {
  readonly status: number;
  /** Additional fields for the response body. */
  readonly parts: object;

  constructor(status: number, text: string, parts: object = {}) {
    super(text);
    this.status = status;
    this.parts = parts;
  }
}
// A loader that converts this package to CommonJS still loads a second copy for `import()`.
brandClass(HttpRouteRejection, 'httpRouteRejection');

/**
 * Converts a node's reply to an HTTP response. If `includeType` is set, a successful response
 * includes the reply's `type`, and errors don't use `actorStatuses`.
 */
export function toHttpResponse(
  { type, in_reply_to: _reply, ...parts }: Body,
  includeType: boolean,
  respond: (status: number, value: object) => Response = json,
): Response {
  if (type !== 'error') {
    try {
      return respond(200, includeType ? { type, ...parts } : parts);
    } catch (error) {
      return respond(500, createEncodingErrorBody(error));
    }
  }
  const code = parts['code'] as number;
  const actorStatus = includeType ? undefined : actorStatuses.get(code);
  return respond(actorStatus ?? statuses.get(code) ?? 409, { type, ...parts });
}

/**
 * Converts an error to an HTTP response. Errors other than `RpcError` and `HttpRouteRejection` are treated
 * as a malformed request (400).
 */
export function errorResponse(error: Error): Response {
  const code = error instanceof RpcError ? error.code : errorCodes['malformed-request'];
  const isValidJson = !(error instanceof SyntaxError);
  const text = isValidJson ? error.message : `The request body is not valid JSON: ${error.message}`;
  const reply = { type: 'error', code, text };
  if (error instanceof HttpRouteRejection) return json(error.status, { ...reply, ...error.parts });
  return toHttpResponse(reply, true);
}

export function json(status: number, value: object, extraHeaders?: object): Response {
  const headers = { 'content-type': 'application/json', ...extraHeaders };
  return new Response(encodeJsonBody(value), { status, headers });
}
