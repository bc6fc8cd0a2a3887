import { isRpcError } from '../../node/api/rpc-error.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import type { Body } from '../../node/wire/message.ts';
import { MAX_TIMER_DELAY_MS } from '../../node/wire/timer-limit.ts';
import {
  DEFAULT_TIMEOUT_MS,
  DEFAULT_TOTAL_TIMEOUT_MS,
  MAX_CONCURRENT_REQUESTS,
  waitUntilIdle,
} from '../client/call-limits.ts';
import { createTypedClient } from '../client/create-client.ts';
import { copyAsJson } from '../common/copy-as-json.ts';
import type { GossipDefinition } from '../common/service-definition.ts';
import { sleep } from '../common/sleep.ts';
import { TaskQueue } from '../common/task-queue.ts';
import { createServiceApp } from '../http/service-app.ts';
import { UNNAMED_ON_NATS } from '../lifecycle/prepare-replica.ts';
import type { LocalClientOptions, ServiceKind } from '../lifecycle/service-kind.ts';
import type { GossipOptions } from '../lifecycle/start-options.ts';
import { createGossipMethods } from './gossip-methods.ts';
import { type GossipService, startGossip } from './start-gossip.ts';

/** The delay before a request is repeated that the node or a handler has rejected as unavailable. */
const RETRY_MS = 50;

export const gossipKind: ServiceKind<GossipDefinition, GossipOptions, GossipService> = {
  validate({ definition, options: { nats, nodes, cluster = 'default' }, formatOption }) {
    if (nats === undefined) {
      if (nodes !== 'auto') return undefined;
      return `${formatOption('nodes')} auto requires NATS. Add ${formatOption('nats')} nats://HOST:4222`;
    }
    if (definition.isUnnamed) return UNNAMED_ON_NATS;
    if (!definition.createMethods || cluster !== 'default') return undefined;
    return `A sharedMap or sharedCounters on NATS needs a cluster name, or it could merge its data with another service's. Set ${formatOption('cluster')} to a name that only this service uses.`;
  },
  start: startGossip,
  createApp: createServiceApp,
  async createClient(definition, service, options) {
    // An application that only watches or rarely calls the service wouldn't notice its failure.
    void service.ended.then((failure) => failure !== undefined && options.log(failure, 'error'));
    const progress = await service.waitForData();
    if (service.isShuttingDown()) throw new Error(await service.ended);
    const closing = new AbortController();
    const queue = new TaskQueue(MAX_CONCURRENT_REQUESTS);
    const client = { ask: createAsk(service, queue, options), close: options.close };
    return {
      methods: {
        ...createGossipMethods(definition, client, progress, closing.signal),
        ...createTypedClient(definition, client),
      },
      waitForPending: () => waitUntilIdle(queue),
      endWatchers: () => closing.abort(),
    };
  },
};

/** The node is in this process, so no request gets lost, and none needs a session or a leader. */
function createAsk(
  { nodeAccess: { requests } }: GossipService,
  queue: TaskQueue,
  { timeoutMs = DEFAULT_TIMEOUT_MS, totalTimeoutMs = DEFAULT_TOTAL_TIMEOUT_MS }: LocalClientOptions,
) {
  // An option is a string if it comes from an environment variable.
  const totalMs = Number(totalTimeoutMs);
  const readTimeoutMs = Math.min(Math.max(timeoutMs, totalMs), MAX_TIMER_DELAY_MS);
  return async (request: Body, isRead: boolean, signal?: AbortSignal): Promise<object> => {
    const body = copyAsJson(request); // The caller can change it while it is queued.
    const deadline = performance.now() + totalMs;
    return queue.run(async () => {
      for (;;) {
        try {
          const reply = await requests.ask(body, undefined, isRead ? readTimeoutMs : timeoutMs);
          return copyAsJson(unwrapReply(reply));
        } catch (error) {
          const canRetry = isRpcError(error, 'temporarily-unavailable') && !requests.hasEnded;
          if (!canRetry || performance.now() > deadline) throw error;
        }
        await sleep(RETRY_MS, signal);
        signal?.throwIfAborted();
      }
    });
  };
}
