import type { NodeDefinition } from '../../node/api/define-node.ts';
import type { Json } from '../../node/wire/json/json-value.ts';
import type { AvailableNode } from '../../replication/gossip/define-replicated.ts';
import type { LogReader } from '../../replication/gossip/log-reader.ts';
import type { combineSets } from '../../replication/gossip/map/combine-sets.ts';
import type { LogExport } from '../../replication/gossip/storage/log-export.ts';
import type { ServiceNode } from '../../replication/raft/define-service.ts';

export interface GossipDefinition extends AvailableNode {
  /** Set if the service has the default name, because its definition gives none. */
  isUnnamed: boolean;
  logExport: LogExport;
  createLogReader(): LogReader;
  /** Only `sharedMap` and `sharedCounters` have it. */
  createMethods?(send: never): object;
  /** Only `sharedMap` has it. */
  combineSets?: typeof combineSets;
}

/** The Raft service that stores actors, extended to run those of one machine. */
export interface ActorsDefinition extends Omit<ServiceNode, 'kind'> {
  kind: 'actors';
  /** The machine's name. */
  actors: string;
  /** Dry-runs the migration of the actors in a backup. */
  planMigration(backup: Json): object;
}

/** A node without a replication engine. Only `maelstate run` serves it. */
export interface BareDefinition extends NodeDefinition {
  kind: 'node' | 'machine';
}

export type ServiceDefinition = GossipDefinition | ServiceNode | ActorsDefinition | BareDefinition;

/** Returns the name of the machine whose actors a service runs, if any. */
export const getMachineName = (definition: ServiceDefinition): string | undefined =>
  definition.kind === 'actors' ? definition.actors : undefined;
