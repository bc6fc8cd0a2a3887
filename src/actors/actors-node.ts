import { Type } from 'typebox';
import type { AnyStateMachine } from 'xstate';
import { listParts } from '../node/statechart/walk.ts';
import { type NodeProgram, toNodeDefinition } from '../node/api/define-node.ts';
import { isStateMachine } from '../node/xstate/internals.ts';
import type { ServiceNode } from '../replication/raft/define-service.ts';
import type { ActorsDefinition } from '../service/common/service-definition.ts';
import type { Json } from '../node/wire/json/json-value.ts';
import { defineProtocol, type MessageSpecs } from '../node/api/protocol.ts';
import {
  type ActorProgram,
  type ActorStorage,
  createActorStorage,
  getStateMetrics,
} from './backend/actor-storage.ts';
import { RaftBackend, STORE_REQUEST_TYPES } from './raft/raft-backend.ts';
import { ActorHistoryStore, hasStoredHistory } from './history/history-store.ts';
import { planMigration } from './migration/plan-migration.ts';
import { listVersionsToRegister } from './migration/versions/marker-version.ts';
import { serializeMachineVersion } from './migration/versions/versions.ts';
import { parseAddresses } from './messaging/addresses.ts';
import { ServiceRegistry } from './messaging/service-registry.ts';
import { PromiseMetrics } from './host/environment/promise-metrics.ts';
import type { ReplicatedActorsState } from './state/stored-state.ts';
import { actorProtocol } from './requests/actor-requests.ts';
import type { MachineModule } from './api/machine-module.ts';
import { listValues } from './queries/count-actors.ts';
import type { ServiceSettings } from './backend/owner-session.ts';
import { actorServiceOptions } from './actor-options.ts';
import { validateMachine } from './validate-machine.ts';
import { registerOwnErrors } from './own-errors.ts';
import { registerExportedErrors } from './values/error-classes.ts';

/** The part of a backup that holds the actors. */
type StoreBackup = { applied: { state: Json; shape?: string[] } };

/** The store's node definition. Back ends and migration dry runs call its service directly. */
interface StoreNode extends ServiceNode {
  service: ActorStorage['store'];
}

export interface ActorsNode extends ActorsDefinition {
  registry: ServiceRegistry;
}

/** A machine, its name in URLs and references, and the named exports of its module. */
type HostedMachine = Pick<ServiceSettings, 'name' | 'machine' | 'module'>;

const HOUR_MS = 3600 * 1000;

const MB = 1_000_000;

/**
 * Creates the definition of a node that persists and runs the actors of an XState machine.
 *
 * @param machine A module's default export. Anything other than a plain XState machine is returned
 *   unchanged.
 * @param storeNode The node definition of the replicated actor store.
 * @param fileName The machine name to use if the machine has no `id`.
 * @param module The module's named exports.
 * @param registry Locates the services that run other machines.
 * @throws Error if the machine, a child machine, or a named export is invalid.
 */
export function actorsNode(
  machine: unknown,
  storeNode: ServiceNode,
  fileName: string,
  module: MachineModule = {},
  registry = new ServiceRegistry(),
): unknown {
  if (!isStateMachine(machine) || toNodeDefinition(machine)?.kind !== 'machine') return machine;
  // A machine that replies to requests is a node that lacks its protocol, which `create` reports.
  if (hasReplyAction(machine)) return machine;
  // XState's default ID is "(machine)".
  const name = machine.id === '(machine)' ? fileName : machine.id;
  validateMachine(machine, module);
  registerOwnErrors();
  registerExportedErrors(module);
  return extendStoreNode(storeNode as StoreNode, { name, machine, module }, registry);
}

/** Returns a copy of the store's node definition that also runs the actors of a machine. */
function extendStoreNode(storeNode: StoreNode, hosted: HostedMachine, registry: ServiceRegistry) {
  const promiseMetrics = new PromiseMetrics();
  const { create, options } = storeNode;
  // Unlike a spread, this preserves getters and non-enumerable properties.
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(storeNode));
  return Object.assign(copy, {
    kind: 'actors',
    actors: hosted.name,
    registry,
    metrics: async (snapshot) => {
      const state = snapshot.context.applied.state as ReplicatedActorsState;
      const actors = listValues(state.actors);
      const stateMetrics = await getStateMetrics(hosted.machine, state, actors, Date.now());
      const common = await storeNode.metrics(snapshot);
      return [...stateMetrics, ...promiseMetrics.metrics, ...common];
    },
    planMigration: (backup) => planFromBackup(hosted, storeNode, backup as unknown as StoreBackup),
    options: Type.Object({ ...options.properties, ...actorServiceOptions }),
    create: ({ retention, keyRetention, history, historySize, remotes: remoteUrls, ...common }) => {
      const storeProgram = create(common);
      const settings = {
        ...hosted,
        registry,
        addresses: parseAddresses(String(remoteUrls)),
        promiseMetrics,
        retentionMs: Number(retention) * HOUR_MS,
        keyRetentionMs: Number(keyRetention) * HOUR_MS,
        history: { events: Number(history), bytes: Number(historySize) * MB },
      };
      const maxStateLength = Number(common['maxState'] ?? Infinity) * MB;
      const actorStorage = createActorStorage(storeNode.service, settings, maxStateLength);
      return createActorProgram(storeProgram, settings, actorStorage);
    },
  } satisfies Partial<ActorsNode>);
}

/** Returns a program that serves actor requests instead of the store's internal requests. */
function createActorProgram(
  storeProgram: NodeProgram,
  { name, machine, module, history }: ServiceSettings,
  actorStorage: ActorStorage,
): ActorProgram {
  const specs: MessageSpecs = { ...storeProgram.protocol.specs, ...actorProtocol.specs };
  for (const type of STORE_REQUEST_TYPES) delete specs[type];
  return {
    ...storeProgram,
    actorStorage,
    // The name keeps a different machine from opening this data directory.
    name: `${name}-actors`,
    protocol: defineProtocol(specs),
    startSidecar: (node) => {
      const historyStore =
        history.events > 0 || hasStoredHistory(node.folder)
          ? new ActorHistoryStore(machine, module.redact, history, node)
          : undefined;
      return new RaftBackend(node, actorStorage, historyStore);
    },
  };
}

/** Reports how the actors in a backup would migrate to this machine version. */
function planFromBackup(hosted: HostedMachine, { service }: StoreNode, { applied }: StoreBackup) {
  const state = service.restore(applied.state, applied) as ReplicatedActorsState;
  // Simulate this node becoming the owner and registering its machine version.
  const ownVersion = serializeMachineVersion(hosted.machine, hosted.module);
  let next = state;
  for (const version of listVersionsToRegister(state.charts, ownVersion)) {
    const command = { type: 'run', token: state.token, ...version };
    next = service.apply(next, command).state as ReplicatedActorsState;
  }
  return planMigration({ ...hosted, charts: next.charts }, next, state.charts?.current);
}

/** Returns whether a machine has an action that `reply` or `replyTo` created. */
function hasReplyAction(machine: AnyStateMachine): boolean {
  return [
    ...Object.values(machine.implementations.actions),
    ...listParts(machine).map(({ implementation }) => implementation),
  ].some((action) => Object(action).chartName === 'reply');
}
