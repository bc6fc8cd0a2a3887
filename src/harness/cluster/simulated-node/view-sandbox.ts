import { UsageError } from '../../../node/wire/usage-error.ts';
import { runInSandbox, type Sandbox } from '../sandbox/sandbox.ts';
import { Random } from '../time/random.ts';

type ViewClock = Pick<Sandbox, 'now' | 'startedAt' | 'msSinceStart'>;

/**
 * Runs a function of a view on the given clock. Tools read a view at different times, so the
 * function can't use the node's random numbers, timers, or log, which would change the run.
 */
export function runOnClock<T>(clock: ViewClock, callback: () => T): T {
  return runInSandbox(new ViewSandbox(clock), callback);
}

/**
 * Runs a function of a view that checks the nodes' summaries. Each node has its own clock, and the
 * result for equal summaries is reused, so the function can't read the time.
 */
export function runWithoutClock<T>(name: string, callback: () => T): T {
  const reject = (): never => {
    throw new UsageError(
      `view.${name} read the clock, but each node has its own clock. Read the time in view.node instead, for example:\n  node: ({ context }) => ({ isLeader: Date.now() < context.leaseUntil })`,
    );
  };
  return runOnClock({ now: reject, msSinceStart: reject, startedAt: 0 }, callback);
}

const NO_TIMERS: Sandbox['timers'] = {
  setTimeout() {
    throw new UsageError('A view cannot set a timer. Compute the result from the arguments.');
  },
  clearTimeout() {},
};

class ViewSandbox implements Sandbox {
  readonly timers = NO_TIMERS;
  readonly #clock: ViewClock;
  #random: Random | undefined;

  constructor(clock: ViewClock) {
    this.#clock = clock;
  }

  get startedAt(): number {
    return this.#clock.startedAt;
  }

  now(): number {
    return this.#clock.now();
  }

  msSinceStart(): number {
    return this.#clock.msSinceStart();
  }

  random(): number {
    return (this.#random ??= Random.fromSeed(0)).below(1);
  }

  log(text: string): void {
    // oxlint-disable-next-line no-console -- this is the view's own console output
    runInSandbox(undefined, () => console.error(text));
  }

  crash(error: unknown): void {
    throw error;
  }
}
