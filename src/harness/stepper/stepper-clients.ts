import type { Body, EndpointId, Message } from '../../node/wire/message.ts';
import type { HistoryEvent } from '../history/history.ts';
import { Worker } from '../runner/worker.ts';
import type { Operation, Workload } from '../workloads/workload.ts';
import { formatOperationText } from './operation-text.ts';

/** The client that sends setup requests, which aren't recorded in the history. */
const SETUP_CLIENT = 'c0';

interface ClientsOptions {
  workload: Workload;
  ask: (client: EndpointId, node: EndpointId, body: Body) => void;
  /** Called for each reply to a workload operation. `question` is the operation as text. */
  onAnswer: (node: EndpointId, question: string, reply: Body) => void;
}

/** The clients of a `Stepper`. Requests and replies are delivered immediately, without a step. */
export class StepperClients {
  readonly history: HistoryEvent[] = [];
  readonly #options: ClientsOptions;
  readonly #replyCallbacks = new Map<number, (reply: Body) => void>();
  /** The most recent client of each node, with its operation as text. */
  readonly #clientsByNode = new Map<EndpointId, { worker: Worker; question: string }>();
  /** Pending workload requests, excluding those whose target node has since been killed. */
  #pendingRequests: readonly { node: EndpointId }[] = [];
  #lastMsgId = 0;
  /** The target node of each process in the history. */
  readonly #nodes: EndpointId[] = [];

  constructor(options: ClientsOptions) {
    this.#options = options;
  }

  /** The number of requests that have no reply yet. */
  get waiting(): number {
    return this.#replyCallbacks.size;
  }

  getNodeForProcess(process: number): EndpointId {
    return this.#nodes[process] ?? '';
  }

  isWaitingFor(id: EndpointId): boolean {
    return this.#pendingRequests.some(({ node }) => node === id);
  }

  /** Stops waiting for a killed node, which may never reply. */
  stopWaitingFor(id: EndpointId): void {
    this.#pendingRequests = this.#pendingRequests.filter(({ node }) => node !== id);
  }

  /** Sends a setup request, which isn't recorded in the history. */
  request(node: EndpointId, body: Body, settle = (_reply: Body) => {}): void {
    this.#request(SETUP_CLIENT, node, body, settle);
  }

  /**
   * Performs a workload operation, which may take several requests. If the node's client is still
   * busy, uses a new client.
   */
  perform(node: EndpointId, operation: Operation, isFinal: boolean): void {
    const previous = this.#clientsByNode.get(node);
    const nodeClient = previous && !previous.worker.busy ? previous : this.#createClient(node);
    this.#clientsByNode.set(node, nodeClient);
    nodeClient.question = formatOperationText(this.#options.workload, operation);
    nodeClient.worker.perform(operation, isFinal, () => {});
  }

  #createClient(node: EndpointId): { worker: Worker; question: string } {
    const { workload, onAnswer } = this.#options;
    const allocateProcess = () => this.#nodes.push(node) - 1;
    const process = allocateProcess();
    const worker = new Worker({
      process,
      node,
      workload,
      replyTimeoutMs: Infinity,
      record: (event) => {
        const index = this.history.length;
        this.history.push({ index, time: index, ...event });
      },
      createClient: () => ({
        request: (_, body, __, settle) => {
          const request = { node };
          this.#pendingRequests = [...this.#pendingRequests, request];
          this.#request(`c${process + 1}`, node, body, (reply) => {
            this.#pendingRequests = this.#pendingRequests.filter((other) => other !== request);
            onAnswer(node, nodeClient.question, reply);
            settle(reply);
          });
        },
        disconnect: () => {},
      }),
      nextProcess: allocateProcess,
    });
    const nodeClient = { worker, question: '' };
    return nodeClient;
  }

  /** Consumes a message if it is addressed to a client, and returns whether it was. */
  receive({ dest, body }: Message): boolean {
    if (!/^c\d/.test(dest)) return false;
    const msgId = body.in_reply_to ?? 0;
    const settle = this.#replyCallbacks.get(msgId);
    this.#replyCallbacks.delete(msgId);
    settle?.(body);
    return true;
  }

  #request(client: EndpointId, node: EndpointId, body: Body, settle: (reply: Body) => void): void {
    const msgId = ++this.#lastMsgId;
    this.#replyCallbacks.set(msgId, settle);
    this.#options.ask(client, node, { ...body, msg_id: msgId });
  }
}
