import {
  hasStream,
  listSubclusters,
  mayBeInGroup,
} from '../../../service/gossip/stream/jetstream.ts';
import { NoJetStreamError } from '../../../service/gossip/stream/jetstream-api.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { createUnavailableError } from './unavailable.ts';

/**
 * Returns the clusters whose streams a name stands for: the cluster itself, or else the services of its group.
 *
 * @throws UsageError if JetStream is down.
 */
export async function findStoredClusters(wire: NatsTransport): Promise<string[]> {
  const { cluster } = wire;
  try {
    if (await hasStream(wire, cluster)) return [cluster];
    // If the group exists, none is left out, because a single service can have moved into it.
    const names = await listSubclusters(wire);
    for (const name of names) if (await mayBeInGroup(wire, name)) return names;
    return [];
  } catch (error) {
    if (error instanceof NoJetStreamError) return [];
    throw createUnavailableError(
      `Cannot find the data of cluster "${cluster}", because JetStream is unavailable: ${(error as Error).message}`,
    );
  }
}
