import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import type { AnyActorRef } from 'xstate';

/** Holds the name of the request that is being served, like an application's current tenant. */
export const currentRequest = new AsyncLocalStorage<string>();

/** Binds a function to the current async context, at a fraction of the cost of `AsyncResource.bind`. */
export function bindContext(run: () => void): () => void {
  const resource = new AsyncResource('test', { requireManualDestroy: true });
  return () => resource.runInAsyncScope(run);
}

export interface TestTimer {
  at: number;
  /** Whether the timer belongs to a machine rather than to a promise or callback. */
  isDelay: boolean;
  run(): void;
}

/** A simulated clock whose timers keep their async context, as real timers do. */
export class TestClock {
  now: number;
  readonly #timers = new Set<TestTimer>();

  constructor(now = 0) {
    this.now = now;
  }

  readonly setTimeout = (run: () => void, ms: number, isDelay = true): TestTimer => {
    const timer = { at: this.now + ms, isDelay, run: bindContext(run) };
    this.#timers.add(timer);
    return timer;
  };

  readonly clearTimeout = (timer: TestTimer): void => void this.#timers.delete(timer);

  /** Returns the next timer that is due by `end`. In a tie, a machine's timer comes first. */
  peek(end: number): TestTimer | undefined {
    let next: TestTimer | undefined;
    for (const timer of this.#timers) {
      const isEarlier =
        !next || timer.at < next.at || (timer.at === next.at && timer.isDelay && !next.isDelay);
      if (timer.at <= end && isEarlier) next = timer;
    }
    return next;
  }

  fire(timer: TestTimer): void {
    this.now = Math.max(this.now, timer.at);
    this.#timers.delete(timer);
    timer.run();
  }
}

/** A running promise, callback, or observable. */
export interface Invocation {
  name: string;
  self: AnyActorRef;
  /** Starts the invocation's work, and returns a function that stops it. */
  start(): (() => void) | void;
  stop?: (() => void) | void;
}

/**
 * Everything outside the machine: its clock, a record of its side effects, and the moment at which
 * they run. This class runs them immediately, because a durable actor defers them by itself.
 */
export class World {
  readonly clock: TestClock;
  /** What side effects did since the last comparison, and for which request. */
  readonly records: { text: string; request: string | undefined }[] = [];
  readonly running = new Set<Invocation>();
  /** Whether records are dropped, because the process counts as killed. */
  isDown = false;

  constructor(clock: TestClock) {
    this.clock = clock;
  }

  record(text: string): void {
    if (!this.isDown) this.records.push({ text, request: currentRequest.getStore() });
  }

  /** Runs the code of a side effect. A persisted one is an action that survives a crash. */
  runEffect(run: () => void, _isPersisted = false): void {
    run();
  }

  /** Sends an event from a side effect. */
  send(run: () => void): void {
    run();
  }

  /** Settles a promise. */
  settle(run: () => void): void {
    run();
  }

  /** Called whenever the guard of an eventless transition passes. */
  onEventless(_actor: string, _state: string, _count: number): void {}

  /** Called whenever a `waitFor` call resolves. */
  onWaitEnd(): void {}

  /** Starts an invocation, and returns a function that stops it. */
  invoke(invocation: Invocation): () => void {
    this.runEffect(() => this.start(invocation));
    return () =>
      this.runEffect(() => {
        if (this.running.delete(invocation)) invocation.stop?.();
      });
  }

  protected start(invocation: Invocation): void {
    this.running.add(invocation);
    this.record(`${invocation.name} started`);
    invocation.stop = invocation.start();
  }
}

/** The world of each actor, by the `owner` in its input. Both sides run the same machine object. */
export const worlds = new Map<string, World>();
