import { wallClock } from '../../../node/runtime/process-environment.ts';
import type { Json } from '../../../node/wire/message.ts';
import {
  covers,
  type EntryRange,
  type ReplicatedLog,
  type VersionVector,
} from '../../../replication/gossip/crdts/replicated-log.ts';
import type { LoadedData } from '../../../replication/gossip/machine/merge-loaded.ts';
import type { LogExport } from '../../../replication/gossip/storage/log-export.ts';
import {
  type Addition,
  ADDITIONS_FORMAT,
  type Batch,
  type Checkpoint,
  createPartDecoder,
  decodeMessage,
  type Owner,
  type Parts,
} from './format.ts';
import { countReserve, type JetStream, type StoredMessage, type StreamState } from './jetstream.ts';
import { MAX_HISTORY_MS } from '../../../replication/gossip/map/map-storage.ts';
import { MessageChunker } from '../../../transport/nats/message-chunker.ts';

export const MAX_CONCURRENT_REQUESTS = 8;

/** A writer that adds no piece for this long has lost its connection, and publishes the batch again. */
const PIECE_TIMEOUT_MS = 35_000;

const NO_TAIL = { tailCount: 0, tailBytes: 0, unreadBytes: 0 };

/** The node whose log a stream stores. */
export interface StreamNode {
  owner: Owner;
  logExport: LogExport;
  /** Returns the latest log, including entries that a disk hasn't synced. */
  getLog(): ReplicatedLog;
  merge(data: LoadedData): void;
  /** From then on, the process appends its own entries, and starts no other work. */
  isShuttingDown(): boolean;
  /** Whether a peer may run the last release, which can't read a checkpoint's additions. */
  hasOldPeer(): boolean;
}

export type ReadingNode = Pick<StreamNode, 'owner' | 'logExport' | 'getLog' | 'merge'>;

/** A stream on a server, or its copy in a backup. */
export type StreamSource = Pick<JetStream, 'name' | 'inspect' | 'getLast' | 'getNext'>;

/** A process's knowledge of the stream. */
export interface View {
  state: StreamState;
  /** The sequence number of the last checkpoint, or 0. */
  checkpointSeq: number;
  /** Unset if there is none, or an operator has purged its parts. */
  checkpoint?: Checkpoint;
  /** The node has merged every message up to this one. */
  position: number;
  /** The checkpoint and the messages on `entries` have at least these entries. */
  version: Record<string, number>;
  /** The checkpoint has these entries. */
  checkpointVersion?: VersionVector | undefined;
  /** The batches and additions after the checkpoint, up to `position`. */
  tailCount: number;
  tailBytes: number;
  /** The size of this process's batches after `position`. */
  unreadBytes: number;
  /** Set if a batch lacked its last pieces at `position`: the monotonic time until which they may follow. */
  incompleteUntil?: number;
  /** Since when the stream may hold a value that no read can return. */
  staleAt: number;
}

/** Merges a cluster's stream into a node's log. */
export class StreamReader {
  /** Unset until the first read, and while the stream doesn't exist. */
  view: View | undefined;
  /** The time of the newest message that this process has read. */
  writtenAt = 0;
  readonly #stream: StreamSource;
  readonly #node: ReadingNode;
  /** The last piece of each origin that was seen in the middle of a batch. */
  readonly #lastPieces = new Map<string, { seq: number; until: number }>();

  constructor(stream: StreamSource, node: ReadingNode) {
    this.#stream = stream;
    this.#node = node;
  }

  /**
   * Merges the messages that this process hasn't read.
   *
   * @param beforeDownload Runs before a checkpoint is downloaded, and can wait for peers to send its entries.
   * @throws UsageError if the stream belongs to another service or release.
   */
  async read(beforeDownload?: () => Promise<void>): Promise<void> {
    for (let known = this.view; ;) {
      const state = await this.#stream.inspect();
      if (!state) return void (this.view = undefined);
      if (known && !isIntact(known, state)) known = undefined;
      if (known?.position === state.last) return void (known.state = state);
      const view = known
        ? { ...known, state, version: { ...known.version } }
        : await this.#readCheckpoint(state, beforeDownload);
      // An addition can depend on batches that are newer than `state`.
      if (view.checkpoint?.additions && view.checkpointSeq > state.last) continue;
      const isComplete = view.position >= 0 && (await this.#readTail(view));
      // The writer of a newer checkpoint may have erased messages before they were read.
      const last = await this.#stream.getLast('checkpoint');
      if ((last?.seq ?? 0) !== view.checkpointSeq) {
        const checkpoint = last && this.#decode<Checkpoint>(last);
        const isCopy = checkpoint && checkpoint.parts.id === known?.checkpoint?.parts.id;
        known = isCopy ? { ...known!, checkpoint, checkpointSeq: last!.seq } : undefined;
        continue;
      }
      if (isComplete && covers(this.#node.getLog(), view.version)) return void (this.view = view);
      throw new Error(
        `the stream is damaged. If a running process has the data, it stores that again after you run: nats stream rm ${this.#stream.name}`,
      );
    }
  }

  /** Adds the ranges of a batch to the view's version, unless they follow a gap. */
  advance({ version }: View, ranges: readonly EntryRange[]): void {
    const log = this.#node.getLog();
    for (const range of ranges) {
      const { origin, upTo, values } = range;
      const count = version[origin] ?? 0;
      // A counter accepts gaps, which this tests with an origin that no log has.
      if (upTo - values.length <= count || log.reaches({ ...range, origin: '' }))
        version[origin] = Math.max(count, upTo);
    }
  }

  /** Adds a message on `entries` to the view's tail. */
  addToTail(view: View, ranges: readonly EntryRange[], bytes: number): void {
    view.tailCount++;
    view.tailBytes += bytes;
    view.staleAt = Math.min(view.staleAt, this.#node.logExport.getOldestMs?.(ranges) ?? Infinity);
  }

  /** Returns the view as of the last checkpoint. Its position is -1 if a part is missing. */
  async #readCheckpoint(state: StreamState, beforeDownload?: () => Promise<void>): Promise<View> {
    const message = await this.#stream.getLast('checkpoint');
    const checkpointSeq = message?.seq ?? 0;
    const position = state.first - 1;
    const empty = { state, checkpointSeq, position, version: {}, ...NO_TAIL, staleAt: Infinity };
    const checkpoint = message && this.#decode<Checkpoint>(message);
    // An operator can purge or replace the stream between a checkpoint's parts and its last message.
    if (!checkpoint || checkpoint.parts.first < state.first) return empty;
    if (checkpoint.parts.first >= checkpointSeq) return empty;

    const { through, parts, map } = checkpoint;
    const isMerged = () => covers(this.#node.getLog(), version!);
    const items: unknown[] = [];
    let version: VersionVector | undefined;
    for await (const decoded of this.#readParts(parts, checkpoint.format)) {
      if (!decoded) return { ...empty, position: -1 };
      for (const item of decoded) items.push(item);
      if (version || !(version = items.shift() as VersionVector | undefined)) continue;
      if (!isMerged()) await beforeDownload?.();
      if (isMerged()) break;
    }
    if (!isMerged()) {
      const ranges = items as EntryRange[];
      this.#node.merge(map ? { state: { ...map, version: version!, items } } : { ranges });
    }
    // The last release overwrites the messages that it deletes, but this process may purge them first.
    const { staleAt: purgedAt = checkpoint.at - MAX_HISTORY_MS } = checkpoint;
    const staleAt = Math.min(purgedAt ?? Infinity, map?.nextExpiryMs ?? Infinity);
    return {
      ...empty,
      checkpoint,
      checkpointVersion: version,
      position: through,
      version: { ...version },
      staleAt,
    };
  }

  /** Yields the items that end in each part, or `undefined` if a part is missing. */
  async *#readParts(
    { id, first, count }: Parts,
    format: number,
  ): AsyncGenerator<Json[] | undefined> {
    const decode = createPartDecoder(format);
    for (let [index, seq] = [0, first - 1]; index < count; index++) {
      const part = await this.#stream.getNext(`parts.${id}`, seq);
      if (!part || (index === 0 && part.seq !== first)) return yield undefined;
      seq = part.seq;
      yield decode(part.data);
    }
  }

  /** Returns an addition's range unless the node has it, or `undefined` if a part is missing. */
  async #readAddition(view: View, addition: Addition): Promise<EntryRange[] | undefined> {
    const { origin, upTo, bytes, at } = addition;
    if ((view.version[origin] ?? 0) !== upTo - 1) return [];
    view.version[origin] = upTo;
    this.addToTail(view, [], bytes);
    view.staleAt = Math.min(view.staleAt, at);
    const ranges: EntryRange[] = [];
    if (this.#node.getLog().count(origin) >= upTo) return ranges;
    for await (const decoded of this.#readParts(addition, ADDITIONS_FORMAT)) {
      if (!decoded) return undefined;
      ranges.push(...(decoded as unknown as EntryRange[]));
    }
    return ranges;
  }

  /** Returns `false` if a part is missing. */
  async #readTail(view: View): Promise<boolean> {
    const { state, position, checkpoint } = view;
    const messages = await this.#scan('entries', position, state.last);
    const additions = checkpoint?.additions?.map((addition) => ({ seq: addition.first, addition }));
    const batches: EntryRange[][] = [];
    for (const item of [...messages, ...(additions ?? [])].toSorted((a, b) => a.seq - b.seq)) {
      if ('addition' in item) {
        const ranges = await this.#readAddition(view, item.addition);
        if (!ranges) return false;
        batches.push(ranges);
      } else {
        const { ranges } = this.#decode<Batch>(item);
        this.advance(view, ranges);
        this.addToTail(view, ranges, item.data.length);
        batches.push(ranges);
      }
    }
    this.#node.merge({ ranges: batches.flat() });
    view.unreadBytes = 0;
    view.incompleteUntil = 0;
    for (const origin of new Set(state.copyNames.map((name) => name.split('.', 1)[0]!))) {
      const large = state.copyNames.includes(`${origin}.pieces`)
        ? await this.#readPieces(origin, view)
        : [];
      const ranges = [...large, ...(await this.#readCopies(origin, position))];
      // The stream misses publishes while it is full or has no leader, and their writer may be gone.
      this.#node.merge({
        ranges: ranges.toSorted((a, b) => a.upTo - b.upTo),
        copiesAfterGaps: true,
      });
    }
    view.position = Math.max(position, state.last);
    // Copies and the parts of a failed checkpoint hold values too.
    const end = checkpoint ? checkpoint.through + checkpoint.parts.count + 1 : 0;
    if (view.position > end + countReserve(state))
      view.staleAt = Math.min(view.staleAt, wallClock());
    return true;
  }

  /** Reads an origin's copies backward, because the batches repeat all but the last ones. */
  async #readCopies(origin: string, position: number): Promise<EntryRange[]> {
    const subject = `copies.${origin}`;
    const last = await this.#stream.getLast(subject);
    if (!last) return [];
    const toRanges = (message: StoredMessage) => this.#decode<Batch>(message).ranges;
    const ranges = toRanges(last);
    for (let end = last.seq - 1; end > position && !this.#node.getLog().reaches(ranges[0]!);) {
      // Each message has at least one entry.
      const missing = ranges[0]!.upTo - this.#node.getLog().count(origin);
      const start = Math.max(position, end - Math.min(missing, 1000));
      ranges.unshift(...(await this.#scan(subject, start, end)).flatMap(toRanges));
      end = start;
    }
    return ranges;
  }

  /** Returns an origin's large batches after the checkpoint, unless the node has the last one. */
  async #readPieces(origin: string, view: View): Promise<EntryRange[]> {
    const subject = `copies.${origin}.pieces`;
    const last = await this.#stream.getLast(subject);
    const [, upTo = 0, index = 0, count = 0] = /@(\d+) (\d+) (\d+)$/.exec(last?.header ?? '') ?? [];
    if (!last || Number(upTo) <= this.#node.getLog().count(origin)) return [];
    if (Number(index) + 1 < Number(count)) {
      if (this.#lastPieces.get(origin)?.seq !== last.seq)
        this.#lastPieces.set(origin, {
          seq: last.seq,
          until: performance.now() + PIECE_TIMEOUT_MS,
        });
      view.incompleteUntil = Math.max(view.incompleteUntil!, this.#lastPieces.get(origin)!.until);
    }
    const chunker = new MessageChunker();
    const pieces = await this.#scan(
      subject,
      view.checkpoint?.through ?? view.state.first - 1,
      last.seq,
    );
    return pieces.flatMap((piece) => {
      const data = chunker.join(piece) as Buffer | undefined;
      return data ? this.#decode<Batch>({ ...piece, data }).ranges : [];
    });
  }

  /**
   * Returns a subject's messages whose sequence numbers are above `start` and at most `end`. A request
   * in a range without messages downloads the next one, which can be large. So a range is divided
   * among concurrent requests only after it has yielded a message.
   */
  async #scan(
    subject: string,
    start: number,
    end: number,
    concurrency = MAX_CONCURRENT_REQUESTS,
  ): Promise<StoredMessage[]> {
    const messages: StoredMessage[] = [];
    for (let seq = start; seq < end;) {
      const message = await this.#stream.getNext(subject, seq);
      if (!message || message.seq > end) break;
      messages.push(message);
      seq = message.seq;
      if (concurrency === 1 || end - seq < 16) continue;
      const middle = Math.floor((seq + end) / 2);
      const halves = await Promise.all([
        this.#scan(subject, seq, middle, concurrency / 2),
        this.#scan(subject, middle, end, concurrency / 2),
      ]);
      return messages.concat(...halves);
    }
    return messages;
  }

  #decode<T extends Batch | Checkpoint>({ data }: StoredMessage): T {
    const message = decodeMessage<T>(this.#node.owner, this.#stream.name, data);
    this.writtenAt = Math.max(this.writtenAt, message.at);
    return message;
  }
}

/** Returns whether the stream still has every message that the view counts. */
export function isIntact(view: View, { epoch, first, last }: StreamState): boolean {
  const firstNeeded = Math.max(view.state.first, (view.checkpoint?.through ?? 0) + 1);
  return epoch === view.state.epoch && first <= firstNeeded && last >= view.position;
}

/** Returns whether a checkpoint through `position` would replace pieces that the node can't merge yet. */
export const isInsideBatch = ({ incompleteUntil = 0 }: View): boolean =>
  performance.now() < incompleteUntil;
