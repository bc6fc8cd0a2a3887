import { setTimeout as delay } from 'node:timers/promises';
import { type Actor, createActor, waitFor } from 'xstate';
import type { Log } from '../../../node/api/log.ts';
import { UsageError } from '../../../node/wire/usage-error.ts';
import {
  covers,
  type ReplicatedLog,
  type VersionVector,
} from '../../../replication/gossip/crdts/replicated-log.ts';
import type { NatsTransport } from '../../../transport/nats/nats-transport.ts';
import { realClock } from '../../common/fake-timers.ts';
import type { ProgressTracker } from '../watch/progress-tracker.ts';
import { DeniedError, NoJetStreamError } from './jetstream-api.ts';
import { JetStream } from './jetstream.ts';
import {
  classify,
  READ_INTERVAL_MS,
  RETRY_MS,
  streamMachine,
  UNAVAILABLE_RETRY_MS,
} from './stream-machine.ts';
import { type StreamNode, StreamReader } from './stream-reader.ts';
import { StreamWriter } from './stream-writer.ts';

/** How long a stop retries after errors, and how long it waits for one response. */
const FLUSH_TIMEOUT_MS = 3000;

interface SyncOptions extends StreamNode {
  wire: NatsTransport;
  /** A process with a disk uses an existing stream. It doesn't create one. */
  hasDisk: boolean;
  /** Whether that disk has the data of an earlier process that was ready. */
  hasOwnData?: boolean;
  progress: ProgressTracker;
  isHub(): boolean;
  log: Log;
  /** The name of the service's group, if it has one. */
  group?: string | undefined;
  /** Runs before this process creates the stream. It can throw a `UsageError` to refuse. */
  beforeCreate?: () => Promise<void>;
}

/** Loads a node's log from its cluster's JetStream stream, and stores it there in the background. */
export class StreamSync {
  readonly #options: SyncOptions;
  readonly #stream: JetStream;
  readonly #reader: StreamReader;
  readonly #writer: StreamWriter;
  readonly #actor: Actor<typeof streamMachine>;
  /** The node's version at the last two reads. The hub has had the time to append the older one. */
  #versions: [older: VersionVector, newer: VersionVector] = [{}, {}];
  #hasRead = false;
  #isReadRequested = false;
  /** The earliest time of the next attempt to add replicas. It is 0 until an attempt has failed. */
  #replicateAt = 0;
  #growAt = 0;
  #isLoading = false;
  /** Set when `flush` no longer retries. */
  #isOverdue = false;
  #hasWritten = false;
  /** A stop leaves time for the work that the start has found, or brief processes would never do it. */
  readonly #isWindingDown = () =>
    this.#options.isShuttingDown() && (this.#hasWritten || this.#isOverdue);

  constructor(options: SyncOptions) {
    const { wire, progress, isHub, log } = (this.#options = options);
    const stream = (this.#stream = new JetStream(wire));
    const reader = (this.#reader = new StreamReader(stream, options));
    const writer = (this.#writer = new StreamWriter(
      stream,
      { ...options, isShuttingDown: this.#isWindingDown },
      reader,
    ));
    const isResting = () => reader.view !== undefined && !isHub() && writer.countMissing() === 0;
    this.#actor = createActor(streamMachine, {
      clock: realClock,
      input: {
        name: stream.name,
        log,
        isConnected: () => wire.isOpen,
        isSilentAbout: (problem) =>
          this.#isLoading && classify(problem) !== 'failure' ? true : this.#isOptional,
        read: () => this.#read(),
        write: () => this.#write(),
        isResting,
        waitForEntries(signal) {
          const wasResting = isResting();
          return progress.waitFor(
            () => reader.view !== undefined && (wasResting || isHub()) && writer.countMissing() > 0,
            signal,
          );
        },
      },
    });
  }

  /** The number of entries that may be missing from the stream, or `undefined` if the service doesn't use one. */
  get missingCount(): number | undefined {
    return this.#options.hasDisk && !this.#reader.view ? undefined : this.#writer.countMissing();
  }

  /** Whether the stream is this service's and this process may use it, or `undefined` before a read has shown that. */
  get isOwn(): boolean | undefined {
    if (this.#problem instanceof UsageError) return false;
    if (this.#reader.view) return true;
    return this.#isFinalProblem ? false : undefined;
  }

  /** Whether the last attempt to use the stream has failed. */
  get isFailing(): boolean {
    return this.#problem !== undefined;
  }

  /** Starts the background work, unless it has started. */
  start(): void {
    this.#actor.start();
  }

  /**
   * Starts, and resolves to `true` when reads show the stream's data. It waits while JetStream is down.
   * With a disk, it resolves to `false` if there is no stream, or the process doesn't depend on one.
   *
   * @throws UsageError if the process can never store its data, or the stream is another service's.
   */
  async load(): Promise<boolean> {
    const { progress, getLog, log } = this.#options;
    const size = getLog().size;
    this.#isLoading = true;
    this.start();
    const { context, value } = await waitFor(this.#actor, (state) => {
      if (!state.matches('failed') && !state.matches('disconnected'))
        return state.matches('writing');
      return this.#isFinalProblem || this.#isOptional;
    }).finally(() => (this.#isLoading = false));
    if (value !== 'writing' && context.problem) this.#refuse(context.problem);
    const version = getLog().version();
    await progress.waitFor((next) => covers(next.log as ReplicatedLog, version));
    if (getLog().size > size && this.#reader.writtenAt) {
      const date = new Date(this.#reader.writtenAt).toISOString();
      log(`Loaded the JetStream stream ${this.#stream.name}, last written at ${date}`);
    }
    return this.#reader.view !== undefined;
  }

  /** @throws UsageError if a problem rules out the start. */
  #refuse(problem: Error): void {
    if (problem instanceof UsageError) throw problem;
    if (!(problem instanceof NoJetStreamError) || this.#options.hasDisk) return;
    const remedy =
      problem instanceof DeniedError
        ? 'Grant the JetStream permissions in the guide "Secure a service"'
        : 'Enable JetStream with room for the data, as in "nats-server -js"';
    throw new UsageError(
      `Cannot store the data of cluster "${this.#options.wire.cluster}": ${problem.message}. ${remedy}, or set --data-dir (dataDir in serve()). To keep the data only in memory, set --no-jetstream (jetstream: false).`,
    );
  }

  /** Call this after an outage of NATS. */
  refresh(): void {
    this.#isReadRequested = true;
    this.#actor.send({ type: 'refresh' });
  }

  /** Stores every entry before a stop. It waits as long as JetStream responds without errors. */
  async flush(): Promise<void> {
    void delay(FLUSH_TIMEOUT_MS, null, { ref: false }).then(() => (this.#isOverdue = true));
    const { wire, hasDisk, getLog } = this.#options;
    if (getLog().size === 0) return;
    this.start(); // A process that is still behind can have acknowledged writes too.
    while (this.missingCount !== undefined && !wire.closing.aborted) {
      // Otherwise, an outage of NATS is retried like any other error.
      if (!wire.isOpen && (hasDisk || this.missingCount === 0)) return;
      this.refresh(); // The read notices a stream that has been removed.
      const settled = waitFor(this.#actor, ({ value }) =>
        ['idle', 'failed', 'disconnected'].includes(value),
      ).then(Boolean, () => true);
      for (let count = -1; count !== this.#stream.api.responseCount;) {
        count = this.#stream.api.responseCount;
        if (await Promise.race([settled, delay(FLUSH_TIMEOUT_MS, false, { ref: false })])) break;
      }
      const isStored = this.#actor.getSnapshot().matches('idle') && !this.missingCount;
      if (isStored || this.#isFinalProblem || this.#isOverdue) return;
      await delay(RETRY_MS);
    }
  }

  stop(): void {
    this.#actor.stop();
  }

  get #problem(): Error | undefined {
    return this.#actor.getSnapshot().context.problem;
  }

  /** A process with a disk needs a stream that it hasn't seen only to fill an empty directory. */
  get #isOptional(): boolean {
    const { hasDisk, hasOwnData } = this.#options;
    const isNeeded = this.#isLoading && !hasOwnData && this.#stream.api.isExpected;
    return hasDisk && !this.#reader.view && !isNeeded;
  }

  /** Whether the problem needs an operator. */
  get #isFinalProblem(): boolean {
    return this.#problem !== undefined && classify(this.#problem) !== 'failure';
  }

  async #read(): Promise<void> {
    const isCurrent = this.#reader.view && !this.#problem && this.#writer.countMissing() === 0;
    if (isCurrent && !this.#isReadRequested && !this.#options.isHub()) return;
    this.#isReadRequested = false;
    const { hasDisk, isShuttingDown, group, beforeCreate } = this.#options;
    if (!hasDisk && !this.#stream.isPrepared) await this.#stream.prepare(group, beforeCreate);
    // The entries of a hub's checkpoint are usually in flight, and a download is expensive.
    const mayWait = this.#hasRead && !isShuttingDown();
    await this.#reader.read(mayWait ? () => delay(RETRY_MS, undefined, { ref: false }) : undefined);
    if (!hasDisk && !this.#reader.view) {
      await this.#stream.prepare(group); // An operator has removed the stream.
      await this.#reader.read();
      if (!this.#reader.view) throw new Error('the stream was removed');
    }
    await this.#grow();
    this.#hasRead = true;
    this.#versions = [this.#versions[1], this.#options.getLog().version()];
    void this.#replicate();
  }

  /** Only the hub does this, because a late update could lower the size, which drops messages. */
  async #grow(): Promise<void> {
    const state = this.#reader.view?.state;
    if (!state || !this.#options.isHub() || performance.now() < this.#growAt) return;
    while (this.#stream.needsToGrow(state, this.#writer.fillerBytes)) {
      // If this fails and the stream fills up, the next write reports that.
      const size = await this.#stream.grow().catch(() => undefined);
      if (!size) return void (this.#growAt = performance.now() + UNAVAILABLE_RETRY_MS);
      state.config.max_bytes = size;
    }
  }

  /** Only the hub does this, because concurrent updates could select different servers. */
  async #replicate(): Promise<void> {
    const { isHub, isShuttingDown, log } = this.#options;
    const dueAt = this.#replicateAt;
    const isDue = !isShuttingDown() && performance.now() >= dueAt;
    if (!this.#reader.view?.state.isUnreplicated || !isDue || !isHub()) return;
    const name = `The JetStream stream ${this.#stream.name}`;
    this.#replicateAt = Infinity;
    try {
      const result = await this.#stream.replicate();
      if (result === 'added') log(`${name} now has three replicas`);
      if (result !== 'impossible') this.#replicateAt = 0;
    } catch (error) {
      const isDenied = error instanceof NoJetStreamError;
      this.#replicateAt = performance.now() + (isDenied ? UNAVAILABLE_RETRY_MS : READ_INTERVAL_MS);
      const text = `${name} has only one replica, so the loss of its server can lose data. It gets three as soon as NATS allows that: ${(error as Error).message}`;
      if (dueAt === 0 && !isShuttingDown()) log(text, 'warning');
    }
  }

  async #write(): Promise<void> {
    const { isHub, isShuttingDown } = this.#options;
    const writer = this.#writer;
    const isDue = () => !this.#isWindingDown() && writer.isCheckpointDue(isHub());
    try {
      const isResponsible = isHub() || isShuttingDown();
      if (isResponsible || writer.countMissing(this.#versions[0]) > 0) await writer.append();
      if (isDue()) await writer.compact(isDue);
    } finally {
      // This also makes room in a full stream.
      if (!this.#isWindingDown()) await writer.purgeReplaced();
      if (isHub()) await writer.reserve();
    }
    this.#hasWritten = true;
  }
}
