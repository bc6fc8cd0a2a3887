import { randomUUID } from 'node:crypto';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import type { RunningService } from '../lifecycle/run-lifecycle.ts';
import { copyAsJson } from '../common/copy-as-json.ts';
import { type ClientTransport, getEngineVersion } from '../client/transports/client-transport.ts';
import type { Body } from '../../node/wire/message.ts';
import { ServiceClient } from '../client/service-client.ts';
import { warnIfTimersAreStopped } from '../common/fake-timers.ts';
import type { LocalClient, LocalClientOptions } from '../lifecycle/service-kind.ts';

/** Creates a client that retries its calls until the cluster has a leader, or the actors an owner. */
export function createLocalClient(
  service: RunningService,
  options: LocalClientOptions,
  createMethods: (ask: ServiceClient['ask']) => Pick<LocalClient, 'methods'> & Partial<LocalClient>,
): LocalClient {
  const closing = new AbortController();
  // Even a single Raft node elects itself from a timer.
  void warnIfTimersAreStopped(options.log, closing.signal);
  const client = new ServiceClient(createLocalTransport(service), options);
  const { methods, endWatchers } = createMethods(client.ask.bind(client));
  return {
    methods,
    waitForPending: () => client.waitForPending(),
    endWatchers() {
      closing.abort();
      return endWatchers?.();
    },
  };
}

/** Creates a transport for a node in this process. */
export function createLocalTransport({ nodeAccess }: RunningService): ClientTransport {
  const { requests, report } = nodeAccess;
  const id = randomUUID();
  const transport = {
    get hasEnded() {
      return requests.hasEnded;
    },
    keepsOrder: true,
    engine: async (): Promise<number> => (requests.hasEnded ? 0 : getEngineVersion(report())),
    async call(body: Body, number: number, timeoutMs: number, _?: unknown, idSuffix = '') {
      // `ServiceClient` has already copied the request.
      const reply = await requests.ask(body, { client: id + idSuffix, number }, timeoutMs);
      if (reply.type === 'error' && reply['mayReorder']) transport.keepsOrder = false;
      return copyAsJson(unwrapReply(reply));
    },
    close: async () => {},
  };
  return transport;
}
