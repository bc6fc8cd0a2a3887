import type { NodeProgram } from '../../../node/api/define-node.ts';
import type { Metric } from '../../../node/api/metric.ts';
import type { ReplicatedService } from '../../../replication/raft/service.ts';
import type { ActorBackend, ActorRequestHandler } from './actor-request-handler.ts';
import type { HistoryLimits } from '../history/history-shard.ts';
import type { HostedActorsState, PersistedChange } from '../state/stored-state.ts';
import type { ActorGroup } from '../queries/count-actors.ts';
import type { Charts } from '../store/charts.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';

/** The parts of a machine that a back end needs if it stores the actors without running the Raft node. */
export interface ActorStorage {
  /** The actor store: pure functions that apply commands to a `HostedActorsState` state. */
  store: ReplicatedService;
  /** Whether the machine has only the default name, which other machines can have too. */
  isUnnamed: boolean;
  /** The machines in the `remotes` option. */
  remotes: string[];
  /** Size limit of the state, in characters of JSON. It can be `Infinity`. */
  maxStateLength: number;
  /** How long an idempotency key that a caller chose must last. */
  keyRetentionMs: number;
  history: HistoryLimits;
  /** The argument of the store's `run` command, which registers this version of the machine. */
  machineVersion: { chart: string; renamed: string };
  /** Differs between two versions of the machine if `needsMigration` can differ. */
  migrationKey: string;
  /** Returns what distinguishes this definition of the machine from others. `version` can be empty. */
  identifyDefinition(): { digest: string; version: string };
  /** Returns whether an actor must be migrated now instead of on its next event. */
  needsMigration(actor: PersistedActor, charts: Charts | undefined): boolean;
  createHandler(backend: ActorBackend): ActorRequestHandler;
  /** Serializes a history entry, with hidden fields redacted. */
  encodeHistoryEntry(actor: PersistedActor, change: PersistedChange): string;
  /** Returns an actor's context as the HTTP API shows it. */
  describeContext(actor: PersistedActor): unknown;
  /** Without `actors`, the metrics that count actors are omitted. */
  getStateMetrics(
    state: HostedActorsState,
    actors: Iterable<ActorGroup> | undefined,
    now: number,
  ): Promise<Metric[]>;
  getProcessMetrics(): Metric[];
}

/** A node that runs durable actors. */
export interface ActorProgram extends NodeProgram {
  actorStorage: ActorStorage;
}
