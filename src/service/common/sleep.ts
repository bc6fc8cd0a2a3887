/** Resolves after `ms`, or when the signal is aborted. */
export const sleep = (ms: number, signal?: AbortSignal): Promise<void> =>
  waitForCallback<void>((resolve) => {
    const timer = setTimeout(resolve, ms);
    return () => clearTimeout(timer);
  }, signal).catch(() => {});

/** Settles like `promise`, or rejects with the signal's reason if the signal is aborted first. */
export function raceWithAbort<T>(promise: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (!signal) return promise;
  promise.catch(() => {}); // The signal may have aborted already.
  return waitForCallback((resolve, reject) => (promise.then(resolve, reject), () => {}), signal);
}

/** Settles like `promise`, or after `ms` like `onTimeout`. The work behind the promise continues. */
export function waitAtMost<T>(promise: Promise<T>, ms: number, onTimeout: () => T | Promise<T>) {
  return new Promise<T>((resolve, reject) => {
    const timer = setTimeout(() => resolve(onTimeout()), ms);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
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
