/** The calls in progress that each signal aborts. */
const callsBySignal = new WeakMap<AbortSignal, Set<AbortController>>();

/** All calls share this listener, because Node.js warns if a signal has more than ten. */
function abortCalls(this: AbortSignal): void {
  for (const call of callsBySignal.get(this) ?? []) call.abort(this.reason);
}

/**
 * Calls `run` with a signal that aborts when any of `signals` does. Unlike `AbortSignal.any` in
 * Node.js 20, it leaves nothing behind in a long-lived signal.
 */
export async function withAnySignal<T>(
  signals: readonly AbortSignal[],
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  for (const signal of signals) if (signal.aborted) throw signal.reason;
  const call = new AbortController();
  for (const signal of signals) {
    callsBySignal.set(signal, (callsBySignal.get(signal) ?? new Set()).add(call));
    signal.addEventListener?.('abort', abortCalls); // A test's stub may have only `aborted`.
  }
  try {
    return await run(call.signal);
  } finally {
    for (const signal of signals) {
      const calls = callsBySignal.get(signal);
      calls?.delete(call);
      if (calls?.size === 0) signal.removeEventListener?.('abort', abortCalls);
    }
  }
}

/** Settles like the first task, and aborts the others. It rejects if `signal` has aborted by then. */
export async function raceTasks<T>(
  signal: AbortSignal,
  start: (stop: AbortSignal) => Promise<T>[],
): Promise<T> {
  const end = new AbortController();
  const result = await withAnySignal([signal, end.signal], (stop) =>
    Promise.race(start(stop)).finally(() => end.abort()),
  );
  signal.throwIfAborted();
  return result;
}
