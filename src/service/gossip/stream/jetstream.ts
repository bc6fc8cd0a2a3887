import { createHash } from 'node:crypto';
import type { PubAck, StreamConfig, StreamInfo } from '@nats-io/jetstream';
import { UsageError } from '../../../node/wire/usage-error.ts';
import {
  getInitialSize,
  getLimits,
  type JetStreamAccount,
  toLimit,
} from '../../../transport/nats/jetstream-account.ts';
import { CHUNK_HEADER } from '../../../transport/nats/message-chunker.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { getMaxBytes } from './format.ts';
import { DeniedError, hasName, JetStreamApi, NoJetStreamError } from './jetstream-api.ts';

/** The fewest replicas with which a stream outlasts the loss of a server. */
const REPLICAS = 3;

/** How long a start in a JetStream domain listens for the stream of another domain. */
const OTHER_DOMAIN_WAIT_MS = 250;

/** JetStream's error codes. */
const NO_MESSAGE = 10_037;
const NO_STREAM = 10_059;
const WRONG_LAST_SEQUENCE = new Set([10_071, 10_164]);
/** The account, the server, or the stream has no room for a message. */
const FULL = new Set([10_002, 10_023, 10_077]);
/** The account has no room for a stream, or no tier for it, or another stream has its subjects. */
const CANNOT_CREATE = new Set([10_002, 10_027, 10_047, 10_065, 10_113, 10_120, 10_122]);
/** JetStream isn't clustered, or the account has no tier with more replicas. */
const CANNOT_REPLICATE = new Set([10_074, 10_120]);

const NAME_PREFIX = 'maelstate-';

/** The description of a new stream says whose it is, because `app-a` can be a service of the group `app`. */
export const getDescription = (group: string | undefined): string =>
  group === undefined ? 'maelstate service' : `maelstate group ${group}`;

/** The stream has rejected a message for lack of room. */
export class FullError extends Error {}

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
  /** The number of messages on each subject. */
  counts: Record<string, number>;
  bytes: number;
  config: StreamConfig;
  /** Whether the stream has only one replica although its server names a cluster. */
  isUnreplicated: boolean;
}

export const listCopyNames = (subjects: readonly string[]): string[] =>
  subjects.flatMap((subject) => /^copies\.(.+)/.exec(subject)?.[1] ?? []);

export const countReserve = ({ counts }: StreamState): number => counts.reserve ?? 0;

/** A stream's name has at most 255 characters. */
export function getStreamName(cluster: string): string {
  if (cluster.length <= 200) return NAME_PREFIX + cluster;
  return `${NAME_PREFIX}${cluster.slice(0, 150)}-${createHash('sha256').update(cluster).digest('hex')}`;
}

function ignoreDenial(error: unknown): undefined {
  if (!(error instanceof DeniedError)) throw error;
}

/**
 * Returns whether a cluster has a stream, or `undefined` if this user may not ask.
 *
 * @throws Error if JetStream doesn't work.
 */
export const hasStream = (wire: NatsTransport, cluster: string): Promise<boolean | undefined> =>
  new JetStream(wire, cluster).inspect().then(Boolean, ignoreDenial);

/**
 * Returns whether this user can read a cluster's stream, and a service of the group `wire.cluster` may have
 * created it. The streams of the last release don't say who created them.
 *
 * @throws Error if JetStream doesn't work.
 */
export async function mayBeInGroup(wire: NatsTransport, cluster: string): Promise<boolean> {
  const state = await new JetStream(wire, cluster).inspect().catch(ignoreDenial);
  const { description = '' } = state?.config ?? {};
  const isKnown =
    description === getDescription(undefined) || description.startsWith(getDescription(''));
  return state !== undefined && (!isKnown || description === getDescription(wire.cluster));
}

/**
 * Returns the clusters with a stream whose names fit the group `wire.cluster`, or none if this user may not ask.
 *
 * @throws Error if JetStream doesn't work.
 */
export async function listSubclusters(wire: NatsTransport): Promise<string[]> {
  const [api, names] = [new JetStreamApi(wire), [] as string[]];
  for (;;) {
    const page = await api
      .call<{ streams: string[] | null; total: number }>('STREAM.NAMES', { offset: names.length })
      .catch(ignoreDenial);
    if (!page) return [];
    if (page.error) throw new Error(page.error.description);
    names.push(...(page.streams ?? []));
    if (!page.streams?.length || names.length >= page.total) break;
  }
  const found = names.filter((name) => name.startsWith(`${NAME_PREFIX}${wire.cluster}-`));
  return found.map((name) => name.slice(NAME_PREFIX.length)).toSorted();
}

/**
 * The JetStream requests for one cluster's stream, with subjects relative to that stream. They need no
 * consumer. The JetStream client isn't used, because it can't get the next message of a subject this way.
 */
export class JetStream {
  readonly name: string;
  readonly api: JetStreamApi;
  readonly #wire: NatsTransport;
  readonly #prefix: string;
  /** Set when `prepare` has succeeded. */
  #account: JetStreamAccount | undefined;

  constructor(wire: NatsTransport, cluster = wire.cluster) {
    this.#wire = wire;
    this.api = new JetStreamApi(wire);
    this.name = getStreamName(cluster);
    this.#prefix = `maelstate.${cluster}.all.stored.`;
  }

  get maxBytes(): number {
    return getMaxBytes(this.#wire);
  }

  /** Returns `undefined` if the stream doesn't exist. */
  async inspect(): Promise<StreamState | undefined> {
    const { error, created, config, state, cluster } = await this.#call<StreamInfo>('INFO', {
      subjects_filter: `${this.#prefix}>`,
    });
    if (error?.err_code === NO_STREAM) return undefined;
    if (error) throw new Error(error.description);
    // Without a leader, any replica responds, even if it is behind.
    if (cluster?.name && !cluster.leader) throw new Error('the stream has no leader');
    const counts = Object.entries(state.subjects ?? {}).map(
      ([subject, count]) => [subject.slice(this.#prefix.length), count] as const,
    );
    return {
      epoch: `${created} ${cluster?.leader} ${this.#wire.connection.info?.server_id}`,
      first: Math.max(1, state.first_seq),
      last: state.last_seq,
      copyNames: listCopyNames(counts.map(([subject]) => subject)),
      counts: Object.fromEntries(counts),
      bytes: state.bytes,
      config,
      isUnreplicated: Boolean(cluster?.name) && config.num_replicas === 1,
    };
  }

  /**
   * Makes sure that this user can store data in the stream, and creates the stream if it is missing.
   *
   * @param group The name of the service's group, if it has one.
   * @throws NoJetStreamError or UsageError if the user can't, or another error if JetStream is down.
   */
  async prepare(group?: string, beforeCreate?: () => Promise<void>): Promise<void> {
    const { error, ...account } = await this.api.call<JetStreamAccount>('INFO');
    if (error) throw new Error(error.description);
    // Only the permission matters. The server rejects these options, which also match no message.
    if (!this.#account)
      await this.#call('PURGE', { filter: `${this.#prefix}none`, seq: 1, keep: 1 });
    const exists = Boolean(await this.inspect());
    if (exists ? account.domain && (await this.#hasTwin()) : await this.#isElsewhere())
      throw new UsageError(
        `Another JetStream domain has the stream ${this.name}, and a cluster can use only one. Give all of its processes a NATS context with the same jetstream_domain, and remove the stream from the other domains.`,
      );
    if (!exists) {
      await beforeCreate?.();
      await this.#create(account, getDescription(group));
    }
    this.#account = account;
  }

  get isPrepared(): boolean {
    return this.#account !== undefined;
  }

  /** Leaf nodes pass messages to the streams of every domain. Each stream rejects this one. */
  get #probe() {
    return [`${this.#prefix}filler`, 'Nats-Expected-Stream', 'none'] as const;
  }

  /** Returns whether a stream captures the messages, although this domain has none. */
  async #isElsewhere(): Promise<boolean> {
    const [subject, name, value] = this.#probe;
    const isCaptured = await this.api
      .request(subject, '', { [name]: value })
      .then(Boolean, (error) => {
        if (hasName(error, 'NoResponders') || hasName(error, 'TimeoutError')) return false;
        throw error;
      });
    return isCaptured && !(await this.inspect()); // Another process may have been faster.
  }

  /** Returns whether two streams capture the messages. */
  async #hasTwin(): Promise<boolean> {
    const [subject, name, value] = this.#probe;
    const headers = this.#wire.createHeaders();
    headers.set(name, value);
    const options = { strategy: 'timer', maxWait: OTHER_DOMAIN_WAIT_MS, headers } as const;
    let count = 0;
    for await (const _ of await this.#wire.connection.requestMany(subject, '', options)) count++;
    return count > 1;
  }

  /** A full stream rejects new messages, because each message depends on the older ones. */
  async #create(account: JetStreamAccount, description: string): Promise<void> {
    const config = { name: this.name, description, subjects: [`${this.#prefix}>`], discard: 'new' };
    // A leaf server's cluster says nothing about the domain of its hub.
    const mayBeClustered = this.#wire.connection.info?.cluster || this.api.domain;
    for (let replicas = mayBeClustered ? REPLICAS : 1; ; replicas = 1) {
      const size = getInitialSize(getLimits(account, replicas));
      const { error } = await this.#call('CREATE', { ...config, ...size, num_replicas: replicas });
      if (!error || (await this.inspect())) return; // Another process may have been faster.
      if (replicas > 1) continue;
      if (!CANNOT_CREATE.has(error.err_code)) throw new Error(error.description);
      throw new NoJetStreamError(`JetStream can't create the stream (${error.description})`);
    }
  }

  /** Adds the replicas that the cluster couldn't place at first. */
  async replicate(): Promise<'added' | 'unnecessary' | 'impossible'> {
    // Some servers accept the update while the only replica is offline, and then lose its messages.
    const state = await this.inspect();
    if (!state?.isUnreplicated) return 'unnecessary';
    const { error } = await this.#call('UPDATE', { ...state.config, num_replicas: REPLICAS });
    if (error && !CANNOT_REPLICATE.has(error.err_code)) throw new Error(error.description);
    return error ? 'impossible' : 'added';
  }

  /** Whether the account requires a `max_bytes`, and the stream may soon reach it. */
  needsToGrow({ bytes, config }: StreamState, fillerBytes: number): boolean {
    const limits = this.#account && getLimits(this.#account, config.num_replicas);
    if (!limits?.max_bytes_required) return false;
    const isAtLimit = config.max_bytes >= toLimit(limits.storage_max_stream_bytes);
    return !isAtLimit && 2 * (bytes + this.maxBytes) + fillerBytes > toLimit(config.max_bytes);
  }

  /** Doubles `max_bytes`, or raises it as far as the account allows. Returns the new size, if any. */
  async grow(): Promise<number | undefined> {
    const { config } = (await this.inspect())!;
    const allowed = toLimit(
      getLimits(this.#account!, config.num_replicas).storage_max_stream_bytes,
    );
    const size = config.max_bytes;
    for (let step = size; step >= size / 16; step /= 2) {
      const maxBytes = Math.min(Math.ceil(size + step), allowed);
      if (!(await this.#call('UPDATE', { ...config, max_bytes: maxBytes })).error) return maxBytes;
    }
    return undefined;
  }

  /**
   * Returns the message's sequence number, or `undefined` if the subject's last one isn't `after`.
   *
   * @throws FullError
   */
  async publish(subject: string, data: Buffer, after?: number): Promise<number | undefined> {
    const fields: Record<string, string> =
      after === undefined ? {} : { 'Nats-Expected-Last-Subject-Sequence': `${after}` };
    const { error, seq } = await this.api.request<PubAck>(this.#prefix + subject, data, fields);
    if (!error || WRONG_LAST_SEQUENCE.has(error.err_code)) return error ? undefined : seq;
    throw new (FULL.has(error.err_code) ? FullError : Error)(error.description);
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
    const { error } = await this.#call('PURGE', { seq: seq + 1 });
    if (error) throw new Error(error.description);
  }

  /** Deletes one message without overwriting it, for which a current server rewrites megabytes. */
  async delete(seq: number): Promise<void> {
    const { error } = await this.#call('MSG.DELETE', { seq, no_erase: true });
    // Another process may have been faster.
    if (error && (await this.#get({ seq }))) throw new Error(error.description);
  }

  async #get(query: object): Promise<StoredMessage | undefined> {
    // The stream would carry entries across a test's partition.
    if (this.#wire.partitions.isCut) await this.#wire.partitions.waitUntilHealed();
    const { error, message } = await this.#call<GetResponse>('MSG.GET', query);
    if (error?.err_code === NO_MESSAGE) return undefined;
    if (error) throw new Error(error.description);
    const [, header = ''] =
      CHUNK_HEADER_LINE.exec(Buffer.from(message.hdrs ?? '', 'base64').toString()) ?? [];
    return { seq: message.seq, data: Buffer.from(message.data ?? '', 'base64'), header };
  }

  #call<T = object>(operation: string, body: object) {
    return this.api.call<T>(`STREAM.${operation}.${this.name}`, body);
  }
}
