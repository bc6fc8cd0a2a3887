import asyncHooks, { type AsyncLocalStorage, AsyncResource } from 'node:async_hooks';

/** The values of every `AsyncLocalStorage` at one point, such as an application's current tenant. */
export type AsyncContext = AsyncResource;

/** Calls a function in a captured context, or in the context of no request. */
export type ContextRunner = <T>(context: AsyncContext | undefined, run: () => T) => T;

export const captureContext = (): AsyncContext =>
  new AsyncResource('maelstate', { requireManualDestroy: true });

/** A host can be created during a request, but this module is loaded before any request. */
const loadContext = captureContext();

/** The storage in which the simulator tracks which simulated node is running. */
const SANDBOX_KEY = Symbol.for('maelstate.worlds');

/** Creates a `ContextRunner`. In a simulation, its functions stay in the calling node's sandbox. */
export function createContextRunner(): ContextRunner {
  const sandboxes = (asyncHooks as { [SANDBOX_KEY]?: AsyncLocalStorage<unknown> })[SANDBOX_KEY];
  const sandbox = sandboxes?.getStore();
  // `enterWith` modifies the current context, so `loadContext` is never used directly.
  return (context = loadContext.runInAsyncScope(captureContext), run) =>
    context.runInAsyncScope(sandboxes && sandbox ? () => sandboxes.run(sandbox, run) : run);
}

/** An event for another process is never taken, so only the latest contexts are kept. */
const MAX_DELIVERY_CONTEXTS = 1000;

const contextsByDelivery = new Map<string | undefined, AsyncContext | undefined>();

/** Passes the context of an event from its sender to its receiver in this process, by delivery key. */
export const deliveryContexts = {
  set(key: string, context: AsyncContext | undefined): void {
    const [oldest] = contextsByDelivery.set(key, context).keys();
    if (contextsByDelivery.size > MAX_DELIVERY_CONTEXTS) contextsByDelivery.delete(oldest);
  },
  take(key: string | undefined): AsyncContext | undefined {
    const context = contextsByDelivery.get(key);
    contextsByDelivery.delete(key);
    return context;
  },
};
