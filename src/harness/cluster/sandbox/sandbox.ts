import type { HarnessClock } from '../time/clock.ts';

/**
 * The simulated clock, random number generator, timers, and log that one node's code uses in place
 * of the real ones.
 */
export interface Sandbox {
  /**
   * Returns the node's wall-clock time in milliseconds since the Unix epoch, including clock skew.
   */
  now(): number;
  /** The node's wall-clock time when it started. */
  readonly startedAt: number;
  /** Returns the milliseconds since the node started. Clock skew doesn't affect this value. */
  msSinceStart(): number;
  /** Returns a random number in [0, 1). */
  random(): number;
  readonly timers: Pick<HarnessClock, 'setTimeout' | 'clearTimeout'>;
  /** Writes a message to the node's log. */
  log(text: string): void;
  /** Crashes the node with an uncaught error. */
  crash(error: unknown): void;
  /** Called when node code starts an `rpc` outside the node's machine. */
  onUnsentRpc?: (() => void) | undefined;
  /**
   * Called when node code starts real asynchronous work. `kind` is the Node.js async resource type.
   */
  onOutsideWork?(kind: string): void;
  /** Like `onOutsideWork`, but includes promises, and is called while the code is still on the stack. */
  onAsyncResource?: ((kind: string) => void) | undefined;
}

/** Tracks which node's code is running. This is a subset of the `AsyncLocalStorage` interface. */
interface SandboxContext {
  getStore(): Sandbox | undefined;
  run<T>(sandbox: Sandbox | undefined, callback: () => T): T;
}

/**
 * A fallback for environments without `AsyncLocalStorage`, such as browsers. The context is lost
 * after an `await`.
 */
class SynchronousContext implements SandboxContext {
  #sandbox: Sandbox | undefined;

  getStore(): Sandbox | undefined {
    return this.#sandbox;
  }

  run<T>(sandbox: Sandbox | undefined, callback: () => T): T {
    const previous = this.#sandbox;
    this.#sandbox = sandbox;
    try {
      return callback();
    } finally {
      this.#sandbox = previous;
    }
  }
}

/**
 * The key of the context that all copies of this module share, because globals are patched only
 * once.
 */
const CONTEXT_KEY = Symbol.for('maelstate.context');
const shared = performance as { [CONTEXT_KEY]?: SandboxContext };
shared[CONTEXT_KEY] ??= new SynchronousContext();

/** Replaces the synchronous fallback with another context, such as an `AsyncLocalStorage`. */
export function setSandboxContext(context: SandboxContext): void {
  shared[CONTEXT_KEY] = context;
}

/** Returns the sandbox of the node whose code is running, or `undefined` outside node code. */
export function getCurrentSandbox(): Sandbox | undefined {
  return (shared[CONTEXT_KEY] as SandboxContext).getStore();
}

/** Runs a callback in a node's sandbox, or outside all sandboxes if `sandbox` is `undefined`. */
export function runInSandbox<T>(sandbox: Sandbox | undefined, callback: () => T): T {
  return (shared[CONTEXT_KEY] as SandboxContext).run(sandbox, callback);
}
