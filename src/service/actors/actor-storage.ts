import type { NodeProgram } from '../../node/api/define-node.ts';
import type { Metric } from '../../node/api/metric.ts';
import type { ReplicatedService } from '../../replication/raft/service.ts';
import type { ActorBackend, ActorRequestHandler } from './actor-request-handler.ts';
import type { HistoryLimits } from './history/history-shard.ts';
import type { HostedActorsState, PersistedChange } from './host/host-environment.ts';
import type { PersistedActor } from './system/persisted-actor.ts';

/** The parts of a machine that a back end needs if it stores the actors without running the Raft node. */
export interface ActorStorage {
  /** The actor store: pure functions that apply commands to a `HostedActorsState` state. */
  store: ReplicatedService;
  /** Whether the machine has only the default name, which other machines can have too. */
  isUnnamed: boolean;
  /** Size limit of the state, in characters of JSON. */
  maxStateLength: number;
  history: HistoryLimits;
  /** The argument of the store's `run` command, which registers this version of the machine. */
  machineVersion: { chart: string; renamed: string };
  createHandler(backend: ActorBackend): ActorRequestHandler;
  /** Serializes a history entry, with hidden fields redacted. */
  encodeHistoryEntry(actor: PersistedActor, change: PersistedChange): string;
  /** Returns an actor's status and context as the HTTP API shows them. */
  describeActor(actor: PersistedActor): { status: string; context: unknown };
  getStateMetrics(state: HostedActorsState): Promise<Metric[]>;
  getProcessMetrics(): Metric[];
}

/** A node that runs durable actors. */
export interface ActorProgram extends NodeProgram {
  actorStorage: ActorStorage;
}
