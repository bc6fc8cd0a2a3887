import type { EndpointId, NodeInput } from 'maelstate';
import { isSameList, sortNodeIds } from '../protocol/node-order.ts';
import { STARTUP_GRACE_MS } from '../protocol/timing.ts';
import { type Peer, planRoutes, type Routes } from './plan-routes.ts';

/** A node's routes, and the facts that its machine derives from them. */
export interface RoutingState extends Routes {
  /** The node with the lowest ID, which is the hub of all other nodes unless there is a fault. */
  primaryHub: EndpointId;
  /**
   * The peers that get new entries without waiting for a round: the primary hub, followed by
   * the current hub if it differs. Empty on the primary hub.
   */
  hubs: readonly EndpointId[];
  /** Whether the primary hub has just started, and is letting its followers connect first. */
  isAwaitingFollowers: boolean;
  /** The time before which no peer counts as lost, because it may still be starting. */
  graceEndsAt: number;
  /** Whether `unreached` has changed since the last round. */
  owesReport: boolean;
  /** When a service's node last repeated its `suspect` messages. */
  suspectedAt?: number;
}

type Router = RoutingState & Pick<NodeInput, 'nodeId' | 'nodeIds'>;

export function createRoutingState({ nodeId, nodeIds, now }: NodeInput): RoutingState {
  const primaryHub = selectPrimaryHub(nodeId, nodeIds);
  return {
    peers: [],
    hub: undefined,
    unreached: [],
    primaryHub,
    hubs: [],
    isAwaitingFollowers: primaryHub === nodeId,
    graceEndsAt: now() + STARTUP_GRACE_MS,
    owesReport: false,
  };
}

export const selectPrimaryHub = (nodeId: EndpointId, nodeIds: readonly EndpointId[]): EndpointId =>
  sortNodeIds(nodeIds)[0] ?? nodeId;

export const isPrimaryHub = ({ nodeId, primaryHub }: Router): boolean => nodeId === primaryHub;

export const findPeer = ({ peers }: Routes, id: EndpointId): Peer | undefined =>
  peers.find((peer) => peer.id === id);

/** Returns the fields that change when the node applies the routing rule to its current peers. */
export function replan(node: Router) {
  const { nodeId, nodeIds, primaryHub, isAwaitingFollowers } = node;
  const routes = planRoutes(nodeId, isAwaitingFollowers ? [] : nodeIds, node.peers);
  return {
    hubs: isPrimaryHub(node) ? [] : [...new Set([primaryHub, routes.hub ?? primaryHub])],
    owesReport: node.owesReport || !isSameList(routes.unreached, node.unreached),
    ...routes,
  };
}
