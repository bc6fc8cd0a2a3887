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
 * Returns a clock that throws, for a function of a view whose result is reused at other times.
 *
 * @param advice How to get the time instead.
 */
export function createForbiddenClock(name: string, advice: string): ViewClock {
  const reject = (): never => {
    throw new UsageError(`view.${name} read the clock, but each node has its own clock. ${advice}`);
  };
  return { now: reject, msSinceStart: reject, startedAt: 0 };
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
