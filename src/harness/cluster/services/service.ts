import { errorCodes } from '../../../node/wire/error-codes.ts';
import type { Body, EndpointId } from '../../../node/wire/message.ts';
import type { Finding } from '../../checkers/finding.ts';
import type { Random } from '../time/random.ts';

/** One of Maelstrom's services, such as `lin-kv`, which nodes can send requests to. */
export interface MaelstromService {
  /**
   * Handles one request.
   *
   * @returns The reply without `in_reply_to`, or `undefined` if the request type is unsupported. As
   *   in Maelstrom, unsupported requests get no reply.
   */
  serve(src: EndpointId, request: Body): Body | undefined;
  /**
   * Records occurrences of legal behavior that node authors may not expect, such as an ignored
   * option.
   */
  readonly hint?: Finding;
}

/** Creates a service in its initial, empty state. */
export type MaelstromServiceFactory = (random: Random) => MaelstromService;

export const keyNotFoundReply: Body = {
  type: 'error',
  code: errorCodes['key-does-not-exist'],
  text: 'key does not exist',
};
