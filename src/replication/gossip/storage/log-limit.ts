import type { NodeInput } from 'maelstate';

/**
 * The fraction of the available memory that the log may use. A cluster needs room for the changes
 * that its nodes accept at the same time.
 */
const LOG_MEMORY_FRACTION = { alone: 2 / 3, inCluster: 1 / 2 };

/** Returns the memory that the log may use. Only a service has a limit. */
export function getLogLimit({ memory, nodeIds, hasOpenMembership }: NodeInput): number {
  // If an open node could fill the limit for one node, a join would put it over the lower limit.
  const isInCluster = nodeIds.length > 1 || hasOpenMembership;
  return LOG_MEMORY_FRACTION[isInCluster ? 'inCluster' : 'alone'] * (memory?.().limit ?? Infinity);
}

/** Up to this fraction of the limit, the other logs of a process fit in the room that it leaves. */
const MAX_IGNORED_SHARE = 0.05;

/** Returns how much of the log's limit the other gossip services of its process take. */
export function getOthersBytes(node: NodeInput): number {
  const share = node.memory?.().othersShare ?? 0;
  return share > MAX_IGNORED_SHARE ? share * getLogLimit(node) : 0;
}
