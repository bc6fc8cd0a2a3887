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
  /** Stops the node and closes its connections. */
  end(): Promise<unknown>;
}

/**
 * Stops services gracefully. Each step finishes for all services before the next step starts,
 * because the promises of one machine can call the client of another.
 *
 * @param server The HTTP server that the services share, if any.
 */
export async function shutDown(
  services: readonly ShutdownSteps[],
  server?: DrainableServer,
): Promise<void> {
  // A step that fails must not keep the process alive. The next owner recovers as it does after a crash.
  const forAll = (step: (service: ShutdownSteps) => unknown) =>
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
  await forAll((service) => service.end());
}
