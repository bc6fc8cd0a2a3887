/**
 * Work on a cluster that yields whenever node code has run. The caller decides whether to let the
 * nodes' promises settle before it continues.
 */
export type Turns<T = void> = Generator<void, T>;

/** Runs a generator to completion and returns its result. Promises have no chance to settle. */
export function drainGenerator<T>(turns: Turns<T>): T {
  for (;;) {
    const { done, value } = turns.next();
    if (done) return value;
  }
}

/** Runs a generator to completion, and calls `settle` after each turn to wait if necessary. */
export async function awaitTurns<T>(
  turns: Turns<T>,
  settle: () => Promise<void> | false | undefined,
): Promise<T> {
  for (;;) {
    const { done, value } = turns.next();
    if (done) return value;
    const pending = settle();
    if (pending) await pending;
  }
}

/** Resolves after all pending microtasks have run. Browsers delay `setTimeout` by 4 ms. */
export function waitForNextTask(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.addEventListener('message', () => {
      port1.close();
      resolve();
    });
    port1.start();
    port2.postMessage(undefined);
  });
}
