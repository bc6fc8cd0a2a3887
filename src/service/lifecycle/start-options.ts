import type { HttpServerOptions } from '../../transport/http/listen.ts';
import type { EndpointId } from '../../node/wire/message.ts';
import type { PostgresPool } from '../../actors/postgres/connection/pool.ts';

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
  /** Name of the cluster on NATS. Defaults to `default`. */
  cluster?: string;
  /** Whether a gossip service keeps its data in JetStream, if NATS has it. Defaults to `true`. */
  jetstream?: boolean;
  /** Path of a backup from which to restore a new cluster. */
  restore?: string;
  /** Stores actors in PostgreSQL: a URL such as `postgres://USER:PASSWORD@HOST/DATABASE`, or a `Pool` from `pg`. */
  postgres?: string | PostgresPool | undefined;
  /** The PostgreSQL schema that holds the tables. Defaults to `maelstate`. */
  postgresSchema?: string | undefined;
  /** With PostgreSQL, divides the actors into this many shards, up to 16, so that several processes run them. */
  shards?: number | undefined;
  /** With PostgreSQL, how long after the owner crashes a standby takes over, in milliseconds. Defaults to 3,000. */
  leaseTimeout?: number | undefined;
  /**
   * With a PostgreSQL URL, how long the owner keeps its lease while its event loop is blocked, in
   * milliseconds. Defaults to 30,000.
   */
  stallTimeout?: number | undefined;
  /** With PostgreSQL, the memory for actors that no request is using, in MB. Defaults to 32. */
  cacheSize?: number | undefined;
}

/** A service's relations to the other services of its application. */
export interface Relations {
  /** The services whose backups must be consistent with this service's backup. */
  related?: string[] | undefined;
}

/** Start options with defaults applied. */
export type ResolvedStartOptions = ServiceStartOptions &
  Relations &
  Required<Pick<ServiceStartOptions, 'id' | 'nodes' | 'cluster'>>;
