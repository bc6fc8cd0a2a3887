/** Returns a list that the machines change in place. */
export const createJobs = () => ['a', 'b', 'c'];

/** What the machines call. A label names one call by its machine instance and that instance's action count. */
export class Services {
  /** While this is set, `check` throws. */
  isBroken = false;
  /** The labels of the custom actions that completed at least once. */
  readonly completed = new Set<string>();
  /** The label of each promise that started, by `sessionId`, which is its idempotency key. */
  readonly calls = new Map<string, string>();
  readonly #pendingPromises = new Map<string, () => void>();
  #pendingActions: (() => void)[] = [];

  check(): void {
    if (this.isBroken) throw new Error('planned failure');
  }

  quick(label: string): void {
    this.completed.add(label);
  }

  async slow(label: string): Promise<void> {
    await new Promise<void>((resolve) => this.#pendingActions.push(resolve));
    this.completed.add(label);
  }

  loadJobs(label: string, sessionId: string): Promise<string[]> {
    this.calls.set(sessionId, label);
    return new Promise((resolve) => this.#pendingPromises.set(label, () => resolve(createJobs())));
  }

  /** Resolves the pending promises one by one, in an order that restarts don't change. */
  async resolvePromises(waitUntilIdle: () => Promise<void>): Promise<void> {
    for (const label of [...this.#pendingPromises.keys()].toSorted()) {
      this.#pendingPromises.get(label)?.();
      this.#pendingPromises.delete(label);
      await waitUntilIdle();
    }
  }

  completeActions(): void {
    for (const complete of this.#pendingActions.splice(0)) complete();
  }

  /** Abandons the pending calls, as the end of a process does. */
  interrupt(): void {
    this.#pendingPromises.clear();
    this.#pendingActions = [];
  }
}
