import type { Body, EndpointId } from '../../../node/wire/message.ts';
import type { HarnessClock, TimerHandle } from '../time/clock.ts';
import { ClientConnection, type ClientReplyCallback } from './client-connection.ts';
import type { Network } from './network.ts';
import type { ReplyValidator } from './reply-validator.ts';
import type { ProtocolWarningHandler } from './protocol-warnings.ts';

/**
 * The default time that a client waits for a reply, as in Maelstrom. A workload can override it.
 */
export const REPLY_TIMEOUT_MS = 5000;

interface ClientEnvironment {
  /** Calls a request's callback, which can run the code of a custom workload. */
  protect?: (callback: () => void) => void;
  network: Network;
  clock: HarnessClock;
  checkReply: ReplyValidator;
  warn: ProtocolWarningHandler;
}

/** A Maelstrom-style client on the test's network, whose requests can time out. */
export class TestClient {
  readonly id: EndpointId;
  readonly #environment: ClientEnvironment;
  readonly #connection: ClientConnection;
  readonly #timers = new Set<TimerHandle>();

  constructor(id: EndpointId, environment: ClientEnvironment) {
    const { network, checkReply, warn } = environment;
    this.id = id;
    this.#environment = environment;
    this.#connection = new ClientConnection(id, checkReply, warn);
    network.attach(id, ({ src, body }) => void this.#connection.receive(src, body));
  }

  /**
   * Sends a request to `dest`. Calls `onComplete` once, with the reply, or with `undefined` after
   * `timeoutMs`.
   *
   * @param shouldKeepWaiting Called when the timeout expires. Returns whether to restart it.
   */
  request(
    dest: EndpointId,
    body: Body,
    timeoutMs: number,
    onComplete: ClientReplyCallback,
    shouldKeepWaiting?: () => boolean,
  ): void {
    const { clock, network, protect = (callback) => callback() } = this.#environment;
    const onTimeout = (): void => {
      if (!shouldKeepWaiting?.()) return this.#connection.timeOut(request.msg_id);
      this.#timers.delete(timer);
      timer = clock.setTimeout(onTimeout, timeoutMs);
      this.#timers.add(timer);
    };
    let timer = clock.setTimeout(onTimeout, timeoutMs);
    this.#timers.add(timer);
    const request = this.#connection.request(dest, body, (reply, violation) => {
      this.#timers.delete(timer);
      clock.clearTimeout(timer);
      protect(() => onComplete(reply, violation));
    });
    network.send(this.id, dest, request);
  }

  isWaitingFor(node: EndpointId): boolean {
    return this.#connection.isWaitingFor(node);
  }

  /**
   * Detaches the client from the network and discards its pending requests without calling their
   * callbacks.
   */
  disconnect(): void {
    const { clock, network } = this.#environment;
    for (const timer of this.#timers) clock.clearTimeout(timer);
    this.#timers.clear();
    this.#connection.close();
    network.detach(this.id);
  }
}

/** Creates and tracks the clients of a test, named `c0`, `c1`, and so on in creation order. */
export class TestClientRegistry {
  readonly #environment: ClientEnvironment;
  readonly #clients: TestClient[] = [];

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  create(): TestClient {
    const client = new TestClient(`c${this.#clients.length}`, this.#environment);
    this.#clients.push(client);
    return client;
  }

  /** Returns whether any client other than `except` is waiting for a reply from the node. */
  hasPendingRequestTo(node: EndpointId, except?: TestClient): boolean {
    return this.#clients.some((client) => client !== except && client.isWaitingFor(node));
  }

  disconnectAll(): void {
    for (const client of this.#clients) client.disconnect();
  }
}
