import { setTimeout as delay } from 'node:timers/promises';
import type { ConnectionOptions, headers, NatsConnection } from '@nats-io/transport-node';
import type { Log } from '../../node/api/log.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import { type ConnectOptions, connectToNats, explainSubscriptionLimit } from './connect-to-nats.ts';
import { CHUNK_HEADER, type MessageChunk, MessageChunker } from './message-chunker.ts';
import { waitForServer } from './probe-subject.ts';
import { assertSubjectToken } from './subject-token.ts';
import { SubscriptionList } from './subscription-list.ts';

/**
 * Messages are dropped while the server hasn't confirmed more than this many sent bytes. The largest
 * message doesn't count, or it would cause the loss of the next messages on a healthy link.
 */
const MAX_UNCONFIRMED_BYTES = 8 * 1024 * 1024;

/** Request a confirmation after this many bytes. Each confirmation costs as much as a message. */
const CONFIRM_THRESHOLD_BYTES = 1024 * 1024;

/** A kind of problem that is logged only on its first occurrence. */
type ProblemKind = 'unreadable' | 'lost' | 'unhandled';

export type SessionOptions = ConnectionOptions & { isSupervised?: boolean };

/** Opens a connection that can use `moreServers` in addition to the configured ones. */
type Dial = (moreServers: string[], overrides?: ConnectOptions) => Promise<NatsConnection>;

/**
 * A process's connection to NATS, which outlasts outages and replacements of the client. The transports
 * of several clusters can share it. Messages are dropped while the connection is down, and their number
 * is logged after it reconnects.
 */
export class NatsSession {
  /** The client's function, which is loaded with the first connection. */
  readonly createHeaders: typeof headers;
  readonly subscriptions = new SubscriptionList();
  /** Called on a disconnect. Messages are dropped until `open()` is called. */
  onDisconnect = (): void => {};
  /** Called on a reconnect. A replacement callback must call `open()` to resume messaging. */
  onReconnect = (): void => this.open();
  /** Called if an error, such as an authentication failure, permanently breaks the connection. */
  onFatalError = (_reason: string): void => {};
  #connection: NatsConnection;
  /** The servers that the cluster had advertised when a connection was last replaced. */
  #advertisedServers: string[] = [];
  readonly #dial: Dial;
  readonly #closeController = new AbortController();
  readonly #log: Log;
  readonly #chunker = new MessageChunker();
  /** The problems that were logged since the last disconnect or reconnect. */
  readonly #loggedProblems = new Set<ProblemKind>();
  #isOpen = true;
  /** The last error logged while reconnecting. */
  #lastReconnectError = '';
  #lostSinceDisconnect = 0;
  /** The sent bytes that the server hasn't confirmed, and those for which that wasn't requested yet. */
  #backlog = { bytes: 0, unrequestedBytes: 0, largestMessage: 0 };

  private constructor(
    connection: NatsConnection,
    dial: Dial,
    log: Log,
    createHeaders: typeof headers,
  ) {
    this.#connection = connection;
    this.#dial = dial;
    this.#log = log;
    this.createHeaders = createHeaders;
  }

  /**
   * @param cluster The cluster whose subjects carry the responses to this session's requests.
   * @param name The connection name shown in the server's monitoring data.
   * @param options With `isSupervised`, the caller handles the client's status events, and calls
   *   `suspend()` and `open()`. The other options are the client's.
   * @throws UsageError if the connection fails or `cluster` isn't a valid subject token.
   */
  static async connect(
    url: string,
    cluster: string,
    name: string,
    log: Log,
    { isSupervised, ...options }: SessionOptions = {},
  ): Promise<NatsSession> {
    assertSubjectToken(cluster);
    const inbox = `maelstate.${cluster}.inbox`;
    const dial: Dial = (moreServers, overrides) =>
      connectToNats([url, ...moreServers].join(), `${cluster} ${name}`, inbox, {
        ...options,
        ...overrides,
      });
    const connection = await dial([]);
    const { headers } = await import('./nats-library.ts');
    const session = new NatsSession(connection, dial, log, headers);
    if (!isSupervised) void session.#watchStatus();
    return session;
  }

  /** The current connection. Don't keep it or subscribe on it if it can be replaced. */
  get connection(): NatsConnection {
    return this.#connection;
  }

  /** Repeats the subscriptions to these subjects, which NATS has denied. */
  resubscribe(subjects: readonly string[]): void {
    this.subscriptions.repeat(this.connection, subjects);
  }

  /** Like `write`, but returns `false` and drops the message if NATS is disconnected or can't keep up. */
  publish(subject: string, text: string, reply?: string): boolean {
    if (this.#isOpen && this.connection.isClosed()) return true;
    const { bytes, largestMessage } = this.#backlog;
    if (this.#isOpen && bytes - largestMessage <= MAX_UNCONFIRMED_BYTES) {
      this.write(subject, text, reply);
      return true;
    }
    this.#lostSinceDisconnect++;
    this.logOnce('lost', 'Dropping messages because NATS is disconnected or cannot keep up');
    return false;
  }

  /** Publishes whatever the backlog is. Resolves to `true` when the server has received the message. */
  async publishAndConfirm(subject: string, chunk: Uint8Array | MessageChunk): Promise<boolean> {
    try {
      if ('header' in chunk) this.#writeChunk(subject, chunk);
      else this.connection.publish(subject, chunk);
      await this.connection.flush();
      return true;
    } catch {
      return false; // The connection is lost.
    }
  }

  /**
   * Publishes text, in chunks if necessary, even while the session isn't open.
   *
   * @throws RpcError if `reply` is set and the message is too large. Such a message can't be split,
   *   because a queue group could deliver its chunks to different nodes.
   */
  write(subject: string, text: string, reply?: string): void {
    const data = Buffer.from(text);
    const { max_payload: limit = Infinity } = this.connection.info ?? {};
    if (data.length <= limit) {
      this.connection.publish(subject, data, reply === undefined ? {} : { reply });
      this.#addToBacklog(data.length);
    } else if (reply !== undefined) {
      const problem = `The request is ${data.length} bytes, which exceeds the NATS max_payload of ${limit} bytes.`;
      throw new RpcError('malformed-request', problem);
    } else {
      // Leave space for headers, which count toward the limit.
      for (const chunk of this.#chunker.split(data, Math.floor(limit / 2))) {
        this.#writeChunk(subject, chunk);
        this.#addToBacklog(chunk.data.length);
      }
    }
    this.#backlog.largestMessage = Math.max(this.#backlog.largestMessage, data.length);
  }

  #writeChunk(subject: string, { data, header }: MessageChunk): void {
    const chunkHeaders = this.createHeaders();
    chunkHeaders.set(CHUNK_HEADER, header);
    this.connection.publish(subject, data, { headers: chunkHeaders });
  }

  /** The sent bytes that the server hasn't confirmed. Up to a megabyte stays unconfirmed when idle. */
  get unconfirmedBytes(): number {
    return this.#backlog.bytes;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Stops sending and receiving messages until `open()` is called. */
  suspend(reason: string): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#lastReconnectError = '';
    this.#lostSinceDisconnect = 0;
    this.#loggedProblems.clear();
    this.logOnce(
      'lost',
      `Disconnected from NATS (${reason}). Messages will be dropped until the connection is restored.`,
    );
  }

  /** Resumes sending and receiving messages after a reconnect. */
  open(): void {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.#loggedProblems.clear();
    this.#log(
      `Reconnected to NATS. Messages dropped while disconnected: ${this.#lostSinceDisconnect}`,
    );
  }

  /**
   * Closes the connection, waits until a server accepts a new one, and repeats all subscriptions.
   *
   * @throws UsageError if the settings can't be read, or the session is closed first.
   */
  async replaceConnection(): Promise<void> {
    this.#advertisedServers = this.connection.info?.connect_urls ?? this.#advertisedServers;
    await this.connection.close();
    const connection = await this.#dial(this.#advertisedServers, {
      // Each failed call of `connect()` would leave its socket to a hung server open.
      waitOnFirstConnect: true,
      signal: this.#closeController.signal,
    });
    if (this.#closeController.signal.aborted) return connection.close();
    this.#connection = connection;
    this.#backlog = { bytes: 0, unrequestedBytes: 0, largestMessage: 0 };
    this.subscriptions.repeat(connection);
  }

  /** Resolves when the server has accepted or rejected the subscriptions, or the connection has failed. */
  async waitForSubscriptions(): Promise<void> {
    await Promise.race([waitForServer(this.connection), this.connection.closed()]).catch(() => {});
  }

  /** Closes the connection after in-flight messages are delivered, waiting at most `timeoutMs`. */
  async close(timeoutMs = 500): Promise<void> {
    this.#closeController.abort();
    const timeoutController = new AbortController();
    // Avoid `connection.drain()`, which causes an uncatchable rejection if the server disconnects.
    const flushed = this.subscriptions
      .drain()
      .then(() => this.connection.flush()) // Never settles if the server is already down.
      .catch(() => {});
    await Promise.race([
      flushed,
      delay(timeoutMs, null, { signal: timeoutController.signal }).catch(() => {}),
    ]);
    timeoutController.abort();
    await this.connection.close();
  }

  /** Sends a PING for each megabyte. The server's PONG confirms that it received all earlier data. */
  #addToBacklog(bytes: number): void {
    const backlog = this.#backlog;
    backlog.bytes += bytes;
    const requested = (backlog.unrequestedBytes += bytes);
    if (requested < CONFIRM_THRESHOLD_BYTES) return;
    backlog.unrequestedBytes = 0;
    const done = () => {
      backlog.bytes -= requested;
      backlog.largestMessage = Math.min(backlog.largestMessage, backlog.bytes);
    };
    this.connection.flush().then(done, done);
  }

  logOnce(problem: ProblemKind, text: string, level: 'warning' | 'error' = 'warning'): void {
    if (this.#loggedProblems.has(problem)) return;
    this.#loggedProblems.add(problem);
    this.#log(text, level);
  }

  async #watchStatus(): Promise<void> {
    void this.connection.closed().then((error) => {
      if (error) this.onFatalError(`The NATS connection closed permanently: ${error.message}`);
    });
    for await (const status of this.connection.status()) {
      switch (status.type) {
        case 'disconnect':
          this.suspend(status.server);
          this.onDisconnect();
          break;
        case 'reconnect':
          this.onReconnect();
          break;
        case 'error': {
          this.#logConnectionError(status.error);
          const problem = explainSubscriptionLimit(status.error);
          if (problem) this.onFatalError(problem);
          break;
        }
      }
    }
  }

  #logConnectionError({ message }: Error): void {
    if (!this.#isOpen) {
      // The same error recurs on every reconnection attempt.
      if (message === this.#lastReconnectError) return;
      this.#lastReconnectError = message;
    }
    this.#log(`NATS: ${message}`, 'warning');
  }
}
