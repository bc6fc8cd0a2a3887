import type { HistoryId, NetworkId, NodeStateId } from '../model/ids.ts';

/**
 * A state of a cluster, as a tuple of integers: the state ID of each node, the network ID, the
 * history ID, and the packed fault counts. Only this file depends on that order. The state ID of
 * node `n` is at index `n`.
 */
export type ClusterState = Int32Array;

const FIELDS_AFTER_NODES = 3;

/** Creates a state with an empty network, an empty history, and no faults. */
export function createClusterState(nodeStates: readonly NodeStateId[]): ClusterState {
  const cluster = new Int32Array(nodeStates.length + FIELDS_AFTER_NODES);
  cluster.set(nodeStates);
  return cluster;
}

export const getNodeCount = (cluster: ClusterState) => cluster.length - FIELDS_AFTER_NODES;

const networkIndex = (cluster: ClusterState) => getNodeCount(cluster);
const historyIndex = (cluster: ClusterState) => getNodeCount(cluster) + 1;
const faultCountsIndex = (cluster: ClusterState) => getNodeCount(cluster) + 2;

/** Returns the state ID of each node, without copying. */
export const getNodeStates = (cluster: ClusterState) => cluster.subarray(0, getNodeCount(cluster));
export const getNetwork = (cluster: ClusterState): NetworkId => cluster[networkIndex(cluster)]!;
export const getHistory = (cluster: ClusterState): HistoryId => cluster[historyIndex(cluster)]!;
export const getFaultCounts = (cluster: ClusterState) => cluster[faultCountsIndex(cluster)]!;

export function setNetwork(cluster: ClusterState, network: NetworkId): void {
  cluster[networkIndex(cluster)] = network;
}

export function setHistory(cluster: ClusterState, history: HistoryId): void {
  cluster[historyIndex(cluster)] = history;
}

export function setFaultCounts(cluster: ClusterState, faultCounts: number): void {
  cluster[faultCountsIndex(cluster)] = faultCounts;
}

/** Returns a copy of a state for a run beyond the bounds, where earlier faults don't matter. */
export function withoutFaultCounts(cluster: ClusterState): ClusterState {
  const copy = cluster.slice();
  setFaultCounts(copy, 0);
  return copy;
}
