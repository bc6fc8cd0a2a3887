import { Type } from 'typebox';
import type { AnyStateMachine } from 'xstate';
import { findMachineMistakes } from '../node/statechart/machine-warnings.ts';
import { listMachines, listParts, listStates } from '../node/statechart/walk.ts';
import {
  type NodeDefinition,
  type NodeProgram,
  toNodeDefinition,
} from '../node/api/define-node.ts';
import type { Json } from '../node/wire/json/json-value.ts';
import { defineProtocol, type MessageSpecs } from '../node/api/protocol.ts';
import { rejectRemovedNames } from '../node/wire/removed-names.ts';
import { InvalidExportError } from '../node/wire/usage-error.ts';
import {
  type ActorProgram,
  type ActorStorage,
  createActorStorage,
  getStateMetrics,
} from './backend/actor-storage.ts';
import { RaftBackend, STORE_REQUEST_TYPES } from './raft/raft-backend.ts';
import { ActorHistoryStore, hasStoredHistory } from './history/history-store.ts';
import { validateSteps } from './migration/steps/step-table.ts';
import { getMachineOutline } from './migration/outline/machine-outline.ts';
import { planMigration } from './migration/plan-migration.ts';
import { listInlineSites, listSites } from './migration/snapshot/inline-code.ts';
import { validateTwins } from './migration/snapshot/twins.ts';
import { listVersionsToRegister } from './migration/versions/marker-version.ts';
import { validateRenamed } from './migration/versions/renames.ts';
import { serializeMachineVersion } from './migration/versions/versions.ts';
import { parseAddresses } from './messaging/addresses.ts';
import { ServiceRegistry } from './messaging/service-registry.ts';
import { MAX_TIMER_DELAY_MS } from '../node/wire/timer-limit.ts';
import { PromiseMetrics } from './host/environment/promise-metrics.ts';
import type { ReplicatedActorsState } from './state/stored-state.ts';
import { actorProtocol } from './requests/actor-requests.ts';
import { findExportProblem, type MachineModule } from './api/machine-module.ts';
import { listValues } from './queries/count-actors.ts';
import { checkXState } from './system/check-xstate.ts';
import type { ServiceSettings } from './backend/owner-session.ts';
import { registerOwnErrors } from './own-errors.ts';
import { registerExportedErrors } from './values/error-classes.ts';

/** The part of the store node's context, or of a backup, that holds the actors. */
type WithState<State> = { applied: { state: State; shape?: string[] } };
type StoreBackup = WithState<Json>;

/** The store's node definition. Back ends and migration dry runs call its service directly. */
interface StoreNode extends NodeDefinition {
  service: ActorStorage['store'];
}

/** A machine, its name in URLs and references, and the named exports of its module. */
type HostedMachine = Pick<ServiceSettings, 'name' | 'machine' | 'module'>;

const HOUR_MS = 3600 * 1000;

const MB = 1_000_000;

/** Options that an actor service accepts in addition to those of every replicated service. */
const actorServiceOptions = {
  retention: Type.Number({
    title: 'hours',
    minimum: 0,
    default: 24,
    description: 'retention period for finished actors',
  }),
  keyRetention: Type.Number({
    title: 'hours',
    minimum: 0,
    maximum: 1_000_000,
    default: 24,
    description: 'retention period for the idempotency keys that callers choose',
  }),
  history: Type.Integer({
    title: 'events',
    minimum: 0,
    default: 100,
    description:
      'number of recent events to retain in the history of each actor; 0 disables the history',
  }),
  historySize: Type.Number({
    title: 'MB',
    exclusiveMinimum: 0,
    maximum: 500,
    default: 64,
    description: 'maximum total size of the history of all actors',
  }),
  remotes: Type.String({
    title: 'machine=URL,…',
    default: '',
    description:
      'URLs of actor services in other processes that these actors send events to, such as warehouse=http://127.0.0.1:4281',
  }),
};

/**
 * Creates the definition of a node that persists and runs the actors of an XState machine.
 *
 * @param exported A module's default export. Anything other than an XState machine is returned
 *   unchanged.
 * @param storeNode The node definition of the replicated actor store.
 * @param fileName The machine name to use if the machine has no `id`.
 * @param module The module's named exports.
 * @param registry Locates the services that run other machines.
 * @throws Error if the machine, a child machine, or a named export is invalid.
 */
export function actorsNode(
  exported: unknown,
  storeNode: NodeDefinition,
  fileName: string,
  module: MachineModule = {},
  registry = new ServiceRegistry(),
): unknown {
  const machine = toNodeDefinition(exported)?.plainMachine;
  // A machine that replies to requests is a node that lacks its protocol, which `create` reports.
  if (!machine || hasReplyAction(machine)) return exported;
  checkXState(machine);
  // XState's default ID is "(machine)".
  const name = machine.id === '(machine)' ? fileName : machine.id;
  // XState ignores these mistakes, and reports an invalid `initial` only when an actor enters its state.
  const { errors } = findMachineMistakes(machine);
  if (errors.length > 0) throw new InvalidExportError(errors.join('\n'));
  for (const { root } of listMachines(machine))
    for (const state of listStates(root)) void state.initial;
  rejectRemovedNames('machine module', module);
  const problem = findExportProblem(module) ?? findLimitProblem(machine, module);
  if (problem) throw new InvalidExportError(problem);
  validateSteps(machine, module);
  validateTwins(machine, listInlineSites(machine));
  registerOwnErrors();
  registerExportedErrors(module);
  if (module.renamed !== undefined)
    validateRenamed(getMachineOutline(machine), module.renamed, listSites(machine));
  return extendStoreNode(storeNode as StoreNode, { name, machine, module }, registry);
}

/** Returns a copy of the store's node definition that also runs the actors of a machine. */
function extendStoreNode(storeNode: StoreNode, hosted: HostedMachine, registry: ServiceRegistry) {
  const promiseMetrics = new PromiseMetrics();
  const { create, options } = storeNode;
  // Unlike a spread, this preserves getters and non-enumerable properties.
  const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(storeNode));
  return Object.assign(copy, {
    actors: hosted.name,
    metrics: async (snapshot: { context: WithState<ReplicatedActorsState> }) => {
      const { state } = snapshot.context.applied;
      const actors = listValues(state.actors);
      const stateMetrics = await getStateMetrics(hosted.machine, state, actors, Date.now());
      const common = (await storeNode.metrics?.(snapshot as never)) ?? [];
      return [...stateMetrics, ...promiseMetrics.metrics, ...common];
    },
    foresee: (backup) => planFromBackup(hosted, storeNode, backup as unknown as StoreBackup),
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
  } satisfies Partial<NodeDefinition>);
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

/** Describes the first unknown actor, unknown option, or invalid value in the `limits` export. */
function findLimitProblem(
  machine: AnyStateMachine,
  { limits = {} }: MachineModule,
): string | undefined {
  const names = listMachines(machine).flatMap(({ implementations }) =>
    Object.keys(implementations.actors),
  );
  for (const [name, limit] of Object.entries(limits)) {
    const { concurrency = 1, timeoutMs = 1, ...unknownOptions } = limit;
    const [unknownOption] = Object.keys(unknownOptions);
    if (!names.includes(name))
      return `Unknown actor "${name}" in the limits export. Actors in setup({ actors }): ${names.join(', ') || 'none'}.`;
    if (unknownOption !== undefined)
      return `Unknown option "${unknownOption}" in limits.${name}. Valid options: concurrency, timeoutMs.`;
    if (!Number.isInteger(concurrency) || concurrency < 1)
      return `Invalid limits.${name}.concurrency: ${concurrency}. Use a positive integer.`;
    if (!(timeoutMs > 0 && timeoutMs <= MAX_TIMER_DELAY_MS))
      return `Invalid limits.${name}.timeoutMs: ${timeoutMs}. Use a positive number of milliseconds, at most ${MAX_TIMER_DELAY_MS}.`;
  }
  return undefined;
}
