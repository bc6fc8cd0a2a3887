import TinyQueue from 'tinyqueue';

/** A process, as far as the scheduler is concerned. */
export interface TaskOwner {
  isAlive: boolean;
  /** Set while the process is paused. It collects the tasks that came due. */
  heldTasks: Task[] | undefined;
}

export interface Task {
  at: number;
  order: number;
  /** `undefined` if the task was canceled. */
  run: (() => unknown) | undefined;
  owner: TaskOwner | undefined;
}

/** Runs the timers and the I/O of all simulated processes in the order of their times. */
export class Scheduler {
  /** Milliseconds since the start. */
  time = 0;
  readonly #queue = new TinyQueue<Task>([], (a, b) => a.at - b.at || a.order - b.order);
  #taskCount = 0;
  #turnCount = 0;

  at(time: number, run: () => unknown, owner?: TaskOwner): Task {
    const task = { at: time, order: this.#taskCount++, run, owner };
    this.#queue.push(task);
    return task;
  }

  after(ms: number, run: () => unknown, owner?: TaskOwner): Task {
    return this.at(this.time + ms, run, owner);
  }

  /** Advances the time by `ms`, or until `isDone` returns `true`. */
  async run(ms: number, isDone = () => false): Promise<void> {
    const end = this.time + ms;
    await this.#finishMicrotasks();
    while (!isDone() && (this.#queue.peek()?.at ?? Infinity) <= end) {
      const task = this.#queue.pop()!;
      if (!task.run || task.owner?.isAlive === false) continue;
      this.time = task.at;
      if (task.owner?.heldTasks) task.owner.heldTasks.push(task);
      else {
        task.run();
        await this.#finishMicrotasks();
      }
    }
    if (!isDone()) this.time = end;
  }

  /** Advances the time until a promise settles. Throws if that takes more than `ms`. */
  async settle<T>(promise: Promise<T>, ms = 60_000): Promise<T> {
    let isSettled = false;
    const record = () => (isSettled = true);
    promise.then(record, record);
    await this.run(ms, () => isSettled);
    if (!isSettled) throw new Error(`A promise is still pending after ${ms} simulated ms`);
    return promise;
  }

  /** A tick runs after all microtasks. An occasional real turn lets Jest's timeout fire. */
  #finishMicrotasks(): Promise<void> {
    return new Promise((resolve) => {
      if (++this.#turnCount % 1000 === 0) setImmediate(resolve);
      else queueMicrotask(() => process.nextTick(resolve));
    });
  }
}
