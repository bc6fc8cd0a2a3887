import type { HttpServerOptions } from '../../transport/http/listen.ts';
import type { EndpointId } from '../../node/wire/message.ts';

/** A fixed list of node IDs, or open membership. */
export type Membership = EndpointId[] | 'auto';

/** Options that identify a service node and specify how it connects to clients and peers. */
export interface ServiceStartOptions<
  Nodes extends Membership = Membership,
> extends HttpServerOptions {
  /** This node's ID. Defaults to `n0`. With `nodes: 'auto'`, it only names the data subdirectory. */
  id?: EndpointId;
  /**
   * IDs of a Raft cluster's initial members, or of all members of a gossip cluster. With `'auto'`, the
   * processes of a gossip service generate their IDs, and find each other on NATS.
   */
  nodes?: Nodes;
  /** URL of the NATS server through which the nodes communicate, such as `nats://HOST:4222`. */
  nats?: string;
  /** Name of the cluster on NATS. Defaults to `default`, but a group of services needs one. */
  cluster?: string;
  /**
   * Keeps the data only in memory, so that it ends with the last process. It excludes a data directory
   * and PostgreSQL, and turns JetStream off.
   */
  inMemory?: boolean;
  /** Path of a backup from which to restore a new cluster. */
  restore?: string;
}

/** The options of a gossip service. */
export interface GossipOptions {
  /** Whether a gossip service on NATS keeps its data in JetStream. Defaults to `true`. */
  jetstream?: boolean;
  /**
   * For a gossip service, the target maximum time for a change to reach every node, in
   * milliseconds. Defaults to 600. Up to that value, nodes send changes within a few milliseconds.
   */
  staleness?: number;
}

/** The options of a Raft service, and of durable actors. */
export interface RaftOptions {
  /** Number of Raft log entries to retain for lagging followers. */
  keptEntries?: number;
  /**
   * Maximum size of the state, in MB. Writes that would grow the state further are rejected.
   * Defaults to 400, and to no limit with PostgreSQL.
   */
  maxState?: number;
  /** The election timeout, in milliseconds. */
  electionTimeout?: number;
  /** How long a request waits for a leader to be elected, in milliseconds. */
  leaderWaitTimeout?: number;
}
