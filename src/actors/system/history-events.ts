import type { AnyEventObject } from 'xstate';
import { isXStateEvent } from '../../node/statechart/events.ts';
import { getOwn } from '../../node/wire/get-own.ts';
import { getParentActor } from '../../node/xstate/internals.ts';
import { isError } from '../values/properties.ts';
import type { SystemInput } from '../state/persisted-actor.ts';
import type { SystemActor } from '../state/system-actor.ts';

/**
 * The property that holds the ID of the child that received an event. It is namespaced because
 * events can have their own `to`.
 */
export const CHILD_ID_KEY = 'maelstate.child';

/** Marks the event of a delayed `raise` or `sendTo`, which the machine sent itself. */
export const DELAYED_KEY = 'maelstate.delayed';

/** Stands for a timer whose event no actor in this system received, such as a delayed `sendTo` to another durable actor. */
export const TIMER_FIRED = 'maelstate.timer';

/** An event in an actor's history, as its machine saw it. */
export interface ActorHistoryEvent extends AnyEventObject {
  [CHILD_ID_KEY]?: string;
  [DELAYED_KEY]?: true;
}

/** Copies an event without the history's own properties. The copy has a `type` even if that property isn't enumerable. */
export function copyEvent(event: ActorHistoryEvent): AnyEventObject {
  const { [CHILD_ID_KEY]: _child, [DELAYED_KEY]: _delayed, ...properties } = event;
  return { ...properties, type: event.type };
}

const hasEnumerableType = (event: AnyEventObject) =>
  Object.prototype.propertyIsEnumerable.call(event, 'type');

/** Returns the event to store. Its sender can choose any properties, including the history's own markers. */
function toStoredEvent(event: AnyEventObject): ActorHistoryEvent {
  const keepsType = isError(event) || hasEnumerableType(event);
  return keepsType && !(CHILD_ID_KEY in event || DELAYED_KEY in event) ? event : copyEvent(event);
}

/** Returns a sent or emitted event in a form whose JSON has a `type`. The JSON of an error is only its message. */
export function withVisibleType(event: AnyEventObject): AnyEventObject {
  const { type } = event;
  if (isError(event)) return { ...(event as object), type, message: event.message };
  return hasEnumerableType(event) ? event : { ...event, type };
}

/**
 * Converts the internal result event of a promise or observable to the event that its parent
 * receives, by event type.
 */
const parentEventBuilders: Record<
  string,
  (id: string, event: AnyEventObject) => ActorHistoryEvent
> = {
  'xstate.promise.resolve': (id, { data }) => ({ type: `xstate.done.actor.${id}`, output: data }),
  'xstate.promise.reject': (id, { data }) => ({ type: `xstate.error.actor.${id}`, error: data }),
  'xstate.observable.next': (id, { data }) => ({ type: `xstate.snapshot.${id}`, snapshot: data }),
  'xstate.observable.error': (id, { data }) => ({ type: `xstate.error.actor.${id}`, error: data }),
  'xstate.observable.complete': (id) => ({ type: `xstate.done.actor.${id}` }),
  'maelstate.failure': (id, { error }) => ({ type: `xstate.error.actor.${id}`, error }),
};

/**
 * Returns the history event for a timer that fired.
 *
 * @param receiver `undefined` if the target is another durable actor or has stopped
 */
export function toTimerHistoryEvent(
  event: AnyEventObject,
  receiver: SystemActor | undefined,
): ActorHistoryEvent {
  if (!receiver) return { type: TIMER_FIRED };
  return {
    ...copyEvent(event),
    ...(getParentActor(receiver) && { [CHILD_ID_KEY]: receiver.id }),
    ...(!isXStateEvent(event.type) && { [DELAYED_KEY]: true }),
  };
}

/**
 * Returns the history events for a start or an event.
 *
 * @param receiver the actor that received the event, if it was running
 */
export function toHistoryEvents(
  { event, input, isFailure }: SystemInput,
  receiver: SystemActor | undefined,
): ActorHistoryEvent[] {
  if (!event || !receiver) return [{ type: 'xstate.init', ...(input !== undefined && { input }) }];
  const { id } = receiver;
  const parent = getParentActor(receiver);
  // The entry's state already has the error, in masked form.
  if (!parent && isFailure) return [{ type: event.type }];
  if (!parent) return [toStoredEvent(event)];
  const parentEvent = getOwn(parentEventBuilders, event.type)?.(id, event);
  if (!parentEvent) return [{ ...copyEvent(event), [CHILD_ID_KEY]: id }];
  return [getParentActor(parent) ? { ...parentEvent, [CHILD_ID_KEY]: parent.id } : parentEvent];
}
