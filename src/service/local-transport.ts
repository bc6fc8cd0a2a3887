import { randomUUID } from 'node:crypto';
import { unwrapReply } from '../node/api/rpc/unwrap-reply.ts';
import { RpcError } from '../node/api/rpc-error.ts';
import type { RunningService } from './lifecycle/run-lifecycle.ts';
import { copyAsJson } from './common/copy-as-json.ts';
import { type ClientTransport, getEngineVersion } from './client/transports/client-transport.ts';

/** Creates a transport for a node in this process. */
export function createLocalTransport({ nodeAccess, ended }: RunningService): ClientTransport {
  const { requests, report } = nodeAccess;
  const client = randomUUID();
  let hasEnded = false;
  let keepsOrder = true;
  void ended.then(() => {
    hasEnded = true;
    requests.end();
  });
  return {
    get hasEnded() {
      return hasEnded;
    },
    get keepsOrder() {
      return keepsOrder;
    },
    engine: async () => (hasEnded ? 0 : getEngineVersion(report())),
    call: async (body, number, timeoutMs) => {
      if (hasEnded)
        throw new RpcError('temporarily-unavailable', 'The in-process service has stopped');
      // `ServiceClient` has already copied the request.
      const reply = await requests.ask(body, { client, number }, timeoutMs);
      if (reply.type === 'error' && reply['mayReorder']) keepsOrder = false;
      return copyAsJson(unwrapReply(reply));
    },
    close: async () => {},
  };
}
