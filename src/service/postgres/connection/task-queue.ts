import { DatabaseError, TransientError } from './database-error.ts';

/** A task never started, because earlier tasks took too long. */
export class QueueTimeoutError extends DatabaseError {
  constructor() {
    super(new TransientError('timed out behind other statements'));
  }
}

/** Runs tasks one at a time, in order. */
export class TaskQueue {
  readonly #waiting = new Set<() => void>();
  #isBusy = false;

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** @throws QueueTimeoutError if the task cannot start within `waitMs` */
  async run<T>(task: () => Promise<T>, waitMs: number): Promise<T> {
    if (this.#isBusy) {
      await new Promise<void>((resolve, reject) => {
        const start = () => {
          clearTimeout(timer);
          resolve();
        };
        const timer = setTimeout(() => {
          this.#waiting.delete(start);
          reject(new QueueTimeoutError());
        }, waitMs);
        this.#waiting.add(start);
      });
    }
    this.#isBusy = true;
    try {
      return await task();
    } finally {
      const [next] = this.#waiting;
      // The queue stays busy for the next task, so that a new task can't overtake it.
      this.#isBusy = next !== undefined;
      if (next) {
        this.#waiting.delete(next);
        next();
      }
    }
  }
}
