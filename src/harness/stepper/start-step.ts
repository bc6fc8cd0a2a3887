import type { EndpointId } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import { buildTopology, type Topology, topologyNames } from '../cluster/network/topologies.ts';

const MAX_NODES = 25;

/** Returns the IDs of the nodes that a `start` step asks for. */
export function createNodeIds(count: number): EndpointId[] {
  if (!Number.isInteger(count) || count < 1 || count > MAX_NODES)
    throw new UsageError(
      `Invalid node count ${count}. Use 1 to ${MAX_NODES} nodes. Example: start 5`,
    );
  return Array.from({ length: count }, (_, index) => `n${index}`);
}

/** Returns the topology that a `start` step names. */
export function createTopology(name: string, ids: EndpointId[]): Topology {
  const knownName = topologyNames.find((candidate) => candidate === name);
  if (knownName) return buildTopology(knownName, ids);
  throw new UsageError(
    `Unknown topology "${name}". Valid topologies: ${topologyNames.join(', ')}.`,
  );
}
