import { Actor, type AnyActor, type AnyStateMachine } from 'xstate';

/** The private methods of XState's actor system that an actor's constructor calls, in this order. */
interface System {
  _bookId?: () => string;
  _sendInspectionEvent(event: { actorRef: AnyActor }): void;
}

/** The options that an `IsolatedActor` accepts in addition to XState's. */
export interface IsolatedActorOptions {
  /** Called with the root and each descendant, before the actor takes its initial transition. */
  onCreate?(actor: AnyActor): void;
}

/**
 * A root actor whose system numbers session IDs from 0. XState uses one counter per process, which
 * would make IDs depend on unrelated actors.
 */
export class IsolatedActor extends Actor<AnyStateMachine> {}

// The `Actor` constructor assigns `system` and immediately requests the first session ID, so the
// counter has to be replaced in a setter.
Object.defineProperty(IsolatedActor.prototype, 'system', {
  set(this: IsolatedActor, system: System | undefined) {
    if (!system) return;
    let count = 0;
    const onCreate = (actor: AnyActor) => (this.options as IsolatedActorOptions).onCreate?.(actor);
    system._bookId &&= () => {
      interceptNextInspection(system, onCreate);
      return `x:${count++}`;
    };
    Object.defineProperty(this, 'system', { value: system, writable: true, enumerable: true });
  },
});

/** Intercepts only the event that announces a new actor, so that later events cost nothing extra. */
function interceptNextInspection(system: System, onCreate: (actor: AnyActor) => void): void {
  const { _sendInspectionEvent: inspect } = system;
  system._sendInspectionEvent = (event) => {
    system._sendInspectionEvent = inspect;
    onCreate(event.actorRef);
    inspect(event);
  };
}
