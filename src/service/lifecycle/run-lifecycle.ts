import { hostname } from 'node:os';
import { createActor, fromCallback, fromPromise, toPromise, waitFor } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import type { Metric } from '../../node/api/metric.ts';
import type { NodeProgram } from '../../node/api/define-node.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { monitorEventLoopStalls } from '../../node/runtime/event-loop-stalls.ts';
import { now } from '../../node/runtime/process-environment.ts';
import type { Body, Message } from '../../node/wire/message.ts';
import { type HttpServerOptions, listen } from '../../transport/http/listen.ts';
import type { GossipReplica } from '../gossip/gossip-replica.ts';
import { PROBES } from '../http/health-endpoints.ts';
import { ProcessMetrics } from '../http/process-metrics.ts';
import { RequestMetrics } from '../http/request-metrics.ts';
import { createServiceApp, type NodeAccess } from '../http/service-app.ts';
import { type LifecycleEvent, lifecycleMachine } from './lifecycle.ts';
import { LocalRequests } from '../common/local-requests.ts';
import type { NodeReport } from '../nats/node-report.ts';
import type { BackendShutdown, ShutdownSteps } from './shutdown.ts';

/** A handle to a running service node. */
export interface RunningService {
  /** Gives code in this process access to the node. */
  nodeAccess: NodeAccess;
  /** Resolves when the node has started, or rejects if it fails first. */
  started: Promise<void>;
  /** Resolves when the node has stopped, with the error message if it failed. */
  ended: Promise<string | undefined>;
  /** Pass these steps to `shutDown`. */
  shutdown: ShutdownSteps;
  /** Returns `true` from the beginning of a shutdown or a failure. */
  isShuttingDown(): boolean;
  /** Present only for a gossip service. */
  gossip: GossipReplica | undefined;
}

/** The steps of `lifecycleMachine` and the data that depend on where a service is stored. */
export interface ServiceBackend
  extends Pick<NodeAccess, 'backup' | 'getShardHint'>, BackendShutdown {
  connect(signal: AbortSignal): Promise<void>;
  /** Makes sure that no other process runs with the same node ID. */
  lock?(signal: AbortSignal): Promise<void>;
  /** Starts the node, which then sends `node.started`. It is called again after a reconnection. */
  start(): void;
  /** @param address the HTTP server's address, if there is one */
  announce(address: string | undefined): void;
  stop(): Promise<void>;
  /** @throws RpcError if the node has not started */
  deliver(message: Message, onReply: (reply: Body) => void): void;
  getStatus(): Partial<Pick<NodeReport, 'lostMessages' | 'service' | 'gossip'>>;
  getMetrics(): Promise<readonly Metric[]>;
  gossip?: GossipReplica | undefined;
}

/** What `runLifecycle` provides to a back end. */
export interface ServiceContext {
  send(event: LifecycleEvent): void;
  hasStopped(): boolean;
  isShuttingDown(): boolean;
  report(): NodeReport;
  requestMetrics: RequestMetrics;
  processMetrics: ProcessMetrics;
}

export const createStoppedError = () =>
  new RpcError('temporarily-unavailable', 'This node has stopped');

/**
 * Runs one node of a service, with its HTTP server and metrics, until it is stopped or fails.
 *
 * @throws Error if the HTTP server can't listen on the port.
 */
export async function runLifecycle(
  program: NodeProgram,
  options: HttpServerOptions & { id: string; actors: string | undefined; log: Log },
  createBackend: (context: ServiceContext) => ServiceBackend,
): Promise<RunningService> {
  const { id, actors, port, log } = options;
  const processMetrics = new ProcessMetrics();
  const requestMetrics = new RequestMetrics(Object.keys(program.protocol.specs), now);
  const send = (event: LifecycleEvent) => lifecycle.send(event);
  const hasStopped = () => lifecycle.getSnapshot().status !== 'active';
  const isShuttingDown = () => lifecycle.getSnapshot().hasTag('shuttingDown');
  const report = (): NodeReport => ({
    node: id,
    process: `${process.pid} on ${hostname()}`,
    kind: program.name,
    state: String(lifecycle.getSnapshot().value),
    lostMessages: 0,
    ...backend.getStatus(),
    ...(actors !== undefined && { actors }),
  });
  const backend = createBackend({
    send,
    hasStopped,
    isShuttingDown,
    report,
    requestMetrics,
    processMetrics,
  });
  const requests = new LocalRequests(id, backend.deliver);
  const metrics = async () => [
    ...processMetrics.metrics,
    ...requestMetrics.metrics,
    ...(await backend.getMetrics()),
  ];
  const { backup, getShardHint, gossip } = backend;
  const waitWhileBehind = gossip?.waitWhileBehind.bind(gossip);
  const nodeAccess = { requests, report, metrics, backup, getShardHint, actors, waitWhileBehind };
  const stopStallMonitor = monitorEventLoopStalls(id, log);
  const releaseResources = () => {
    processMetrics.stop();
    stopStallMonitor();
    return backend.stop();
  };
  const server =
    port === undefined
      ? undefined
      : await listen(createServiceApp(nodeAccess).fetch, { ...options, probes: PROBES }).catch(
          async (error: unknown) => {
            await releaseResources();
            throw error;
          },
        );

  const machine = lifecycleMachine.provide({
    actors: {
      connect: fromPromise(({ signal }) => backend.connect(signal)),
      acquireLock: fromPromise(async ({ signal }) => backend.lock?.(signal)),
      startNode: fromCallback(() => backend.start()),
      release: fromPromise(() => {
        server?.close();
        return releaseResources();
      }),
    },
    actions: {
      resumeNode: () => backend.start(),
      announce: () => {
        requests.open();
        backend.announce(server?.address);
      },
    },
  });
  const lifecycle = createActor(machine);
  const ended = toPromise(lifecycle).then(({ failure }) => failure);
  const started = waitFor(
    lifecycle,
    ({ context, status }) => context.hasStarted || status !== 'active',
  ).then(({ context, output }) => {
    if (!context.hasStarted)
      throw new Error(output?.failure ?? `${id} was stopped before it finished starting`);
  });
  started.catch(() => {}); // `ended` also reports the failure.
  lifecycle.start();
  const shutdown: ShutdownSteps = {
    begin: () => isShuttingDown() || send({ type: 'stop' }),
    handOver: backend.handOver,
    finishRequests: async () => server?.leave(),
    release: backend.release,
    async end() {
      // An earlier step would delay the other services, and `node.stopped` leaves less than a second.
      if (gossip && lifecycle.getSnapshot().matches('leaving')) await gossip.handOver();
      if (!hasStopped()) send({ type: 'node.stopped' });
      return ended;
    },
  };
  return { nodeAccess, started, ended, shutdown, isShuttingDown, gossip };
}
