import type { AnyActor } from 'xstate';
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
