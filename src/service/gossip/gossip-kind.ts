import { DEFAULT_TOTAL_TIMEOUT_MS } from '../client/call-limits.ts';
import { createTypedClient } from '../client/create-client.ts';
import type { GossipDefinition } from '../common/service-definition.ts';
import { createServiceApp } from '../http/service-app.ts';
import { UNNAMED_ON_NATS } from '../lifecycle/prepare-replica.ts';
import type { ServiceKind } from '../lifecycle/service-kind.ts';
import type { GossipOptions } from '../lifecycle/start-options.ts';
import { createGossipMethods } from './gossip-methods.ts';
import { LocalCalls } from './local-calls.ts';
import { type GossipService, startGossip } from './start-gossip.ts';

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
    if (service.isShuttingDown())
      throw new Error((await service.ended) ?? 'The service was stopped before it had its data');
    const closing = new AbortController();
    // An option is a string if it comes from an environment variable.
    const totalTimeoutMs = Number(options.totalTimeoutMs ?? DEFAULT_TOTAL_TIMEOUT_MS);
    const calls = new LocalCalls(service, progress, totalTimeoutMs);
    const client = { ask: calls.ask, close: options.close };
    return {
      methods: {
        ...createGossipMethods(definition, client, progress, closing.signal),
        ...createTypedClient(definition, client),
      },
      waitForPending: () => calls.waitUntilIdle(),
      endWatchers: () => closing.abort(),
    };
  },
};
