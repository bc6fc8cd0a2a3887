import { RpcError } from '../../node/api/rpc-error.ts';
import { getNodeDirectory } from '../../node/storage/files.ts';
import { waitUntilUnlocked } from '../../node/storage/lock.ts';
import { errorBody } from '../../node/wire/error-codes.ts';
import type { Body, EndpointId, Message } from '../../node/wire/message.ts';
import { NatsSession } from '../../transport/nats/nats-session.ts';
import { NatsTransport } from '../../transport/nats/nats-transport.ts';
import { NodeLock } from '../../transport/nats/node-lock.ts';
import { joinQueueGroup, subscribeNode } from '../../transport/nats/subscribe-node.ts';
import type { ServiceDefinition } from '../common/service-definition.ts';
import type { GossipObserver } from '../nats/gossip-problems.ts';
import { logClusterEvents } from '../nats/log-cluster-events.ts';
import { type NodeReport, serveNodeReports } from '../nats/node-report.ts';
import { waitForNats } from '../nats/wait-for-nats.ts';
import { createStoppedError, type ServiceContext } from './run-lifecycle.ts';
import type { ReplicaSetup } from './prepare-replica.ts';
import {
  createInProcessNode,
  type InProcessNode,
  type InProcessNodeOptions,
} from '../replica/in-process-node.ts';

interface LocalCall {
  isRead: boolean;
  /** Set if several calls share the request. */
  count?: number | undefined;
}

/** The steps that the back ends share whose node runs its own machine, alone or in a cluster on NATS. */
export abstract class ReplicaBackend<Definition extends ServiceDefinition, Options = object> {
  protected readonly setup: ReplicaSetup<Definition, Options>;
  protected readonly context: ServiceContext;
  protected nodeIds: EndpointId[];
  /** Unset without NATS. */
  protected wire: NatsTransport | undefined;
  /** Set from `start` on. */
  protected node: InProcessNode | undefined;
  /** Unset without NATS, and for a generated ID. */
  #lock: NodeLock | undefined;
  /** Types of one-way messages, which get no reply even if they have a `msg_id`. */
  readonly #oneWayTypes: Set<string>;

  readonly #receive = (message: unknown) => this.context.hasStopped() || this.deliver(message);

  constructor(setup: ReplicaSetup<Definition, Options>, context: ServiceContext) {
    const { program, options } = (this.setup = setup);
    this.context = context;
    this.nodeIds = options.nodes === 'auto' ? [context.id] : options.nodes;
    const specs = Object.entries(program.protocol.specs);
    this.#oneWayTypes = new Set(specs.flatMap(([type, spec]) => ('reply' in spec ? [] : [type])));
  }

  async claimId(signal: AbortSignal): Promise<void> {
    // Other processes expect the lock holder to be subscribed, so this must be the last `await`.
    await this.#lock?.acquire(signal);
  }

  start(overrides?: Partial<InProcessNodeOptions>): void {
    const { id, send, report, isShuttingDown, processMetrics } = this.context;
    const { program, extensions, options } = this.setup;
    const { createStore } = extensions;
    const { wire } = this;
    this.node = createInProcessNode(program, {
      ...extensions,
      ...(createStore && {
        createStore: (storeLog) => processMetrics.instrumentStore(createStore(storeLog)),
      }),
      nodeId: id,
      nodeIds: this.nodeIds,
      log: options.log,
      isShuttingDown,
      send: (message, msgId) => wire?.send(message, msgId),
      onStart: () => void this.onNodeStarted(),
      onEnd: (failure) => send({ type: 'node.stopped', ...(failure && { failure }) }),
      ...overrides,
    });
    if (!wire) return;
    serveNodeReports(wire, report);
    subscribeNode(wire, id, this.#receive);
  }

  announce(address: string | undefined): void {
    const { program, options } = this.setup;
    const { id, report, hasStopped } = this.context;
    if (program.stores && !this.hasDisk && !this.wire && !options.inMemory) {
      const text =
        'Data is stored in memory only and will be lost when the process exits. To persist it, set dataDir.';
      options.log(text, 'warning');
    }
    const formatReadyMessage = ({ ready, service, actors }: NodeReport) => {
      if (address === undefined && !ready) return undefined;
      const members = service?.members ?? this.nodeIds;
      const name = members.length > 1 ? `${id} of ${members.join(', ')}` : id;
      const readiness = address === undefined ? 'is ready' : `is listening on ${address}`;
      return `${actors ?? program.name}: ${name} ${readiness}`;
    };
    const getReport = () => (hasStopped() ? undefined : report());
    void logClusterEvents(
      this.wire,
      getReport,
      options.log,
      formatReadyMessage,
      this.createObserver?.(),
    );
  }

  /** @param call Set for a call of the application, which has no timeout and is never dropped. */
  deliver(message: unknown, onReply?: (reply: Body) => void, call?: LocalCall): void {
    const { node, context } = this;
    if (context.hasStopped()) throw createStoppedError();
    const { src: dest, body } = (message ?? {}) as Partial<Message>;
    const isRequest = body?.msg_id !== undefined && !this.#oneWayTypes.has(body.type);
    const problem = node ? isRequest && this.getUnavailability?.() : 'This node is still starting';
    if (!node || problem) return this.#reject(message as Message, problem as string, onReply);
    if (isRequest) {
      const { type } = body; // Capture only the type, so that the body can be garbage collected.
      node.expectReply(message as Message, (reply, since) => {
        context.requestMetrics.recordResponse(type, reply, since, call?.count);
        const held = call?.isRead ? undefined : this.holdReply?.();
        if (!held) onReply?.(reply);
        else if (onReply) void held.then(() => onReply(reply));
        else void held.then(() => node.send({ src: context.id, dest: dest!, body: reply }));
        return onReply !== undefined || held !== undefined;
      });
    }
    node.receive(message, call !== undefined);
  }

  async release(): Promise<void> {
    await this.node?.release();
  }

  async stop(): Promise<void> {
    await this.node?.stop();
    this.onNodeStopped?.();
    await this.disconnect();
  }

  protected async disconnect(): Promise<void> {
    await this.wire?.close();
  }

  /** Returns a promise if the next reply has to wait for it. */
  protected holdReply?(): Promise<void> | undefined;

  /** Returns why the node must not answer requests now, if so. */
  protected getUnavailability?(): string | undefined;

  /** Makes the node take requests for any node of its cluster. Returns the function that ends that. */
  protected joinQueueGroup(): (() => void) | undefined {
    return this.wire && joinQueueGroup(this.wire, this.context.id, this.#receive);
  }

  protected createObserver?(): GossipObserver;

  protected onNodeStopped?(): void;

  protected async onNodeStarted(): Promise<void> {
    if (this.wire) await this.wire.session.waitForSubscriptions(); // A rejected subscription fails the start.
    this.context.send({ type: 'node.started' });
  }

  protected async waitForDataDirectory(): Promise<void> {
    const { program, options } = this.setup;
    if (program.dataDir) await waitUntilUnlocked(getNodeDirectory(program.dataDir, options.id));
  }

  protected get hasDisk(): boolean {
    return this.setup.extensions.createStore !== undefined;
  }

  /** Sets `wire` if the node uses NATS. */
  protected async connectToNats(signal: AbortSignal): Promise<void> {
    const { nats, cluster, log } = this.setup.options;
    if (nats === undefined) return;
    const connect = () => NatsSession.connect(nats, cluster, this.context.id, log);
    const { session } = await waitForNats(connect, log, signal);
    this.useTransport(new NatsTransport(session, cluster));
  }

  protected useTransport(wire: NatsTransport): void {
    const { nodes, log } = this.setup.options;
    const { id, send } = this.context;
    this.wire = wire;
    if (nodes === 'auto') return;
    this.#lock = new NodeLock(wire, id, log);
    this.#lock.onReplaced = (failure) => send({ type: 'node.stopped', failure });
  }

  #reject(request: Message | undefined, problem: string, onReply: unknown): void {
    if (onReply) throw new RpcError('temporarily-unavailable', problem);
    const in_reply_to = request?.body?.msg_id;
    if (in_reply_to === undefined || typeof request?.src !== 'string') return;
    const body = { ...errorBody('temporarily-unavailable', problem), in_reply_to };
    this.wire?.send({ src: this.context.id, dest: request.src, body });
  }
}
