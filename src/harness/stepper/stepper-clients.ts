import type { Body, EndpointId, Message } from '../../node/wire/message.ts';
import type { Finding } from '../checkers/finding.ts';
import { ClientConnection } from '../cluster/network/client-connection.ts';
import { withShortName } from '../cluster/network/protocol-warnings.ts';
import { getReplyValidator } from '../cluster/network/reply-validator.ts';
import { NodeSetup, SETUP_CLIENT } from '../cluster/node-setup.ts';
import type { HistoryEvent } from '../history/history.ts';
import { Worker } from '../runner/worker.ts';
import type { Operation, Workload } from '../workloads/workload.ts';
import { formatOperationText } from './operation-text.ts';

/**
 * Returns the ID of the client that performs an operation in the model checker, and in a scenario
 * with `new-clients`. Nodes therefore receive the same requests when a trace is replayed.
 *
 * @param earlierOperations The number of operations that were invoked before this one.
 */
export const getClientId = (earlierOperations: number): EndpointId => `c${earlierOperations + 1}`;

/** A worker and its current operation. */
interface NodeClient {
  worker: Worker;
  /** The operation as text. */
  question: string;
  connection: ClientConnection;
}

interface ClientsOptions {
  workload: Workload;
  ask: (client: EndpointId, node: EndpointId, body: Body) => void;
  /** Called for each reply to a workload operation. `question` is the operation as text. */
  onAnswer: (node: EndpointId, question: string, reply: Body) => void;
}

/** The clients of a `Stepper`. Requests and replies are delivered immediately, without a step. */
export class StepperClients {
  readonly history: HistoryEvent[] = [];
  /**
   * Whether each operation has its own client, whose message IDs begin at 1. Otherwise, each worker
   * is one client, and one counter numbers all requests. Saved scenarios depend on both rules.
   */
  hasNewClients = false;
  #requestCount = 0;
  readonly #options: ClientsOptions;
  /** The malformed replies, failed setup requests, and messages to unknown destinations. */
  readonly violations: Finding[] = [];
  readonly #connections = new Map<EndpointId, ClientConnection>();
  /** The setup of each node's current start. */
  readonly #setups = new Map<EndpointId, NodeSetup>();
  /** The most recent worker of each node. It keeps its session between operations. */
  readonly #clientsByNode = new Map<EndpointId, NodeClient>();
  /** Pending workload requests, excluding those whose target node has since been killed. */
  #pendingRequests: readonly { node: EndpointId }[] = [];
  /** The nodes for which the request that follows `init` is held back. */
  readonly #heldSetups = new Set<EndpointId>();
  /** The target node of each process in the history. */
  readonly #nodes: EndpointId[] = [];

  constructor(options: ClientsOptions) {
    this.#options = options;
  }

  /** The number of requests that running nodes haven't replied to, including setup requests. */
  get waiting(): number {
    const setups = [...this.#setups.values()].filter(({ pendingType }) => pendingType);
    return this.#pendingRequests.length + setups.length;
  }

  /** Returns whether a client exists. A client is created for its first request. */
  has(client: EndpointId): boolean {
    return client === SETUP_CLIENT || this.#connections.has(client);
  }

  getNodeForProcess(process: number): EndpointId {
    return this.#nodes[process] ?? '';
  }

  isWaitingFor(id: EndpointId): boolean {
    return this.#pendingRequests.some(({ node }) => node === id);
  }

  /** Returns the type of the setup request that a node hasn't replied to, if any. */
  getPendingSetup(id: EndpointId): string | undefined {
    return this.#setups.get(id)?.pendingType;
  }

  /** Stops waiting for a killed node, which may never reply. */
  stopWaitingFor(id: EndpointId): void {
    this.#pendingRequests = this.#pendingRequests.filter(({ node }) => node !== id);
    this.#setups.delete(id);
    this.#heldSetups.delete(id);
  }

  /**
   * Sends setup requests to a node that has just started. They aren't recorded in the history.
   *
   * @param isInitOnly Whether to hold back the request that follows `init` until `resumeSetup`.
   */
  setUp(node: EndpointId, requests: readonly Body[], isInitOnly: boolean): void {
    if (isInitOnly) this.#heldSetups.add(node);
    else this.#heldSetups.delete(node);
    this.#setups.set(node, new NodeSetup(node, requests, this.#checkReply));
    this.#continueSetup(node);
  }

  isSetupHeld(node: EndpointId): boolean {
    return this.#heldSetups.has(node);
  }

  resumeSetup(node: EndpointId): void {
    this.#heldSetups.delete(node);
    this.#continueSetup(node);
  }

  /**
   * Performs a workload operation, which may take several requests. If the node's worker is still
   * busy, uses a new worker.
   */
  perform(node: EndpointId, operation: Operation, isFinal: boolean, done = () => {}): void {
    const previous = this.#clientsByNode.get(node);
    const client = previous && !previous.worker.busy ? previous : this.#createClient(node);
    this.#clientsByNode.set(node, client);
    if (this.hasNewClients && client === previous)
      client.connection = this.#connect(this.#connections.size);
    client.question = formatOperationText(this.#options.workload, operation);
    client.worker.perform(operation, isFinal, done);
  }

  /** Consumes a message if it is addressed to a client, and returns whether it was. */
  receive({ src, dest, body }: Message): boolean {
    if (!/^c\d/.test(dest)) return false;
    const setup = dest === SETUP_CLIENT ? this.#setups.get(src) : undefined;
    if (setup?.pendingType) {
      setup.receive(body);
      if (setup.violation) this.violations.push(setup.violation);
      if (!this.isSetupHeld(src)) this.#continueSetup(src);
    } else this.#connections.get(dest)?.receive(src, body);
    return true;
  }

  get #checkReply() {
    return getReplyValidator(this.#options.workload.replies);
  }

  /** The ID of the next request, or `undefined` if each client numbers its own. */
  get #nextMsgId(): number | undefined {
    return this.hasNewClients ? undefined : this.#requestCount + 1;
  }

  #send(client: EndpointId, node: EndpointId, request: Body): void {
    this.#requestCount++;
    this.#options.ask(client, node, request);
  }

  #continueSetup(node: EndpointId): void {
    const request = this.#setups.get(node)?.takeRequest(this.#nextMsgId);
    if (request) this.#send(SETUP_CLIENT, node, request);
  }

  #connect(index: number): ClientConnection {
    const connection = new ClientConnection(getClientId(index), this.#checkReply);
    this.#connections.set(connection.id, connection);
    return connection;
  }

  #createClient(node: EndpointId): NodeClient {
    const { workload, onAnswer } = this.#options;
    const firstConnection = this.#connect(
      this.hasNewClients ? this.#connections.size : this.#nodes.length,
    );
    const allocateProcess = () => this.#nodes.push(node) - 1;
    const worker = new Worker({
      process: allocateProcess(),
      node,
      workload,
      replyTimeoutMs: Infinity,
      record: (event) => {
        const index = this.history.length;
        this.history.push({ index, time: index, ...event });
      },
      createClient: () => ({
        request: (_, body, __, settle) => {
          const { connection } = client;
          const pending = { node };
          this.#pendingRequests = [...this.#pendingRequests, pending];
          const request = connection.request(
            node,
            body,
            (reply, violation) => {
              this.#pendingRequests = this.#pendingRequests.filter((other) => other !== pending);
              onAnswer(node, client.question, reply!);
              settle(reply, violation);
            },
            this.#nextMsgId,
          );
          this.#send(connection.id, node, request);
        },
        disconnect: () => {},
      }),
      nextProcess: allocateProcess,
      warn: (_, violation) => this.violations.push(withShortName(violation)),
    });
    const client = { worker, question: '', connection: firstConnection };
    return client;
  }
}
