import { bindErrorBoundary } from '../../../node/runtime/error-boundary.ts';
import { MAX_TIMER_DELAY_MS } from '../../../node/wire/timer-limit.ts';
import { patchFunction, patchForNodeCode } from './patch-function.ts';
import { getCurrentSandbox, type Sandbox } from './sandbox.ts';

type Callback = (...args: unknown[]) => void;

/** The shortest delay of a Node.js timer. It replaces a delay that is too short or too long. */
const MIN_DELAY_MS = 1;

/**
 * Simulated timers that were coerced to a numeric ID. As in Node.js, `clearTimeout` accepts that
 * ID.
 */
const timersById = new Map<number, NodeTimer>();
/** IDs start high enough that they can't collide with the IDs of real timers. */
let lastTimerId = 2 ** 40;

/** The timer object that a node's `setTimeout` returns, with the methods of Node.js's `Timeout`. */
class NodeTimer {
  readonly #sandbox: Sandbox;
  readonly #callback: () => void;
  readonly #delayMs: number;
  readonly #isInterval: boolean;
  #timer: unknown;
  #isClosed = false;
  #isReferenced = true;
  #id: number | undefined;

  constructor(sandbox: Sandbox, callback: () => void, delayMs: number, isInterval = false) {
    this.#sandbox = sandbox;
    this.#callback = bindErrorBoundary(callback);
    this.#delayMs = delayMs;
    this.#isInterval = isInterval;
    this.refresh();
  }

  refresh(): this {
    if (this.#isClosed) return this;
    const { timers } = this.#sandbox;
    timers.clearTimeout(this.#timer);
    this.#timer = timers.setTimeout(() => {
      this.#timer = undefined;
      this.#callback();
      if (this.#isInterval) this.refresh();
    }, this.#delayMs);
    return this;
  }

  close(): this {
    this.#isClosed = true;
    this.#sandbox.timers.clearTimeout(this.#timer);
    if (this.#id !== undefined) timersById.delete(this.#id);
    return this;
  }

  ref(): this {
    this.#isReferenced = true;
    return this;
  }

  unref(): this {
    this.#isReferenced = false;
    return this;
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  [Symbol.toPrimitive](): number {
    this.#id ??= ++lastTimerId;
    timersById.set(this.#id, this);
    return this.#id;
  }

  [Symbol.dispose ?? Symbol.for('nodejs.dispose')](): void {
    this.close();
  }
}

/** The timer functions on `globalThis` or the `node:timers` module. */
interface TimerFunctions {
  setTimeout: typeof setTimeout;
  setInterval: typeof setInterval;
  setImmediate?: typeof setImmediate;
  clearTimeout: typeof clearTimeout;
  clearInterval: typeof clearInterval;
  clearImmediate?: typeof clearImmediate;
}

/** Patches the functions that set and clear timers, so that node code uses its sandbox's clock. */
export function replaceTimers(owner: TimerFunctions): void {
  for (const name of ['setTimeout', 'setInterval'] as const) {
    patchFunction(owner, name, (real) => {
      const fake = (callback: Callback, delayMs?: number, ...args: unknown[]) => {
        const sandbox = typeof callback === 'function' ? getCurrentSandbox() : undefined;
        if (!sandbox) return (real as Callback)(callback, delayMs, ...args);
        const run = () => callback(...args);
        return new NodeTimer(sandbox, run, normalizeDelay(delayMs), name === 'setInterval');
      };
      return fake as never;
    });
  }
  patchFunction(owner, 'setImmediate', (real) => {
    const fake = (callback: Callback, ...args: unknown[]) => {
      const sandbox = typeof callback === 'function' ? getCurrentSandbox() : undefined;
      if (!sandbox) return (real as unknown as Callback)(callback, ...args);
      return new NodeTimer(sandbox, () => callback(...args), 0);
    };
    return fake as never;
  });
  for (const name of ['clearTimeout', 'clearInterval', 'clearImmediate'] as const) {
    patchFunction(owner, name, (real) => {
      const fake = (timer: unknown) => {
        const isNumber = typeof timer === 'number' || typeof timer === 'string';
        const resolvedTimer = isNumber ? timersById.get(Number(timer)) : timer;
        if (resolvedTimer instanceof NodeTimer) resolvedTimer.close();
        else (real as Callback)(timer);
      };
      return fake as never;
    });
  }
}

/** Patches `AbortSignal.timeout` so that node code uses its sandbox's clock. */
export function replaceAbortTimeout(): void {
  patchForNodeCode(AbortSignal, 'timeout', ({ timers }, delayMs: number) => {
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    timers.setTimeout(() => controller.abort(reason), delayMs);
    return controller.signal;
  });
}

function normalizeDelay(delayMs: unknown): number {
  const ms = Number(delayMs);
  return ms >= MIN_DELAY_MS && ms <= MAX_TIMER_DELAY_MS ? Math.trunc(ms) : MIN_DELAY_MS;
}
