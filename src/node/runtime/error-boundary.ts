import type { AsyncLocalStorage } from 'node:async_hooks';

/**
 * Receives the errors and process exits caused by code in one async context. The copies of this
 * module in built files call these methods too, so their names must stay.
 */
interface ErrorBoundary {
  /** Called with each error that the code doesn't catch. */
  take(error: unknown): void;
  /** Called if the code calls `process.exit`. */
  onExit?(code: number): void;
}

/**
 * The key of the `AsyncLocalStorage` that all copies of this module share. One copy handles
 * uncaught errors for all simulated nodes.
 */
const STORAGE_KEY = Symbol.for('maelstate.owners');
/**
 * The `node:async_hooks` module. It isn't imported statically because simulated timers also run in
 * browsers.
 */
const asyncHooks = (globalThis.process?.getBuiltinModule?.('node:async_hooks') ??
  {}) as typeof import('node:async_hooks') & { [STORAGE_KEY]?: AsyncLocalStorage<ErrorBoundary> };

let isProcessPatched = false;

/**
 * Passes an uncaught error to the current error boundary. Returns `false` if there is no boundary.
 */
export function reportToErrorBoundary(error: unknown): boolean {
  const boundary = asyncHooks[STORAGE_KEY]?.getStore();
  boundary?.take(error);
  return boundary !== undefined;
}

/** Binds a callback to the current error boundary, so that a simulated timer can call it later. */
export function bindErrorBoundary(callback: () => void): () => void {
  const boundary = asyncHooks[STORAGE_KEY]?.getStore();
  return boundary ? () => void runWithErrorBoundary(boundary, callback) : callback;
}

/**
 * Runs code inside an error boundary. Errors, including uncaught errors from timers and promises,
 * go to the boundary instead of terminating the process.
 */
export async function runWithErrorBoundary(
  boundary: ErrorBoundary,
  run: () => unknown,
): Promise<void> {
  const storage = (asyncHooks[STORAGE_KEY] ??= new asyncHooks.AsyncLocalStorage<ErrorBoundary>());
  if (!isProcessPatched) patchProcess(storage);
  isProcessPatched = true;
  try {
    await storage.run(boundary, run);
  } catch (error) {
    boundary.take(error);
  }
}

/**
 * Patches `process` to route uncaught errors to their error boundary before any process listener
 * sees them. Errors outside a boundary are unaffected. Also notifies a boundary when its code calls
 * `process.exit`.
 */
function patchProcess(storage: AsyncLocalStorage<ErrorBoundary>): void {
  const { emit } = process;
  process.emit = function (this: NodeJS.Process, ...args: [string, ...unknown[]]) {
    const [event, value] = args;
    if (event === 'exit') storage.getStore()?.onExit?.(value as number);
    const isError = event === 'uncaughtException' || event === 'unhandledRejection';
    // `true` tells Node.js that a listener has handled the error.
    if (isError && reportToErrorBoundary(value)) return true;
    return Reflect.apply(emit, this, args);
  } as typeof emit;
}
