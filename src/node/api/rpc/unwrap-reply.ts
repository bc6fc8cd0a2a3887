import type { Body } from '../../wire/message.ts';
import { withDetails } from '../../wire/error-details.ts';
import { RpcError } from '../rpc-error.ts';

/**
 * Returns a reply's payload: the body without `type`, `msg_id`, and `in_reply_to`.
 *
 * @throws RpcError if the reply is an error.
 */
export function unwrapReply({ type, in_reply_to: _reply, msg_id: _id, ...payload }: Body): object {
  if (type !== 'error') return payload;
  const { code, text, details } = payload;
  throw withDetails(new RpcError(Number(code), String(text)), details);
}
