import type { DrainableServer } from '../../transport/http/listen.ts';

/** The steps of `shutDown` that depend on where a service is stored. Each can be called repeatedly. */
export interface BackendShutdown {
  /** Passes the actors to another process, if there is one. This process then forwards its requests. */
  handOver(): Promise<void>;
  /** Stops the actors, commits what only this process knows, and gives up their ownership. */
  release(): Promise<void>;
}

/** The steps that stop one service. */
export interface ShutdownSteps extends BackendShutdown {
  /**
   * Makes `/ready` fail and stops competing for leases. From then on, a side effect that fails stays
   * stored as running, so the next owner runs it again.
   */
  begin(): void;
  /** Waits for the clients of the service's HTTP server, and for the calls of its in-process client. */
  finishRequests(): Promise<unknown>;
  /** Ends the `watch` and `waitFor` calls of the in-process client. */
  endWatchers?(): Promise<void>;
  /** Stops the node and closes its connections. Resolves to an error message if that may have lost writes. */
  end(): Promise<string | undefined>;
  /** Keeps `end` from waiting for writes that aren't confirmed. */
  giveUp(): void;
}

/**
 * Stops services gracefully. Each step finishes for all services before the next step starts,
 * because the promises of one machine can call the client of another.
 *
 * @param server The HTTP server that the services share, if any.
 * @returns An error message if the stop may have lost writes.
 */
export async function shutDown(
  services: readonly ShutdownSteps[],
  server?: DrainableServer,
): Promise<string | undefined> {
  // A step that fails must not keep the process alive. The next owner recovers as it does after a crash.
  const forAll = <T>(step: (service: ShutdownSteps) => T) =>
    Promise.allSettled(services.map(async (service) => step(service)));

  // 1. No `await` may precede this step, because the signal can also stop the child process of a promise.
  for (const service of services) service.begin();
  // 2. Another process restarts the interrupted side effects while this process waits for its clients.
  await forAll((service) => service.handOver());
  // 3. Clients get their responses and reconnect elsewhere.
  await Promise.all([server?.leave(), forAll((service) => service.finishRequests())]);
  // 4. The remaining actors stop.
  await forAll((service) => service.release());
  // 5. No actor is running, so no actor can react when its client closes.
  await forAll((service) => service.endWatchers?.());
  // 6. A Raft leader transfers its leadership, a gossip node hands over its log, and all connections close.
  const results = await forAll((service) => service.end());
  const losses = results.flatMap((result) => (result.status === 'fulfilled' && result.value) || []);
  return losses.length > 0 ? losses.join('\n') : undefined;
}

/** The options of a served service's `close()`. */
export interface CloseOptions {
  /** If it aborts, a gossip service no longer waits for its writes to be confirmed. */
  signal?: AbortSignal | undefined;
}

/** Returns the signal in the argument of `close`, which can be anything, because `close` is often used as a listener. */
export function getCloseSignal(argument: unknown): AbortSignal | undefined {
  const { signal } = Object(argument) as CloseOptions;
  return typeof signal?.addEventListener === 'function' ? signal : undefined;
}

/** Creates a `close` method, which calls `stop` once, and rejects with its error message. */
export function createClose(
  services: readonly ShutdownSteps[],
  stop: () => Promise<string | undefined>,
): (options?: CloseOptions) => Promise<void> {
  let closed: Promise<void> | undefined;
  const giveUp = () => {
    for (const service of services) service.giveUp();
  };
  return (options) => {
    closed ??= stop().then((loss) => (loss === undefined ? loss : Promise.reject(new Error(loss))));
    const signal = getCloseSignal(options);
    if (!signal) return closed;
    if (signal.aborted) giveUp();
    signal.addEventListener('abort', giveUp);
    return closed.finally(() => signal.removeEventListener('abort', giveUp));
  };
}
