import type { NodeProgram } from '../../node/api/define-node.ts';
import type { ReplicatedService } from '../../replication/raft/service.ts';
import { type ActorBackend, ActorRequestHandler } from './actor-request-handler.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import { type ActorGroup, countActors, getActorCountMetrics } from '../queries/count-actors.ts';
import type { Charts } from '../store/charts.ts';
import { type PersistedActor, deserializeActorState } from '../state/persisted-actor.ts';
import { hash } from 'node:crypto';
import { findMachineMistakes } from '../../node/statechart/machine-warnings.ts';
import { getStepTable, listSteps } from '../migration/steps/step-table.ts';
import { serializeMachineVersion } from '../migration/versions/versions.ts';
import { getDefinitionDigest } from '../migration/outline/definition-digest.ts';
import { getDeliveryMetrics } from '../queries/traffic.ts';
import { PromiseMetrics } from '../host/environment/promise-metrics.ts';
import { createHistoryEncoder } from '../history/history-entry.ts';
import { needsEagerMigration } from '../migration/migrate.ts';
import { toDisplayJson } from '../values/display.ts';
import type { ServiceSettings } from './owner-session.ts';
import type { AnyStateMachine } from 'xstate';

/** The parts of a machine that a back end needs if it stores the actors without running the Raft node. */
export type ActorStorage = ReturnType<typeof createActorStorage>;

export function createActorStorage(
  store: ReplicatedService,
  settings: ServiceSettings & { promiseMetrics: PromiseMetrics; keyRetentionMs: number },
  maxStateLength: number,
) {
  const { name, machine, module, addresses, history, promiseMetrics } = settings;
  const machineVersion = serializeMachineVersion(machine, module);
  const table = getStepTable(module);
  // The key is stored, so changing it for a module without steps would migrate every actor again.
  const migrateKey = table ? [Object.keys(table), listSteps(module)] : !module.migrate;
  return {
    /** The actor store: pure functions that apply commands to a `HostedActorsState` state. */
    store,
    /** Whether the machine has only the default name, which other machines can have too. */
    isUnnamed: name === 'machine' && machine.id !== name,
    /** The machines in the `remotes` option. */
    remotes: [...addresses.keys()],
    /** Size limit of the state, in characters of JSON. It can be `Infinity`. */
    maxStateLength,
    /** How long an idempotency key that a caller chose must last. */
    keyRetentionMs: settings.keyRetentionMs,
    history,
    /** The argument of the store's `run` command, which registers this version of the machine. */
    machineVersion,
    /** Differs between two versions of the machine if `needsMigration` can differ. */
    migrationKey: hash(
      'sha256',
      JSON.stringify([machineVersion, machine.version, migrateKey]),
      'base64url',
    ),
    /** Returns what distinguishes this definition of the machine from others. `version` can be empty. */
    identifyDefinition: () => ({
      digest: getDefinitionDigest(machine),
      version: String(machine.version ?? ''),
    }),
    /** Returns whether an actor must be migrated now instead of on its next event. */
    needsMigration: (actor: PersistedActor, charts: Charts | undefined) =>
      needsEagerMigration(actor, { name, machine, module, charts }),
    createHandler: (backend: ActorBackend) => {
      if (!backend.shard?.index)
        for (const warning of findMachineMistakes(machine).warnings)
          backend.log(warning, 'warning');
      return new ActorRequestHandler(settings, backend);
    },
    /** Serializes a history entry, with hidden fields redacted. */
    encodeHistoryEntry: createHistoryEncoder(machine, module.redact),
    /** Returns an actor's context as the HTTP API shows it. */
    describeContext: ({ text }: PersistedActor) =>
      toDisplayJson(deserializeActorState(machine, text).snapshot.context),
    /** Without `actors`, the metrics that count actors are omitted. */
    getStateMetrics: getStateMetrics.bind(undefined, machine),
    getProcessMetrics: () => promiseMetrics.metrics,
  };
}

export async function getStateMetrics(
  machine: AnyStateMachine,
  state: HostedActorsState,
  actors: Iterable<ActorGroup> | undefined,
  now: number,
) {
  const counts = actors ? getActorCountMetrics(await countActors(machine, actors, now)) : [];
  return [...counts, ...getDeliveryMetrics(state)];
}

/** A node that runs durable actors. */
export interface ActorProgram extends NodeProgram {
  actorStorage: ActorStorage;
}
