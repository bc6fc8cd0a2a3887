import { randomUUID } from 'node:crypto';
import { unwrapReply } from '../node/api/rpc/unwrap-reply.ts';
import { RpcError } from '../node/api/rpc-error.ts';
import type { RunningService } from './lifecycle/run-lifecycle.ts';
import { copyAsJson } from './common/copy-as-json.ts';
import { type ClientTransport, getEngineVersion } from './client/transports/client-transport.ts';
import type { Body } from '../node/wire/message.ts';

/** Creates a transport for a node in this process. */
export function createLocalTransport({ nodeAccess, ended }: RunningService): ClientTransport {
  const { requests, report } = nodeAccess;
  const id = randomUUID();
  const transport = {
    hasEnded: false,
    keepsOrder: true,
    engine: async (): Promise<number> => (transport.hasEnded ? 0 : getEngineVersion(report())),
    async call(body: Body, number: number, timeoutMs: number, _?: unknown, idSuffix = '') {
      if (transport.hasEnded)
        throw new RpcError('temporarily-unavailable', 'The in-process service has stopped');
      // `ServiceClient` has already copied the request.
      const reply = await requests.ask(body, { client: id + idSuffix, number }, timeoutMs);
      if (reply.type === 'error' && reply['mayReorder']) transport.keepsOrder = false;
      return copyAsJson(unwrapReply(reply));
    },
    close: async () => {},
  };
  void ended.then(() => {
    transport.hasEnded = true;
    requests.end();
  });
  return transport;
}
