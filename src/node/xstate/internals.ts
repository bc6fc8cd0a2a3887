import type {
  AnyActor,
  AnyActorLogic,
  AnyActorRef,
  AnyActorScope,
  AnyMachineSnapshot,
  AnyStateMachine,
  AnyStateNode,
  AnyTransitionDefinition,
  InspectionEvent,
} from 'xstate';

/*
 * This directory is the only place that may use XState's private members, which `npm run lint`
 * enforces. To test another XState release, run `npm run test:xstate -- 5`.
 */

/** Returns whether actor logic is a state machine, from any copy of XState. Data never is. */
export function isStateMachine(logic: unknown): logic is AnyStateMachine {
  const machine = logic as { __xstatenode?: boolean; transition?: unknown } | undefined;
  return machine?.__xstatenode === true && typeof machine.transition === 'function';
}

/** Returns all state nodes of a machine by ID, including the root. */
export function getStateNodesById(machine: AnyStateMachine): ReadonlyMap<string, AnyStateNode> {
  return (machine as { idMap?: ReadonlyMap<string, AnyStateNode> }).idMap ?? new Map();
}

/**
 * Returns a snapshot's active state nodes, including the root. Returns an empty list if the actor
 * isn't a machine.
 */
export function getActiveStateNodes(snapshot: unknown): readonly AnyStateNode[] {
  return (snapshot as Partial<AnyMachineSnapshot> | undefined)?._nodes ?? [];
}

/** Returns the transitions of a microstep inspection event, or an empty list for other events. */
export function getMicrostepTransitions(
  event: InspectionEvent,
): readonly AnyTransitionDefinition[] {
  return event.type === '@xstate.microstep' ? (event._transitions ?? []) : [];
}

/** For generated code, which can't import `getParentActor`. */
export const PARENT_PROPERTY = '_parent' satisfies keyof AnyActorRef;

/** Returns an actor's parent, or `undefined` for a root actor. */
export function getParentActor(actor: AnyActorRef): AnyActorRef | undefined {
  return actor._parent;
}

/**
 * A built-in action such as `assign(…)`. XState stores the action creator's arguments as properties
 * of the function.
 */
export interface BuiltinActionFields {
  name: string;
  type: string;
  assignment?: unknown;
  collect?: unknown;
  /** The payload function of maelstate's `reply` and `replyTo`. */
  payload?: unknown;
  event?: unknown;
  to?: unknown;
  sendId?: unknown;
  delay?: unknown;
  src?: unknown;
  actorRef?: unknown;
}

/** A guard function. Guards created by `and`, `or`, and `not` store their operands in `guards`. */
export interface CompositeGuardFields {
  name: string;
  guards?: readonly unknown[];
}

/** Makes a plain object usable as a `sendTo` target. Events sent to it are discarded. */
export function createNoopActorRef(data: object): AnyActorRef {
  return Object.defineProperty(data, '_send', { value: () => {} }) as AnyActorRef;
}

/** The event type that navigates to a state with a `route`. Available since XState 5.28. */
export const ROUTE_EVENT_TYPE = 'xstate.route';

const promiseLogicCache = new WeakMap<AnyActorLogic, boolean>();

/** Returns whether logic is an unchanged result of `fromCallback`, whose `config` is the callback. */
export const isCallbackLogic = ({ start, transition }: AnyActorLogic): boolean =>
  String(start).includes('sendBack:') && String(transition).includes('.receivers');

/**
 * Returns whether logic was created by `fromPromise`. XState doesn't tag such logic, so this tests
 * how it responds to a resolve event.
 */
export function isPromiseLogic(logic: AnyActorLogic): boolean {
  const cached = promiseLogicCache.get(logic);
  if (cached !== undefined) return cached;
  let result = false;
  try {
    const event = { type: 'xstate.promise.resolve' };
    result =
      logic.transition({ status: 'active' }, event, { self: {} } as AnyActorScope).status ===
      'done';
  } catch {} // other kinds of logic can throw on these stub arguments
  promiseLogicCache.set(logic, result);
  return result;
}

/** The private methods with which a system tracks its running actors. */
interface SystemInternals {
  _register?(sessionId: string, actor: AnyActorRef): string;
  _unregister?(actor: AnyActorRef): void;
}

/**
 * Observes every actor in a system, including the root. Calls `onStart` before an actor runs and
 * `onEnd` when it stops.
 *
 * @param root A root actor that hasn't been started yet.
 */
export function watchActors(
  root: AnyActor,
  onStart: (actor: AnyActorRef) => void,
  onEnd: (actor: AnyActorRef) => void,
): void {
  const system = root.system as SystemInternals;
  const { _register: register, _unregister: unregister } = system;
  if (!register || !unregister) {
    watchByInspection(root, onStart, onEnd);
    return;
  }
  system._register = (sessionId, actor) => {
    onStart(actor);
    return register(sessionId, actor);
  };
  system._unregister = (actor) => {
    onEnd(actor);
    unregister(actor);
  };
}

/**
 * A fallback that uses the public inspection API, for XState versions without `_register`. It uses
 * 2.5 times as much CPU, because XState creates inspection events and `maelstate/fast` is disabled
 * during inspection.
 */
function watchByInspection(
  root: AnyActor,
  onStart: (actor: AnyActorRef) => void,
  onEnd: (actor: AnyActorRef) => void,
): void {
  const watch = (actor: AnyActorRef) => {
    onStart(actor);
    const end = () => onEnd(actor);
    actor.subscribe({ complete: end, error: end });
  };
  /**
   * Watches an actor and its descendants. Children of the initial state exist before inspection
   * starts.
   */
  const watchAll = (actor: AnyActorRef) => {
    watch(actor);
    const { children = {} }: { children?: Record<string, AnyActorRef> } = actor.getSnapshot();
    for (const child of Object.values(children)) watchAll(child);
  };
  watchAll(root);
  root.system.inspect((event) => {
    if (event.type === '@xstate.actor') watch(event.actorRef as AnyActorRef);
  });
}

/** Creates the parts of an actor that Stately's inspector reads. */
export function createInspectedActorRef(
  sessionId: string,
  parentSessionId: string | undefined,
  config: unknown,
): AnyActorRef {
  const parent = parentSessionId !== undefined && { _parent: { sessionId: parentSessionId } };
  return { sessionId, ...parent, logic: { config } } as unknown as AnyActorRef;
}
