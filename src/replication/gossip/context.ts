import type { DiskRequest, EndpointId, LogEvent, NodeInput, SendEvent } from 'maelstate';
import { pickFirstNumber } from '../process-number.ts';
import type { Origin, ReplicatedLog } from './crdts/replicated-log.ts';
import type { LinkInput } from './link/link-state.ts';
import type { LinkEvent } from './link/link.ts';
import { type LogStorage, restoreLogStorage } from './log-storage.ts';

/** The context of a gossip node's machine. */
export interface GossipContext<L extends ReplicatedLog = ReplicatedLog>
  extends NodeInput, LogStorage<L> {
  /** The origin of the entries that this process creates. */
  origin: Origin;
  /** The staleness budget: the target maximum time for a change to reach every node. */
  budgetMs: number;
  /**
   * The primary hub, followed by a fallback hub while the primary is unreachable. Empty on the
   * primary hub.
   */
  hubs: readonly EndpointId[];
  /** The nodes that use this node as their hub. */
  followers: readonly EndpointId[];
  /** The log at the time of the last broadcast to followers. */
  sentLog: L;
  /** The request types whose handlers returned a promise. Each gets one warning. */
  asyncTypes?: readonly string[];
}

/**
 * Sorts node IDs by length and then alphabetically, so n2 precedes n10. The first node is the hub.
 */
export function sortNodeIds(nodeIds: readonly EndpointId[]): EndpointId[] {
  return nodeIds.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

/** Creates the initial context, restoring the log from disk if the node has one. */
export function createGossipContext<L extends ReplicatedLog>(
  input: NodeInput,
  emptyLog: L,
  budgetMs: number,
): GossipContext<L> {
  const { kept, ...rest } = input;
  const stored = restoreLogStorage(emptyLog, kept);
  const [hub] = sortNodeIds(input.nodeIds);
  const hubs = hub === undefined || hub === input.nodeId ? [] : [hub];
  // An incarnation can repeat, but it lets the later process win a tie between register writes.
  const origin = `${input.nodeId}:${input.incarnation}:${pickFirstNumber(input)}`;
  return { ...rest, ...stored, origin, budgetMs, hubs, followers: [], sentLog: stored.log };
}

export const getLinkId = (peer: EndpointId) => `link.${peer}`;

/** The subset of XState's `enqueue` that the node's actions use. */
export interface Enqueue {
  assign(change: Partial<GossipContext> | (() => Partial<GossipContext>)): void;
  emit(event: SendEvent | DiskRequest | LogEvent): void;
  sendTo(id: string, event: LinkEvent): void;
  spawnChild(logic: 'link', options: { id: string; input: LinkInput }): void;
  stopChild(id: string): void;
}
