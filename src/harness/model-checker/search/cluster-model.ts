import type { EventId, HistoryId } from '../model/ids.ts';
import type { NodeTransition } from '../model/node-transition.ts';
import type { TransitionFunction } from '../model/transition-function.ts';
import type { NetworkModel } from './network-model.ts';

/** Models the clients: the requests that they can send and the history that they record. */
export interface ClientModel {
  /** Returns the events for the requests that clients can send to a node next. */
  getEnabledRequests(history: HistoryId, node: number): readonly EventId[];
  /**
   * Returns whether a request starts a new operation while a client waits for a reply that must not
   * depend on it. Such a request may never be sent, so it counts as a fault.
   */
  overtakesWaitingClient?(history: HistoryId, request: EventId): boolean;
  /** Returns the history after a node's transition. */
  getNextHistory(history: HistoryId, event: EventId, transition: NodeTransition): HistoryId;
  /** Returns the contents of a history, with nodes identified by their ID strings. */
  describe?(history: HistoryId): unknown;
}

/** The models that define a cluster's transitions: nodes, network, and clients. */
export interface ClusterModel {
  transitions: TransitionFunction;
  networks: NetworkModel;
  clients: ClientModel;
  /** Whether the workload sends a setup request after `init`, such as `topology`. */
  hasSetupRequest?: boolean;
}
