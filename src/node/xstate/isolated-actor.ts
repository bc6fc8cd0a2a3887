import { Actor, type AnyStateMachine } from 'xstate';

/** The private method of XState's actor system that generates session IDs. */
interface System {
  _bookId?: () => string;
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
    if (system._bookId) system._bookId = () => `x:${count++}`;
    Object.defineProperty(this, 'system', { value: system, writable: true, enumerable: true });
  },
});
