import { hostname } from 'node:os';
import { createActor, fromPromise, toPromise, waitFor } from 'xstate';
import type { Metric } from '../../node/api/metric.ts';
import type { NodeProgram } from '../../node/api/define-node.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { StallMonitor } from '../../node/runtime/event-loop-stalls.ts';
import type { Body, Message } from '../../node/wire/message.ts';
import { type HttpServerOptions, listen } from '../../transport/http/listen.ts';
import { realClock } from '../common/fake-timers.ts';
import { getMachineName, type ServiceDefinition } from '../common/service-definition.ts';
import { PROBES } from '../http/health-endpoints.ts';
import { ProcessMetrics } from '../http/process-metrics.ts';
import { RequestMetrics } from '../http/request-metrics.ts';
import type { CreateApp, NodeAccess } from '../http/service-app.ts';
import {
  type LifecycleEvent,
  lifecycleMachine,
  type LifecycleSteps,
  STATE_NAMES,
} from './lifecycle.ts';
import { LocalRequests } from '../common/local-requests.ts';
import { isHealthy, type NodeReport } from '../nats/node-report.ts';
import type { ServeGroup } from './serve-group.ts';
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
}

/** The steps of `lifecycleMachine` and the data that depend on where a service is stored. */
export interface ServiceBackend
  extends LifecycleSteps, Partial<Pick<NodeAccess, 'backup' | 'getShardHint'> & BackendShutdown> {
  /** @param address the HTTP server's address, if there is one */
  announce(address: string | undefined): void;
  stop(): Promise<void>;
  /** @throws RpcError if the node has not started */
  deliver(message: Message, onReply: (reply: Body) => void): void;
  getStatus(): Partial<Pick<NodeReport, 'lostMessages' | 'service' | 'gossip'>>;
  getMetrics?(): Promise<readonly Metric[]>;
}

/** What `runLifecycle` provides to a back end. */
export interface ServiceContext {
  id: string;
  send(event: LifecycleEvent): void;
  hasStarted(): boolean;
  hasStopped(): boolean;
  isShuttingDown(): boolean;
  /** Whether the node has yet to get the data of its peers or of JetStream. */
  isBehind(): boolean;
  /** Resolves when the node has that data or stops, or after `timeoutMs`. */
  waitWhileBehind(timeoutMs: number): Promise<void>;
  /** Aborts if the caller of `close()` no longer wants to wait. */
  giveUp: AbortSignal;
  report(): NodeReport;
  requestMetrics: RequestMetrics;
  processMetrics: ProcessMetrics;
}

interface LifecycleSetup {
  definition: ServiceDefinition;
  program: NodeProgram;
  options: HttpServerOptions;
  createApp: CreateApp;
  group: ServeGroup;
}

export const createStoppedError = () =>
  new RpcError('temporarily-unavailable', 'This node has stopped');

/**
 * Runs one node of a service, with its HTTP server and metrics, until it is stopped or fails.
 *
 * @throws Error if the HTTP server can't listen on the port.
 */
export async function runLifecycle(
  { definition, program, options, createApp, group }: LifecycleSetup,
  id: string,
  createBackend: (context: ServiceContext) => ServiceBackend,
): Promise<RunningService> {
  const { port } = options;
  const actors = getMachineName(definition);
  // A short stall can cause an election, but a gossip node's peers ignore it.
  const processMetrics = new ProcessMetrics(id, definition.kind !== 'gossip');
  const requestMetrics = new RequestMetrics(Object.keys(program.protocol.specs));
  const send = (event: LifecycleEvent) => lifecycle.send(event);
  const hasStopped = () => lifecycle.getSnapshot().status !== 'active';
  const isShuttingDown = () => lifecycle.getSnapshot().hasTag('shuttingDown');
  function report(): NodeReport {
    if (!hasStopped()) send({ type: 'node.checked' });
    const snapshot = lifecycle.getSnapshot();
    return {
      ready: snapshot.hasTag('ready'),
      node: id,
      process: `${process.pid} on ${hostname()}`,
      kind: program.name,
      state: STATE_NAMES.find((name) => snapshot.hasTag(name))!,
      lostMessages: 0,
      ...backend.getStatus(),
      ...(actors !== undefined && { actors }),
    };
  }
  async function waitWhileBehind(timeoutMs: number): Promise<void> {
    const isOver = () => !lifecycle.getSnapshot().hasTag('behind');
    if (isOver()) return;
    const timeout = new AbortController();
    const timer = realClock.setTimeout(() => timeout.abort(), timeoutMs);
    await waitFor(lifecycle, isOver, { signal: timeout.signal }).catch(() => {});
    realClock.clearTimeout(timer);
  }
  const giveUp = new AbortController();
  const backend = createBackend({
    id,
    send,
    hasStarted: () => lifecycle.getSnapshot().context.hasStarted,
    hasStopped,
    isShuttingDown,
    isBehind: () => lifecycle.getSnapshot().context.isBehind,
    waitWhileBehind,
    giveUp: giveUp.signal,
    report,
    requestMetrics,
    processMetrics,
  });
  const requests = new LocalRequests(id, backend.deliver.bind(backend));
  const metrics = async () => [
    ...processMetrics.metrics,
    ...requestMetrics.metrics,
    ...((await backend.getMetrics?.()) ?? []),
  ];
  const backup = () => backend.backup?.();
  const { getShardHint } = backend;
  const nodeAccess = { requests, report, metrics, backup, getShardHint, actors, waitWhileBehind };
  const stalls = group.share(StallMonitor);
  stalls.watch(processMetrics);
  const releaseResources = () => {
    stalls.watchers.delete(processMetrics);
    return backend.stop();
  };
  const server =
    port === undefined
      ? undefined
      : await listen(createApp(nodeAccess).fetch, { ...options, probes: PROBES }).catch(
          async (error: unknown) => {
            await releaseResources();
            throw error;
          },
        );

  const machine = lifecycleMachine.provide({
    actors: {
      release: fromPromise(() => {
        server?.close();
        return releaseResources();
      }),
    },
    guards: { isHealthy: () => isHealthy(backend.getStatus()) },
    actions: {
      announce: () => {
        requests.open();
        backend.announce(server?.address);
      },
    },
  });
  const lifecycle = createActor(machine, { input: backend });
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
  let mayLoseWrites = false;
  const shutdown: ShutdownSteps = {
    begin: () => isShuttingDown() || send({ type: 'stop' }),
    handOver: async () => backend.handOver?.(),
    finishRequests: async () => server?.leave(),
    release: async () => backend.release?.(),
    async end() {
      // Only `ended` reports a failure that preceded the stop.
      mayLoseWrites ||=
        backend.handOverLog !== undefined && lifecycle.getSnapshot().hasTag('leaving');
      if (!hasStopped()) send({ type: 'requests.finished' });
      const failure = await ended;
      return mayLoseWrites ? failure : undefined;
    },
    giveUp: () => giveUp.abort(),
  };
  return { nodeAccess, started, ended, shutdown, isShuttingDown };
}
