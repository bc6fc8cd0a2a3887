import {
  type AnyActorRef,
  type AnyEventObject,
  type AnyMachineSnapshot,
  type AnyStateMachine,
  type AnyStateNode,
  assign,
  enqueueActions,
} from 'xstate';
import { isRunning } from './actor-internals.ts';

// Types and helpers for the XState internals that the fast interpreter depends on.

/** XState's `ActorScope`. */
export interface InterpreterScope {
  self: AnyActorRef & { _actorScope: InterpreterScope };
  system: {
    _sendInspectionEvent(event: object): void;
    /** Not part of XState: `LoopCheckedActor` sets this callback to count the fast interpreter's microsteps. */
    onMicrostep?(
      transitions: readonly Transition[],
      actor: unknown,
      context: unknown,
      event: unknown,
    ): void;
  };
  defer(effect: () => void): void;
  emit(event: AnyEventObject): void;
  /**
   * Calls a user-defined action. XState warns if the action calls an action creator such as
   * `assign`, which has no effect there.
   */
  actionExecutor(action: {
    /** The action's name. The fast interpreter sets it only if there is no implementation. */
    type?: string | undefined;
    info: ActionArgs;
    params: unknown;
    exec: ActionFunction | undefined;
  }): void;
}

export type Snapshot = AnyMachineSnapshot;

/** A state node's transition definition. Transitions are compared by identity. */
export interface Transition {
  source: AnyStateNode;
  target: readonly AnyStateNode[] | undefined;
  reenter: boolean;
  /** Empty for an eventless transition. */
  eventType: string;
  /** Set for an `after` transition. */
  delay?: number | string;
  guard?: Guard | undefined;
  actions: readonly Action[];
}

interface ParameterizedObject {
  type: string;
  params?: unknown;
}

/** A guard in a machine config: an inline function or a reference to a named implementation. */
export type Guard = string | ParameterizedObject | GuardFunction;
type GuardFunction = ((args: object, params: unknown) => boolean) & {
  /** Only set on guards created by `and`, `or`, `not`, and `stateIn`. */
  check?: (snapshot: Snapshot, args: object, guard: GuardFunction) => boolean;
};

/** An action in a machine config: an inline function or a reference to a named implementation. */
export type Action = string | ParameterizedObject | ActionFunction;
export type ActionFunction = ((args: ActionArgs, params: unknown) => void) & Partial<BuiltinAction>;

export interface ActionArgs {
  context: unknown;
  event: AnyEventObject;
  self: AnyActorRef;
  system: unknown;
}

/** The internal interface of XState's built-in actions, such as `assign`, `emit`, and `sendTo`. */
export interface BuiltinAction {
  type: string;
  /** Returns the next snapshot, the parameters for `execute`, and any additional actions to run. */
  resolve(
    scope: InterpreterScope,
    snapshot: Snapshot,
    args: ActionArgs,
    params: unknown,
    definition: unknown,
    extra: ResolveExtra,
  ): [snapshot: Snapshot, resolved: unknown, actions: readonly Action[] | undefined];
  /**
   * Finishes resolving the parameters for `execute`, after all entry actions of a state are
   * resolved.
   */
  retryResolve?(scope: InterpreterScope, snapshot: Snapshot, resolved: unknown): void;
  execute?(scope: InterpreterScope, resolved: unknown): void;
}

/**
 * The last argument of `resolve`: the internal event queue, and the IDs of the actors that the
 * state being entered will invoke.
 */
export interface ResolveExtra {
  internalQueue: AnyEventObject[];
  deferredActorIds: readonly string[] | undefined;
}

export const getRetryResolve = (action: Omit<BuiltinAction, 'type'>) => action.retryResolve;

/** Casts a built-in action such as `assign(…)` to its internal type, without a runtime check. */
export const asBuiltinAction = (action: unknown) => action as ActionFunction & BuiltinAction;

/**
 * The `type` values of `assign` and `enqueueActions`, which the fast interpreter implements itself.
 * Comparing by `type` also matches actions created by another copy of XState.
 */
export const ASSIGN = asBuiltinAction(assign({})).type;
export const ENQUEUE_ACTIONS = asBuiltinAction(enqueueActions(() => {})).type;

/** Marks the scope of an actor that `checkEnqueueCalls` covers. A built node has its own copy of this module. */
export const IS_CHECKED = Symbol.for('maelstate.checksEnqueue');

export function throwLateEnqueue(): never {
  throw new TypeError(
    'enqueue was called after its enqueueActions callback returned, so the action cannot run. Invoke a promise instead, and use the action in onDone.',
  );
}

/** A state node's transitions by event descriptor, and its eventless transitions. */
export interface StateNodeTransitions {
  transitions: ReadonlyMap<string, readonly Transition[]>;
  always?: readonly Transition[];
}

/**
 * Copies a snapshot with an object literal, because spreading an object that is itself a copy is
 * slow in V8.
 */
export function copySnapshot(snapshot: Snapshot, nodes: AnyStateNode[]): Snapshot {
  return {
    status: snapshot.status,
    output: snapshot.output,
    error: snapshot.error,
    machine: snapshot.machine,
    context: snapshot.context,
    _nodes: nodes,
    value: snapshot.value,
    tags: snapshot.tags,
    children: snapshot.children,
    historyValue: snapshot.historyValue,
    matches: snapshot.matches,
    hasTag: snapshot.hasTag,
    can: snapshot.can,
    getMeta: snapshot.getMeta,
    toJSON: snapshot.toJSON,
  } as Snapshot;
}

/** Returns the active state nodes. The list is shared by snapshots with the same state value. */
export const getNodes = (snapshot: Snapshot): AnyStateNode[] => snapshot._nodes;

export function setNodes(snapshot: Snapshot, nodes: AnyStateNode[]): void {
  snapshot._nodes = nodes;
}

/** Returns an actor's scope, or an empty object if this XState version stores it elsewhere. */
export const getInterpreterScope = (actor: object) =>
  ((actor as Partial<InterpreterScope['self']>)._actorScope ?? {}) as InterpreterScope;

/** Returns whether a scope belongs to a running actor. The scope of `transition()` is inert. */
export const isScopeRunning = (scope: InterpreterScope): boolean =>
  scope.self._actorScope === scope && isRunning(scope.self);

/** Returns a machine's named actions, guards, and actors. */
export function getImplementations({ implementations }: AnyStateMachine): {
  actions: Record<string, ActionFunction | undefined>;
  guards: Record<string, Guard | undefined>;
  actors: Record<string, unknown>;
} {
  // May be missing in other XState versions; see `isXStateCompatible`.
  return (implementations ?? {}) as ReturnType<typeof getImplementations>;
}

/**
 * Returns the state value and tags for a list of active state nodes. Resolves an empty `assign` so
 * that XState computes them.
 */
export function resolveValueAndTags(
  sample: Snapshot,
  nodes: AnyStateNode[],
): Pick<Snapshot, 'value' | 'tags'> {
  const before = { ...sample, _nodes: nodes, context: {} } as Snapshot;
  const args = { event: { type: '' } } as ActionArgs;
  const emptyAssign = asBuiltinAction(assign({}));
  const [after] = emptyAssign.resolve(
    {} as InterpreterScope,
    before,
    args,
    undefined,
    emptyAssign,
    {} as ResolveExtra,
  );
  return after;
}

const INSPECTED_SIGNAL = new Error('The actor system is being inspected');

/** An inspection event that throws when it is copied. */
const probe = Object.defineProperty({}, 'type', {
  enumerable: true,
  get() {
    throw INSPECTED_SIGNAL;
  },
});

/**
 * Returns whether an actor system has inspectors. XState copies an inspection event only if there
 * is an inspector, so sending an event that throws when copied detects one.
 */
export function isInspected({ system }: InterpreterScope): boolean {
  try {
    system._sendInspectionEvent(probe);
    return false;
  } catch (error) {
    if (error === INSPECTED_SIGNAL) return true;
    throw error;
  }
}
