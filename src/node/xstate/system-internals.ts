import type { AnyActor, AnyEventObject } from 'xstate';
import { getCurrentSnapshot, isStopped } from './actor-internals.ts';
import type { InterpreterScope, Transition } from './interpreter-internals.ts';

type System = InterpreterScope['system'];

interface InspectionEvent {
  actorRef?: AnyActor;
  snapshot?: { context: unknown };
  event?: unknown;
  _transitions?: readonly Transition[];
}

/**
 * Calls `system.onMicrostep` for the microsteps of XState's interpreter, as the fast interpreter
 * does for its own. Unlike `system.inspect`, this doesn't disable the fast interpreter.
 *
 * @param onCreate Called for each new actor before it has a snapshot.
 */
export function watchMicrosteps(system: System, onCreate: (actor: AnyActor) => void): void {
  const { _sendInspectionEvent: inspect } = system;
  system._sendInspectionEvent = (event: InspectionEvent) => {
    // Don't read `event.type`: `isInspected` would conclude that an inspector is attached.
    const { actorRef: actor, _transitions: transitions } = event;
    if (transitions?.length) {
      system.onMicrostep?.(transitions, actor, event.snapshot?.context, event.event);
    } else if (actor && getCurrentSnapshot(actor) === undefined) onCreate(actor);
    inspect(event);
  };
}

/** XState ignores events for stopped actors too, but its development build warns about each one. */
export function dropEventsForStoppedActors(root: AnyActor): void {
  const system = root.system as { _relay?(source: unknown, target: object, event: unknown): void };
  const { _relay: relay } = system;
  system._relay = (source, target, event) => {
    if (!isStopped(target)) relay?.(source, target, event);
  };
}

/** Calls `onEnter` before an actor processes the events in its mailbox, and `onLeave` afterward. */
export function watchMailbox(actor: AnyActor, onEnter: () => void, onLeave: () => void): void {
  const { mailbox } = actor as unknown as { mailbox?: { flush(): void } };
  if (!mailbox) return;
  const { flush } = mailbox;
  mailbox.flush = () => {
    onEnter();
    try {
      flush.call(mailbox);
    } finally {
      onLeave();
    }
  };
}

/** The callbacks of `watchIgnoredEvents`. */
interface IgnoredEventListener {
  /** Called after a running machine has processed an event without taking a transition. */
  onIgnored(actor: AnyActor, event: AnyEventObject): void;
  /** Called after a machine has processed an event, with the transitions of its first microstep. */
  onHandled(actor: AnyActor, event: AnyEventObject, transitions: readonly Transition[]): void;
  /** Called before the root and its descendants stop. */
  onStop(): void;
}

/**
 * Detects the events that machines ignore, in a system that reports its microsteps. Returns a
 * function to call with each machine actor of the system, including the root.
 */
export function watchIgnoredEvents(
  root: AnyActor,
  { onIgnored, onHandled, onStop }: IgnoredEventListener,
): (actor: AnyActor) => void {
  const system = root.system as unknown as System;
  const { onMicrostep } = system;
  /** The first transitions that the innermost running actor took for its current event. */
  let taken: readonly Transition[] | undefined;
  system.onMicrostep = (transitions, actor, context, event) => {
    taken ??= transitions;
    onMicrostep?.(transitions, actor, context, event);
  };
  return (actor) => {
    const { mailbox } = actor as unknown as { mailbox?: { _process(event: AnyEventObject): void } };
    if (!mailbox) return;
    const { _process: process } = mailbox;
    mailbox._process = (event) => {
      if (actor === root && event.type === 'xstate.stop') onStop();
      const outer = taken;
      taken = undefined;
      process(event);
      const transitions = taken;
      taken = outer;
      if (transitions) onHandled(actor, event, transitions);
      else if (actor.getSnapshot().status === 'active') onIgnored(actor, event);
    };
  };
}

/** The callbacks of `watchTimers`. The ID of an `after` timer is the type of its event. */
interface TimerListener {
  onSchedule(target: AnyActor, type: string): void;
  onCancel(source: AnyActor, id: string): void;
}

/** Reports the delayed events that the actors of a system schedule or cancel. */
export function watchTimers(root: AnyActor, { onSchedule, onCancel }: TimerListener): void {
  const { scheduler } = root.system;
  const { schedule, cancel } = scheduler;
  scheduler.schedule = (source, target, event, delay, id) => {
    onSchedule(target as AnyActor, event.type);
    schedule(source, target, event, delay, id);
  };
  scheduler.cancel = (source, id) => {
    onCancel(source as AnyActor, id);
    cancel(source, id);
  };
}

/** Reports each event that one of a system's actors sends to another, or to itself. */
export function watchActorEvents(root: AnyActor, onSend: (event: AnyEventObject) => void): void {
  const system = root.system as {
    _relay?(source: unknown, target: object, event: AnyEventObject): void;
  };
  const { _relay: relay } = system;
  system._relay = (source, target, event) => {
    if (source) onSend(event);
    relay?.(source, target, event);
  };
}
