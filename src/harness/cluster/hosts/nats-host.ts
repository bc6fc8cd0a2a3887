import { randomUUID } from 'node:crypto';
import type { Log } from '../../../node/api/log.ts';
import { getPartitionSubject } from '../../../transport/nats/simulated-partitions.ts';
import { getAnyNodeSubject } from '../../../transport/nats/subscribe-node.ts';
import { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { requestNodeLock } from '../../../transport/nats/node-lock.ts';
import { errorCodes } from '../../../node/wire/error-codes.ts';
import type { Body, EndpointId, Message } from '../../../node/wire/message.ts';
import { isClient } from '../network/network.ts';
import { isService } from '../services/services.ts';
import type { PartitionCuts } from '../network/partition-shapes.ts';
import { createNodeViolation } from '../network/protocol-warnings.ts';
import type { Host, HostedNode, NodeCallbacks } from './host.ts';

/** How long a node may take to connect to NATS. This must be shorter than the `init` timeout. */
const CONNECT_TIMEOUT_MS = 8000;

const POLL_MS = 20;

/** Identifies a cluster on a NATS server. */
export interface NatsClusterAddress {
  /** The URL of the NATS server. */
  nats: string;
  cluster: string;
}

/**
 * Hosts nodes that communicate through NATS. The harness observes their traffic and sends them
 * client requests. The nodes are either already running or started and stopped by another `Host`.
 */
export class NatsHost implements Host {
  readonly wire: NatsTransport;
  /** Runs before the connection closes. */
  cleanUp: (() => Promise<void>) | undefined;
  readonly #cluster: string;
  readonly #processes: Host | undefined;
  readonly #nodes = new Map<EndpointId, NodeCallbacks>();
  /** The nodes that are still loading their data, with the `init` request to repeat. No cut affects them. */
  readonly #starting = new Map<EndpointId, Omit<Message, 'dest'> | undefined>();
  readonly #cuts = new Set<PartitionCuts>();
  /**
   * A prefix for client IDs that distinguishes this test's clients from other clients of the
   * cluster.
   */
  readonly #clientIdPrefix = `lab-${randomUUID().slice(0, 8)}-`;

  private constructor(wire: NatsTransport, cluster: string, processes?: Host) {
    this.#cluster = cluster;
    this.#processes = processes;
    this.wire = wire;
    this.wire.listen(`${getAnyNodeSubject(cluster)}.*`, (line) => {
      this.#handleMessage(line as Message);
    });
  }

  /**
   * Connects to the NATS server and returns a host for the cluster.
   *
   * @param log Receives connection status messages.
   * @param processes Starts the node processes. Omit it if the nodes are already running.
   * @throws UsageError if the server is unreachable.
   */
  static async connect(
    { nats, cluster }: NatsClusterAddress,
    log: Log,
    processes?: Host,
  ): Promise<NatsHost> {
    return new NatsHost(
      await NatsTransport.connect(nats, cluster, 'maelstate test', log),
      cluster,
      processes,
    );
  }

  /** Returns the IDs that a running process holds. */
  async findRunningNodes(ids: readonly EndpointId[]): Promise<EndpointId[]> {
    const claims = await Promise.all(
      ids.map((id) => requestNodeLock(this.wire.connection, this.wire.getSubject(id))),
    );
    return ids.filter((_, index) => typeof claims[index] === 'object');
  }

  launch(id: EndpointId, callbacks: NodeCallbacks): HostedNode {
    const process = this.#processes?.launch(id, callbacks);
    this.#nodes.set(id, callbacks);
    this.#starting.set(id, undefined);
    this.#publishPartitions();
    const connected = this.#awaitNode(id, callbacks);
    return {
      deliver: (src, body) => void connected.then(() => this.#deliver(id, src, body)),
      pause: () => process?.pause(),
      resume: () => process?.resume(),
      kill: () => {
        this.#nodes.delete(id);
        process?.kill();
      },
    };
  }

  cut(cuts: PartitionCuts): () => void {
    this.#cuts.add(cuts);
    this.#publishPartitions();
    return () => {
      this.#cuts.delete(cuts);
      this.#publishPartitions();
    };
  }

  async close(): Promise<void> {
    await this.cleanUp?.();
    await this.wire.close();
  }

  /**
   * Forwards messages from this test's nodes to the harness, except for messages to other clients.
   */
  #handleMessage({ src, dest, body }: Message): void {
    const node = this.#nodes.get(src);
    if (!node) return; // The sender is not a running node of this test.
    const isToTestClient = dest.startsWith(this.#clientIdPrefix);
    if (!isToTestClient && !this.#nodes.has(dest) && !isService(dest)) return;
    const init = this.#starting.get(src);
    if (init && dest === this.#clientIdPrefix + init.src) {
      if (body['code'] === errorCodes['temporarily-unavailable'])
        return void setTimeout(() => this.#deliver(src, init.src, init.body), POLL_MS);
      this.#starting.delete(src);
      this.#publishPartitions();
    }
    node.onMessage({
      src,
      dest: isToTestClient ? dest.slice(this.#clientIdPrefix.length) : dest,
      body,
    });
  }

  /**
   * Publishes a message from a client or service. Messages between nodes were already delivered by
   * NATS.
   */
  #deliver(dest: EndpointId, src: EndpointId, body: Body): void {
    if (body.type === 'init') this.#starting.set(dest, { src, body });
    if (isClient(src)) this.wire.send({ src: this.#clientIdPrefix + src, dest, body });
    else if (isService(src)) this.wire.send({ src, dest, body });
  }

  async #awaitNode(id: EndpointId, { onFailure }: NodeCallbacks): Promise<void> {
    const subject = this.wire.getSubject(id);
    const deadline = performance.now() + CONNECT_TIMEOUT_MS;
    while (this.#nodes.has(id) && performance.now() < deadline) {
      const claim = await requestNodeLock(this.wire.connection, subject);
      if (typeof claim === 'object') return;
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    if (!this.#nodes.has(id)) return;
    const description = `is not connected to NATS as a member of cluster "${this.#cluster}"`;
    const advice = `Start the node with: maelstate run FILE --nats URL --cluster ${this.#cluster} --id ${id} --nodes …`;
    onFailure(createNodeViolation('broken rule', id, description, advice));
  }

  /** Sends each node the list of peers whose messages it must drop. */
  #publishPartitions(): void {
    for (const id of this.#nodes.keys()) {
      const blocked = [...this.#cuts]
        .flatMap((cuts) => cuts[id] ?? [])
        .filter((peer) => !this.#starting.has(peer) && !this.#starting.has(id));
      this.wire.publish(getPartitionSubject(this.wire.getSubject(id)), JSON.stringify({ blocked }));
    }
  }
}
