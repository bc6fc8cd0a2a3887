import {
  type AnyActor,
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  createMachine,
  isMachineSnapshot,
  type StateValue,
} from 'xstate';
import { listStates } from '../../node/statechart/walk.ts';
import {
  attachStoppedActor,
  createStoppedActor,
  getCurrentSnapshot,
  isStopped,
  syncsSnapshot,
} from '../../node/xstate/actor-internals.ts';
import { getParentActor, getStateNodesById, isStateMachine } from '../../node/xstate/internals.ts';
import {
  decodeTaggedJson,
  encodeTaggedJson,
  getTextFormat,
  pack,
  TAGGED_JSON_PREFIX,
  unpack,
} from '../values/serialization.ts';
import { isActor } from '../values/is-actor.ts';
import { ValueError } from '../values/properties.ts';
import { indexConfigPaths, resolveConfigPath } from './config-paths.ts';
import { getStateTags } from './states.ts';
import {
  type StartRecord,
  getChildActors,
  type SystemActor,
  type PersistedActorSnapshot,
  listDescendants,
} from './system-actor.ts';

/*
 * The storage format of actors. Every later release must be able to read it. To change the format,
 * increase `version` in `src/actors/store/actors.ts` so that nodes that can't read the
 * format reject it, and add a sample to `test/actors/stored/`.
 */

/**
 * A stored actor: summary fields for listing and scheduling, and the full serialized state in
 * `text`.
 */
export interface PersistedActor {
  /** Increases with each write. */
  version: number;
  /** XState's status and state value. */
  status: string;
  value: StateValue;
  /** The `version` of the machine that last ran the actor. */
  machineVersion?: string | undefined;
  /**
   * The number of the registered machine version that wrote the actor. Absent before store version
   * 4.
   */
  chart?: number | undefined;
  /** Why the actor can't be migrated or can't fire its expired timers. */
  waits?: string | undefined;
  /**
   * The due time of the next timer, in milliseconds since the Unix epoch. It is `WAKE_ON_TAKEOVER`
   * while a promise, callback, observable, or action is running.
   */
  dueAt?: number | undefined;
  /** The time at which a finished actor will be deleted. */
  goesAt?: number | undefined;
  /** The times of the first and the last write. Absent in actors from store version 1. */
  beganAt?: number | undefined;
  changedAt?: number | undefined;
  /** The earliest start time and the highest start count among the running promises. */
  promises?: StartRecord | undefined;
  /** For a failed actor, the last state before the failure. A retry resumes from it. */
  before?: PersistedActor | undefined;
  /** The version whose format the actor has, if it has no `steps` and another version has run it. */
  formatVersion?: string | undefined;
  /** What `migrate` functions did to the actor, earliest version first. Only in data written before 0.1.0. */
  lineage?: readonly LineageEntry[] | undefined;
  /** The keys of the `MigrationSteps` that a resumable actor's data has, if its module has such a table. */
  steps?: readonly string[] | undefined;
  /** The recent restarts of the actor's work, oldest first. See `CrashLoopGuard`. */
  restarts?: readonly Restart[] | undefined;
  /** Identifies the inline actions and inline actor logic that `text` refers to, if there are any. */
  inline?: InlineCode | undefined;
  /** The serialized `PersistedSystem`. See `getTextFormat`. */
  text: string;
}

/**
 * Digests of code by config path. `shape` ignores generated names, and is empty unless it is unique in
 * its state. For `branch`, see `twins.ts`.
 */
export type InlineCode = readonly (readonly [
  path: string,
  code: string,
  shape: string,
  branch?: string,
])[];

/** The stored due time of an actor that a new owner must wake immediately. */
export const WAKE_ON_TAKEOVER = 0;

/** Returns whether an actor has a side effect that a new owner must restart. */
export const hasRunningWork = (actor: PersistedActor | undefined): boolean =>
  actor?.dueAt === WAKE_ON_TAKEOVER;

/** Returns whether user code can still get an actor's data, which must then be migrated. */
export const isResumable = (actor: PersistedActor): boolean =>
  actor.status === 'active' || hasRunningWork(actor);

/** One machine version in an actor's lineage. */
interface LineageEntry {
  /** The machine's `version`, or an empty string if it has none. */
  version: string;
  /** What this version's function changed. */
  changed?: 'context' | 'state';
  /** Whether the context originates in this version. */
  isNative?: true;
  /** The digest of the context, if this version's function returned an equal copy of it. */
  copied?: string;
}

/**
 * A restart of an actor's work. A numeric `role` is the number of actors that were tried
 * together, or `UNKNOWN_GROUP`.
 */
export type Restart = readonly [host: string, role: 'watched' | 'passed' | number];

/** The full state of an actor and its children, which is serialized in `PersistedActor.text`. */
export interface PersistedSystem {
  /** Absent until the first write. */
  snapshot?: PersistedActorSnapshot;
  /**
   * The number of actors created in this system so far. It is used to generate the IDs of children.
   */
  count: number;
  timers: readonly Timer[];
  tasks: readonly ActionTask[];
  /**
   * Every input since the actor started, for `audit`. Present only if the actor was started with
   * `hasJournal`.
   */
  journal?: SystemInput[] | undefined;
  /**
   * Stopped actors that are still referenced, by `sessionId`. `serializeActorState` fills this map
   * while it encodes the other fields, so the map is encoded last.
   */
  ended?: Map<string, { parent?: string | undefined; snapshot: unknown }>;
}

/** A pending delayed transition, delayed `raise`, or delayed `sendTo`. */
export interface Timer {
  id: string;
  /** The due time, in milliseconds since the Unix epoch. */
  at: number;
  /** The sender's `sessionId`. Absent if the sender is the root actor. */
  source?: string;
  /**
   * The receiver's `sessionId`, or a JSON-encoded reference to a durable actor. Absent if the
   * receiver is the sender.
   */
  target?: string;
  /** Absent if the event is exactly `{ type: id }`. */
  event?: AnyEventObject;
  /**
   * Whether `cancel` cannot find the timer, because it has no ID or shares its ID with another
   * timer.
   */
  isLoose?: boolean;
}

/** A pending custom action and its arguments. It stays persisted until the action completes. */
export interface ActionTask {
  id: string;
  exec(args: object, params: unknown): unknown;
  args: { context: unknown; event: AnyEventObject; self: unknown };
  params: unknown;
}

/**
 * One input to an `ActorSystem`: its start, an event, or a timer tick. The journal stores these.
 */
export interface SystemInput {
  /** The time of the input, in milliseconds since the Unix epoch. */
  at: number;
  event?: AnyEventObject;
  /** The receiver's `sessionId`, if a promise or callback sent the event. */
  to?: string;
  /** Whether the receiver is a machine that must fail with `event.error`. */
  isFailure?: true;
  /** The client's idempotency key. For a start, the new actor's `sessionId`. */
  key?: string | undefined;
  /** The machine's `input`. This property is present only for a start. */
  input?: unknown;
  /** The timers that fired. */
  due?: readonly Timer[];
  /** The suffix of the `sessionId` of each child that this input created. A stored input can have none. */
  suffix?: string | undefined;
}

export type StoredSystem = PersistedSystem & { snapshot: PersistedActorSnapshot };
type Reference = Pick<SystemActor, 'id' | 'sessionId'>;
type PersistedHistoryValue = Record<string, { id: string }[]>;
type MachineSnapshotFields = Parameters<AnyStateMachine['resolveState']>[0];

/**
 * Serializes a value that may refer to actors and to the machine's functions and actor logic.
 *
 * @param name the name of the value in error messages
 * @param allowTaggedJson whether every node can read tagged JSON, which store version 4 introduced
 * @param onLoss called if the text omits or simplifies a part of an error, a task, or the result of
 *   a promise
 * @param trees see `encodeTaggedJson`
 * @throws TypeError if a part of the value cannot be serialized
 */
export function serializeActorState(
  machine: AnyStateMachine,
  value: object,
  name: string,
  allowTaggedJson = false,
  onLoss = () => {},
  trees?: ReadonlySet<unknown>,
): string {
  const { ended, tasks, journal, snapshot } = value as Partial<PersistedSystem>;
  const definedFields = omitUndefined(value, 'ended');
  const json = ended?.size || tasks?.length ? undefined : encodeTaggedJson(definedFields, trees);
  if (json === definedFields) return JSON.stringify(json);
  if (json !== undefined && allowTaggedJson) return `${TAGGED_JSON_PREFIX}${JSON.stringify(json)}`;
  // A promise may return a class instance, such as a `Response`, as long as the machine doesn't put it in its context.
  // The instance still reaches the arguments of tasks, the journal, and the snapshot of the finished promise.
  const bestEffort = new Set<unknown>([tasks, journal]);
  for (const [, child] of listDescendants(snapshot))
    if (child.began && child.status !== 'active') bestEffort.add(child);
  const reducers = {
    Actor: (part: unknown) => {
      if (!isActor<SystemActor>(part)) return false;
      if (part.isPromise) bestEffort.add(getCurrentSnapshot(part));
      return createReference(part, ended);
    },
    Place: (part: any) =>
      typeof (part?.transition ?? part) === 'function' && indexConfigPaths(machine).get(part),
    Snapshot: (part: unknown) =>
      isMachineSnapshot(part) && isStateMachine(part.machine) && getSnapshotFields(machine, part),
  };
  if (ended) Object.assign(definedFields, { ended });
  try {
    const isBestEffort = (part: object) => bestEffort.has(part);
    const marksInstances = Boolean(tasks?.length);
    return pack(definedFields, reducers, { isBestEffort, onLoss, marksInstances });
  } catch (error) {
    const { path, shortPath, message, value: part } = ValueError.at('', error);
    const child = /.*\.children(?:\.|\[")(.+?)(?:"\])?\.src\b/.exec(path)?.[1];
    const text =
      child === undefined
        ? `Cannot persist ${name}${shortPath}: ${message}. Store only plain data.`
        : `Cannot persist child actor "${child}" because its logic is not registered, so it could not be restored after a restart. Register it with ` +
          `setup({ actors: { ${(part as { id?: string })?.id ?? 'name'}: … } }).createMachine(…)`;
    throw new TypeError(text, { cause: error });
  }
}

/**
 * Returns the serializable reference to an actor.
 *
 * @param ended receives the actor's snapshot if it has stopped. Map iteration visits new entries,
 *   so this also works while the map is being encoded.
 */
function createReference(actor: SystemActor, ended: PersistedSystem['ended']): Reference {
  const { id, sessionId } = actor;
  const snapshot = getCurrentSnapshot(actor);
  if (isStopped(actor) && snapshot !== undefined && !ended?.has(sessionId))
    ended?.set(sessionId, { parent: getParentActor(actor)?.sessionId, snapshot });
  return { id, sessionId };
}

/**
 * Returns the serializable fields of a machine snapshot. `of` is its machine, which is stored as a
 * config path.
 */
function getSnapshotFields(machine: AnyStateMachine, snapshot: AnyMachineSnapshot): object {
  const { value, context, status, output, error, machine: of } = snapshot;
  const historyValue = persistHistoryValue(snapshot) ?? {};
  // The snapshot's machine may be a copy of the original, so compare the configs.
  const originalMachine = [...indexConfigPaths(machine).keys()].find(
    (part) => isStateMachine(part) && part.config === of.config,
  );
  return { of: originalMachine, value, context, status, output, error, historyValue };
}

/** Replaces the state nodes in a snapshot's `historyValue` with their IDs. Returns `undefined` if no history is recorded. */
function persistHistoryValue(snapshot: AnyMachineSnapshot): PersistedHistoryValue | undefined {
  return mapEntries(Object.entries(snapshot.historyValue), (states) =>
    states.map(({ id }) => ({ id })),
  );
}

/**
 * Reverses `persistHistoryValue`. States that this version of the machine doesn't define are omitted.
 * XState's own restore loses every state whose ID has a dot that doesn't separate two keys.
 */
export function restoreHistoryValue(machine: AnyStateMachine, historyValue: object = {}) {
  const entries = Object.entries(historyValue as PersistedHistoryValue).map(
    ([historyId, recorded]) => {
      const candidates = listStates(
        getStateNodesById(machine).get(historyId)?.parent ?? machine.root,
      );
      return [
        historyId,
        recorded.flatMap(({ id }) => candidates.find((state) => state.id === id) ?? []),
      ] as const;
    },
  );
  return Object.fromEntries(entries.filter(([, states]) => states.length > 0));
}

/** Returns the snapshot fields for a state that no actor runs in, which a deployment can have removed. */
export function getPastState(machine: AnyStateMachine, value: StateValue) {
  return { value, tags: new Set(getStateTags(machine, value)) };
}

/** Reverses `getSnapshotFields`. A snapshot keeps its data and methods even if its state is gone. */
function restoreMachineSnapshot(machine: AnyStateMachine, fields: MachineSnapshotFields): object {
  const { value, status } = fields;
  const historyValue = restoreHistoryValue(machine, fields.historyValue);
  if (getStateTags(machine, value)) return machine.resolveState({ ...fields, historyValue });
  const initial = machine.resolveState({ ...fields, value: {}, historyValue });
  return { ...initial, ...getPastState(machine, value), status };
}

/** Takes the place of a stored snapshot's machine if a deployment has removed it. */
const REMOVED_MACHINE: AnyStateMachine = /* @__PURE__ */ createMachine({});

/** Returns the entries of `ended` that keep the last state and context of each running descendant. */
export function listStoppedDescendants(
  parent: PersistedActorSnapshot,
): [sessionId: string, { snapshot: unknown }][] {
  return Object.values(parent.children ?? {}).flatMap(({ snapshot }) => {
    const { sessionId, status, value, context } = snapshot;
    if (status !== 'active') return [];
    const fields = { status: 'stopped', value, context } as MachineSnapshotFields;
    const last = value === undefined ? fields : restoreMachineSnapshot(REMOVED_MACHINE, fields);
    return [[sessionId, { snapshot: last }], ...listStoppedDescendants(snapshot)];
  });
}

/**
 * Parses the output of `serializeActorState`.
 *
 * @param actors the running actors by `sessionId`, root first. References to other actors become
 *   stopped placeholders.
 * @param migratePath maps a config path in an earlier machine version to the path in this version.
 *   Any other result takes the place of the function.
 * @param migrateValue maps the state of a stored snapshot, given the stored config path of its machine
 */
export function deserializeActorState(
  machine: AnyStateMachine,
  text: string,
  actors?: ReadonlyMap<string, SystemActor>,
  migratePath = (configPath: string): unknown => configPath,
  migrateValue = (value: StateValue, _configPath: string) => value,
): StoredSystem {
  const format = getTextFormat(text);
  if (format === 'json') return JSON.parse(text);
  if (format === 'tagged') return decodeTaggedJson(JSON.parse(text)) as StoredSystem;
  const references = new Map<string, AnyActor>();
  const storedPaths = new Map<unknown, string>();
  const revivers = {
    Actor: ({ id, sessionId }: Reference) => {
      const actor =
        actors?.get(sessionId) ?? references.get(sessionId) ?? createStoppedActor(id, sessionId);
      references.set(sessionId, actor);
      return actor;
    },
    Place: (configPath: string) => {
      const name = migratePath(configPath);
      if (typeof name !== 'string') return name;
      const part = resolveConfigPath(machine, name);
      if (part) storedPaths.set(part, configPath);
      return part;
    },
    Snapshot: ({ of: stored, ...fields }: { of?: AnyStateMachine } & MachineSnapshotFields) => {
      const of = stored ?? (getStateTags(machine, fields.value) && machine);
      const configPath = storedPaths.get(stored);
      const value = configPath ? migrateValue(fields.value, configPath) : fields.value;
      return restoreMachineSnapshot(isStateMachine(of) ? of : REMOVED_MACHINE, {
        ...fields,
        value,
      });
    },
  };
  const system: StoredSystem = unpack(text, revivers);
  const [root] = actors?.values() ?? [];
  for (const [sessionId, actor] of references) {
    if (actors?.has(sessionId)) continue;
    const { parent = '', snapshot } = system.ended?.get(sessionId) ?? {};
    attachStoppedActor(actor, actors?.get(parent) ?? references.get(parent) ?? root, snapshot);
    if (root) actor.system = root.system;
  }
  return system;
}

/**
 * Like XState's `getPersistedSnapshot`, but includes each `sessionId` so that actor refs can be
 * restored.
 */
export function getPersistedActorSnapshot(actor: SystemActor): PersistedActorSnapshot {
  const { sessionId, logic, began } = actor;
  if (!isStateMachine(logic)) {
    const persisted = logic.getPersistedSnapshot(
      getCurrentSnapshot(actor),
    ) as PersistedActorSnapshot;
    return omitUndefined({ ...persisted, sessionId, began });
  }
  const snapshot = getCurrentSnapshot(actor);
  const { status, value, context, output, error } = snapshot;
  const historyValue = persistHistoryValue(snapshot);
  const children = mapEntries(getChildActors(actor), (child, id) => {
    if (!child) {
      const states = [...getStateNodesById(logic as AnyStateMachine).values()];
      const { src = id } =
        states.flatMap(({ invoke }) => invoke).find((invocation) => invocation.id === id) ?? {};
      throw new Error(`Actor "${src}" has no implementation. Add it to setup({ actors }).`);
    }
    const { src, systemId } = child;
    const syncSnapshot = syncsSnapshot(child);
    const childSnapshot = {
      ...getPersistedActorSnapshot(child),
      ...(child.id !== id && { id: child.id }),
    };
    // XState lists the latest child that `spawnChild` started without an ID under "undefined".
    const isUnnamed = snapshot.children.undefined === child;
    const listedAs = snapshot.children[id] === child ? undefined : isUnnamed ? 'undefined' : null;
    return { src, ...omitUndefined({ systemId, syncSnapshot, listedAs }), snapshot: childSnapshot };
  });
  const fields = omitUndefined({ output, error, historyValue, children });
  return { sessionId, status, value, context, ...fields };
}

/**
 * Builds an object by mapping the values of the entries. Returns `undefined` if there are no
 * entries.
 */
function mapEntries<T, R>(fields: Iterable<[string, T]>, transform: (part: T, name: string) => R) {
  let result: Record<string, R> | undefined;
  for (const [name, part] of fields) (result ??= {})[name] = transform(part, name);
  return result;
}

/** Returns a copy of an object without its `undefined` properties and the property `except`. */
function omitUndefined<T extends object>(fields: T, except?: string): T {
  const result = {} as T;
  for (const name in fields) {
    if (fields[name] !== undefined && name !== except) result[name] = fields[name];
  }
  return result;
}
