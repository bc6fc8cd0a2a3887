import { createHash } from 'node:crypto';
import type { ApiError, PubAck, StreamConfig, StreamInfo } from '@nats-io/jetstream';
import { CHUNK_HEADER } from '../../../transport/nats/message-chunker.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { getMaxBytes } from './format.ts';

/** The first timeout of a request. It doubles after each miss, because a large message may need longer. */
const MIN_TIMEOUT_MS = 2000;
const MAX_TIMEOUT_MS = 16_000;

/** The fewest replicas with which a stream outlasts the loss of a server. */
const REPLICAS = 3;

/** JetStream's error codes. */
const NO_MESSAGE = 10_037;
const NOT_ENABLED_FOR_ACCOUNT = 10_039;
const NO_STREAM = 10_059;
const WRONG_LAST_SEQUENCE = new Set([10_071, 10_164]);

/** The server has no JetStream, or this user may not use it. */
export class NoJetStreamError extends Error {}

type GetResponse = { message: { seq: number; data?: string; hdrs?: string } };

const CHUNK_HEADER_LINE = new RegExp(`^${CHUNK_HEADER}: *(.*)`, 'm');

export interface StoredMessage {
  seq: number;
  data: Buffer;
  /** The header of a `MessageChunk`, or an empty string. */
  header: string;
}

export interface StreamState {
  /** Changes if the stream may have lost messages whose numbers it can use again. */
  epoch: string;
  first: number;
  last: number;
  /** The names of the subjects `copies.NAME` that have messages. */
  copyNames: string[];
  /** The stream's settings, if it has only one replica although JetStream is clustered. */
  unreplicated: StreamConfig | undefined;
}

/** A stream's name has at most 255 characters. */
function getStreamName(cluster: string): string {
  if (cluster.length <= 200) return `maelstate-${cluster}`;
  return `maelstate-${cluster.slice(0, 150)}-${createHash('sha256').update(cluster).digest('hex')}`;
}

const hasName = (error: unknown, name: string) =>
  [error, (error as Error).cause].some((each) => (each as Error | undefined)?.name === name);

/**
 * The JetStream requests for one cluster's stream, with subjects relative to that stream. They need no
 * consumer. The JetStream client isn't used, because it can't get the next message of a subject this way.
 */
export class JetStream {
  readonly name: string;
  /** The number of responses so far. */
  responseCount = 0;
  readonly #wire: NatsTransport;
  readonly #prefix: string;
  #timeoutMs = MIN_TIMEOUT_MS;

  constructor(wire: NatsTransport) {
    this.#wire = wire;
    this.name = getStreamName(wire.cluster);
    this.#prefix = `maelstate.${wire.cluster}.all.stored.`;
  }

  get maxBytes(): number {
    return getMaxBytes(this.#wire);
  }

  /**
   * Returns `undefined` if the stream doesn't exist.
   *
   * @throws NoJetStreamError, or another error if JetStream exists but doesn't work
   */
  async inspect(): Promise<StreamState | undefined> {
    const copies = `${this.#prefix}copies.`;
    const { error, created, config, state, cluster } = await this.#call<StreamInfo>('INFO', {
      subjects_filter: `${copies}>`,
    }).catch(this.#explain);
    if (error?.err_code === NO_STREAM) return undefined;
    if (error?.err_code === NOT_ENABLED_FOR_ACCOUNT)
      throw new NoJetStreamError('this NATS account has no JetStream');
    if (error) throw new Error(error.description);
    // Without a leader, any replica responds, even if it is behind.
    if (cluster?.name && !cluster.leader) throw new Error('the stream has no leader');
    return {
      epoch: `${created} ${cluster?.leader} ${this.#wire.connection.info?.server_id}`,
      first: Math.max(1, state.first_seq),
      last: state.last_seq,
      copyNames: Object.keys(state.subjects ?? {}).map((subject) => subject.slice(copies.length)),
      unreplicated: cluster?.name && config.num_replicas === 1 ? config : undefined,
    };
  }

  /** A full stream rejects new messages, because each message depends on the older ones. */
  async create(): Promise<void> {
    const config = { name: this.name, subjects: [`${this.#prefix}>`], discard: 'new' };
    for (let replicas = this.#wire.connection.info?.cluster ? REPLICAS : 1; ; replicas = 1) {
      const body = { ...config, num_replicas: replicas };
      const { error } = await this.#call('CREATE', body).catch(this.#explain);
      if (!error || (await this.inspect())) return; // Another process may have been faster.
      if (replicas === 1) throw new Error(error.description);
    }
  }

  /** Adds the replicas that the cluster couldn't place at first. Returns whether any were missing. */
  async replicate(): Promise<boolean> {
    // Some servers accept the update while the only replica is offline, and then lose its messages.
    const config = (await this.inspect())?.unreplicated;
    if (!config) return false;
    const { error } = await this.#call('UPDATE', { ...config, num_replicas: REPLICAS }).catch(
      (reason: unknown) => {
        if (!hasName(reason, 'PermissionViolationError')) throw reason;
        throw new NoJetStreamError(`no permission for $JS.API.STREAM.UPDATE.${this.name}`);
      },
    );
    if (error) throw new Error(error.description);
    return true;
  }

  /** Returns the message's sequence number, or `undefined` if the subject's last one isn't `after`. */
  async publish(subject: string, data: Buffer, after?: number): Promise<number | undefined> {
    const { error, seq } = await this.#request<PubAck>(this.#prefix + subject, data, after);
    if (error && !WRONG_LAST_SEQUENCE.has(error.err_code)) throw new Error(error.description);
    return error ? undefined : seq;
  }

  getLast(subject: string): Promise<StoredMessage | undefined> {
    return this.#get({ last_by_subj: this.#prefix + subject });
  }

  /** Returns the subject's first message whose sequence number is above `after`. */
  getNext(subject: string, after: number): Promise<StoredMessage | undefined> {
    return this.#get({ seq: after + 1, next_by_subj: this.#prefix + subject });
  }

  /** Deletes the messages through `seq`. The file that has the next message can keep their bytes. */
  async purge(seq: number): Promise<void> {
    const { error } = await this.#call('PURGE', { seq: seq + 1 }).catch((reason: unknown) => {
      if (!hasName(reason, 'PermissionViolationError')) throw reason;
      throw new Error(
        `this NATS user needs permission to publish to $JS.API.STREAM.PURGE.${this.name}`,
      );
    });
    if (error) throw new Error(error.description);
  }

  /** Deletes one message without overwriting it, for which a current server rewrites megabytes. */
  async delete(seq: number): Promise<void> {
    const { error } = await this.#call('MSG.DELETE', { seq, no_erase: true });
    // Another process may have been faster.
    if (error && (await this.#get({ seq }))) throw new Error(error.description);
  }

  async #get(query: object): Promise<StoredMessage | undefined> {
    const { error, message } = await this.#call<GetResponse>('MSG.GET', query);
    if (error?.err_code === NO_MESSAGE) return undefined;
    if (error) throw new Error(error.description);
    const [, header = ''] =
      CHUNK_HEADER_LINE.exec(Buffer.from(message.hdrs ?? '', 'base64').toString()) ?? [];
    return { seq: message.seq, data: Buffer.from(message.data ?? '', 'base64'), header };
  }

  #call<T = object>(operation: string, body: object) {
    return this.#request<T>(`$JS.API.STREAM.${operation}.${this.name}`, JSON.stringify(body));
  }

  async #request<T>(subject: string, data: string | Buffer, after?: number) {
    // This response is always small.
    const isInspection = subject.startsWith('$JS.API.STREAM.INFO');
    const timeout = isInspection ? MIN_TIMEOUT_MS : this.#timeoutMs;
    const headers = after === undefined ? undefined : this.#wire.createHeaders();
    headers?.set('Nats-Expected-Last-Subject-Sequence', String(after));
    try {
      const options = { timeout, ...(headers && { headers }) };
      const response = await this.#wire.connection.request(subject, data, options);
      this.responseCount++;
      return response.json<T & { error?: ApiError }>();
    } catch (error) {
      if (!isInspection && hasName(error, 'TimeoutError'))
        this.#timeoutMs = Math.min(2 * timeout, MAX_TIMEOUT_MS);
      throw error;
    }
  }

  /** Throws a `NoJetStreamError` if the failure of a request shows that, and else the same error. */
  readonly #explain = (error: unknown): never => {
    if (hasName(error, 'PermissionViolationError'))
      throw new NoJetStreamError('this NATS user has no permission to use JetStream');
    // A monitoring tool that subscribes to all subjects turns "no responders" into a timeout.
    const hasNoResponse = hasName(error, 'NoResponders') || hasName(error, 'TimeoutError');
    if (hasNoResponse && this.#wire.isOpen && !this.#wire.connection.info?.jetstream)
      throw new NoJetStreamError('the NATS server has no JetStream');
    throw error;
  };
}
