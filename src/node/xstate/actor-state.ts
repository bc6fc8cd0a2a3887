import type {
  AnyActor,
  AnyActorLogic,
  AnyActorRef,
  AnyEventObject,
  AnyMachineSnapshot,
} from 'xstate';
import { toInternals } from './actor-internals.ts';
import { isStateMachine } from './internals.ts';

/* Reads the state that XState holds for an actor, including the parts outside its snapshot. */

/** Returns whether an object is an actor, from any copy of XState. */
export function isActor(value: object): value is AnyActorRef {
  return '_actorScope' in value && 'sessionId' in value;
}

/** Returns whether an object is a machine or other actor logic. */
export function isActorLogic(value: object): value is AnyActorLogic {
  return 'getInitialSnapshot' in value && 'transition' in value;
}

/**
 * Returns whether an actor changes only when it receives an event, as machines and `fromTransition`
 * actors do. Promise, callback, and observable actors start background work.
 */
export function isEventDriven(actor: AnyActorRef): boolean {
  const { logic } = actor as AnyActor;
  return isStateMachine(logic) || logic.start === undefined;
}

/** The properties of a machine's snapshot that follow from its machine and its state value. */
const DERIVED_PROPERTIES = new Set(
  'machine _nodes tags matches hasTag can getMeta toJSON'.split(' '),
);

/**
 * Returns the state in a machine's snapshot, or `undefined` for any other object. Properties that a
 * later XState release adds are included.
 */
export function readMachineSnapshot(value: object): Record<string, unknown> | undefined {
  if (!('_nodes' in value && 'machine' in value)) return undefined;
  const { historyValue, children } = value as AnyMachineSnapshot;
  const history = Object.entries(historyValue as Record<string, { id: string }[]>);
  const state: Record<string, unknown> = {};
  for (const key of Object.keys(value))
    if (!DERIVED_PROPERTIES.has(key)) state[key] = Reflect.get(value, key);
  state['historyValue'] = history.map(([id, nodes]) => [id, nodes.map((node) => node.id)]);
  // A generated ID is omitted, because its counter only grows.
  state['children'] = Object.entries<AnyActorRef | undefined>(children).map(([id, child]) =>
    id === child?.sessionId ? child : [id, child],
  );
  return state;
}

/** The private fields of an actor that `readActor` needs. */
interface ActorFields {
  options: { id?: string; systemId?: string; syncSnapshot?: boolean; input?: unknown };
  observers: Set<unknown>;
  eventListeners: Map<string, Set<unknown>>;
}

/** Returns an actor's snapshot and everything else that determines how the actor behaves. */
export function readActor(actor: AnyActorRef) {
  const { src } = actor;
  const { _parent: parent, _processingStatus: status } = toInternals(actor);
  const { options, observers, eventListeners } = actor as unknown as ActorFields;
  const snapshot: object = actor.getSnapshot();
  const listeners = [...eventListeners].map(([type, { size }]) => [type, size]);
  return {
    snapshot: readMachineSnapshot(snapshot) ?? { ...snapshot },
    /** The name of the logic in the parent's machine, or the logic itself. */
    src: src as unknown,
    parent: parent as AnyActorRef | undefined,
    input: options.input,
    settings: [
      options.id,
      options.systemId,
      options.syncSnapshot,
      status,
      observers.size,
      listeners,
    ],
  };
}

/** An event that an actor raised or sent with a delay. */
export interface DelayedEvent {
  source: AnyActorRef;
  target: AnyActorRef;
  event: AnyEventObject;
  /**
   * Returns the ID by which `cancel` stops the event, if any. When two pending events have the same
   * ID, XState can cancel only the later one, and only until the earlier one fires.
   */
  getCancelId(): string | undefined;
  /** Returns whether the event is canceled when its source stops. */
  isTracked(): boolean;
}

/**
 * Intercepts every delayed event in an actor's system.
 *
 * @param onSchedule Must call `schedule`, which sets one timer on the system's clock.
 */
export function interceptDelayedEvents(
  root: AnyActorRef,
  onSchedule: (delayed: DelayedEvent, schedule: () => void) => void,
): void {
  const system = root.system as AnyActorRef['system'] & {
    _snapshot: { _scheduledEvents: Record<string, unknown> };
  };
  const { scheduler } = system;
  const { schedule } = scheduler;
  let lastId = 0;
  scheduler.schedule = (source, target, event, delay, id) => {
    const timerId = id ?? `maelstate.timer.${++lastId}`; // XState would generate a random ID.
    const getEntry = () => system._snapshot._scheduledEvents[`${source.sessionId}.${timerId}`];
    let entry: unknown;
    const isTracked = () => getEntry() === entry;
    const getCancelId = () => (isTracked() ? id : undefined);
    onSchedule({ source, target, event, getCancelId, isTracked }, () => {
      schedule(source, target, event, delay, timerId);
      entry = getEntry();
    });
  };
}
