import type {
  AnyStateMachine,
  ContextFrom,
  EventFrom,
  InputFrom,
  StateValue,
  StateValueFrom,
} from 'xstate';

/**
 * The type of one step in `MigrationSteps`. It returns the changes to apply, or `undefined` for no
 * changes.
 *
 * @example
 * export const addNotes: Migrate<typeof order> = ({ context }) => ({ context: { notes: [], ...context } });
 */
export type Migrate<M extends AnyStateMachine = AnyStateMachine> = (actor: {
  value: StateValue;
  /** The context as persisted by the previous version. */
  context: any;
  /** The machine `version` whose format the context has. */
  version: string | undefined;
  /** Copies of the running children at every depth, parents first. The property isn't enumerable. */
  children?: RunningChild[];
  /** Copies of the arguments with which unfinished actions restart. The property isn't enumerable. */
  actions?: UnfinishedAction[];
  /** Copies of the delayed events that have a payload. The property isn't enumerable. */
  events?: DelayedEvent[];
}) => MigrationResult<M> | undefined;

/**
 * The type of a `migrate` export that has one step for each machine `version` that changed the format
 * of the data. Each actor gets each step once, in order, and a module that is missing one of an
 * actor's steps doesn't run it. To roll a step back, replace it with `{ down }`.
 *
 * @example
 * export const migrate: MigrationSteps = { 2: ({ context }) => ({ context: { notes: [], ...context } }) };
 */
export type MigrationSteps = Record<string, Migrate | { down: Migrate }>;

// A user's declaration file can inline a type alias, but it would have to import an interface.
/** An invoked or spawned actor, as a migration step sees it. */
type RunningChild = {
  sessionId: string;
  /** The `sessionId` of the parent, unless the parent is the root. */
  parent?: string | undefined;
  id: string;
  /** The name in `setup({ actors })`, if the child was started by name. */
  src?: string | undefined;
  /** The stored input with which a promise, callback, or observable restarts. */
  input?: any;
  /** The context of a child machine. */
  context?: any;
};

/** An interrupted or failed action, as a migration step sees it. */
type UnfinishedAction = {
  id: string;
  /** The `sessionId` of the machine that runs the action, unless that is the root. */
  parent?: string | undefined;
  /** The name in `setup({ actions })`, if the action has one. */
  type?: string | undefined;
  context: any;
  event: any;
  params: any;
};

/** A delayed `raise` or `sendTo`. `parent` is the `sessionId` of the sender, unless that is the root. */
type DelayedEvent = { id: string; parent?: string | undefined; event: any };

/** The changes that a migration step applies to an actor. */
interface MigrationResult<M extends AnyStateMachine> {
  /**
   * A state to enter. Its entry actions run, and its timers and invoked actors start from the
   * beginning.
   */
  value?: StateValueFrom<M>;
  /**
   * The new name of the current state. No state is entered, and running timers and invoked actors
   * are preserved.
   */
  renamed?: StateValueFrom<M>;
  /**
   * The new context. If it changes or removes a property, also return `children`, `actions`, and
   * `events`, which can be empty. Otherwise, an actor with such work waits.
   */
  context?: ContextFrom<M>;
  /** Items of the step's `children` with a new `input` or `context`. Omitted children are unchanged. */
  children?: Pick<RunningChild, 'sessionId' | 'input' | 'context'>[] | undefined;
  /** Items of the step's `actions` with a new `context`, `event`, or `params`. Omitted actions are unchanged. */
  actions?: UnfinishedAction[] | undefined;
  /** Items of the step's `events` with a new `event` of the same type. Omitted events are unchanged. */
  events?: DelayedEvent[] | undefined;
}

/**
 * The type of a machine module's `samples` export: the events and inputs that the test harness
 * sends.
 *
 * @example
 * export const samples: Samples<typeof order> = { events: [{ type: 'add', item: 'tea' }] };
 */
export interface Samples<M extends AnyStateMachine = AnyStateMachine> {
  events?: EventFrom<M>[];
  inputs?: InputFrom<M>[];
}

/** Limits for one named promise actor, shared by all actors of the machine. */
export interface Limit {
  /**
   * Maximum number of concurrent invocations. Additional invocations are queued by due time,
   * earliest first.
   */
  concurrency?: number;
  /** Timeout in milliseconds. When it expires, the invocation fails and its `signal` is aborted. */
  timeoutMs?: number;
}

/**
 * The type of a machine module's `renamed` export. It maps paths in the previous machine version to
 * paths in this version. Map a path to `null` if you removed it on purpose. To rename the type of
 * pending events, write `'events.credit': 'events.deposit'`.
 *
 * @example
 * export const renamed: Renamed = { 'active.packing': 'active.picking', 'open.after.reminder': null };
 */
export type Renamed = Record<string, string | null>;

/** The optional named exports of a machine module. */
export interface MachineModule {
  renamed?: Renamed;
  migrate?: MigrationSteps | undefined;
  /** How actors are created: only by `PUT` or `client.start()`, or also by their first event. Events create actors by default, unless the machine reads its input. */
  createOn?: 'PUT' | 'event';
  samples?: Samples;
  /**
   * Concurrency limits and timeouts, keyed by the name of a promise actor in `setup({ actors })` of
   * this machine or a child machine. Example: `{ charge: { concurrency: 20, timeoutMs: 30_000 } }`.
   */
  limits?: Record<string, Limit>;
  /** Names of the properties to redact from events and contexts in the history, such as `['card']`. */
  redact?: string[];
}

/** Describes the first export whose type the service can't use. */
export function findExportProblem(module: MachineModule): string | undefined {
  const { limits = {}, renamed = {}, migrate, createOn, redact } = module;
  const isRecord = (part: unknown) => typeof part === 'object' && part && !(part instanceof Map);
  if (!isRecord(limits) || !Object.values(limits).every(isRecord))
    return 'Invalid limits export. Use an object, such as { charge: { concurrency: 20 } }.';
  if (!isRecord(renamed) || Array.isArray(renamed))
    return "Invalid renamed export. Use an object that maps old names to new names, such as { packing: 'picking' }.";
  const names: unknown = redact ?? [];
  if (!Array.isArray(names) || names.some((name) => typeof name !== 'string'))
    return "Invalid redact export. Use an array of property names, such as ['card'].";
  if (typeof migrate === 'function')
    return "Invalid migrate export. With a single function, a rollback can mix data formats. Export synchronous steps, such as { 2: convert }, where 2 is the machine's version.";
  if (!['PUT', 'event'].includes(createOn ?? 'event'))
    return `Invalid createOn export "${String(createOn)}". Use 'PUT' or 'event'.`;
  return undefined;
}
