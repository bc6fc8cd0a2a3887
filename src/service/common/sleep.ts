/** Resolves after `ms`, or when the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const finish = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', finish);
      resolve();
    };
    const timer = setTimeout(finish, ms);
    signal?.addEventListener('abort', finish);
  });
}

/** Settles like `promise`, or rejects with the signal's reason if the signal is aborted first. */
export function raceWithAbort<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  let onAbort = () => {};
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort);
  });
  return Promise.race([aborted, promise]).finally(() =>
    signal.removeEventListener('abort', onAbort),
  );
}

/** Registers callbacks, and returns the function that removes them. */
export type Register<T> = (
  resolve: (result: T) => void,
  reject: (error: unknown) => void,
) => () => void;

/** Settles with the first call of a callback, or rejects when the signal aborts. */
export async function waitForCallback<T>(register: Register<T>, signal?: AbortSignal): Promise<T> {
  signal?.throwIfAborted();
  let [remove, onAbort] = [() => {}, () => {}];
  try {
    return await new Promise<T>((resolve, reject) => {
      signal?.addEventListener('abort', (onAbort = () => reject(signal.reason)));
      remove = register(resolve, reject);
    });
  } finally {
    signal?.removeEventListener('abort', onAbort);
    remove();
  }
}
