import { appendFile, readFile, rename, writeFile } from 'node:fs/promises';
import { getTemporaryPath } from '../../node/storage/files.ts';
import { TaskQueue } from '../../service/common/task-queue.ts';

/** Retention limits for the actor history. */
export interface HistoryLimits {
  /** The maximum number of entries per actor. */
  events: number;
  /** The maximum total size, in bytes. */
  bytes: number;
}

/** Stores UTF-8 text in a file or in memory. */
interface TextStorage {
  append(text: Buffer): Promise<void>;
  read(): Promise<Buffer>;
  replace(text: Buffer): Promise<void>;
}

const EMPTY_BUFFER = Buffer.alloc(0);

/** The write buffer is flushed immediately when it reaches this size, in bytes. */
const FLUSH_THRESHOLD_BYTES = 256 * 1024;

/** The tombstone marker. Earlier lines with the same actor ID belong to a deleted actor. */
export const HISTORY_TOMBSTONE = 'gone';

/** One append-only history file. Each line starts with a JSON-encoded actor ID and a tab. */
export class HistoryShard {
  readonly #storage: TextStorage;
  readonly #limits: HistoryLimits;
  readonly #onWriteResult: (problem?: Error) => void;
  /**
   * The write buffer. It is a `Buffer` because strings that live for a second would be promoted to
   * V8's old generation. Each line starts with a line break, which terminates a preceding torn
   * write.
   */
  #buffer = EMPTY_BUFFER;
  #bufferedBytes = 0;
  /** The file size in bytes. It is unknown at startup, so the first write triggers a compaction. */
  #length = Infinity;
  readonly #queue = new TaskQueue();

  /**
   * @param file the file path, or `undefined` to store the lines in memory
   * @param onWriteResult called after each write. If the write failed, it receives the error, and
   *   the lines are lost.
   */
  constructor(
    file: string | undefined,
    limits: HistoryLimits,
    onWriteResult: (problem?: Error) => void,
  ) {
    this.#storage = file === undefined ? createMemoryStorage() : createFileStorage(file);
    this.#limits = limits;
    this.#onWriteResult = onWriteResult;
  }

  /** Adds one line, which can come in two parts. */
  add(head: string, tail = ''): void {
    if (this.#bufferedBytes > this.#limits.bytes + FLUSH_THRESHOLD_BYTES) this.#shrinkBuffer();
    const wasBelowThreshold = this.#bufferedBytes < FLUSH_THRESHOLD_BYTES;
    const capacity = this.#bufferedBytes + 1 + 3 * (head.length + tail.length);
    if (capacity > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, capacity));
      this.#buffer.copy(larger, 0, 0, this.#bufferedBytes);
      this.#buffer = larger;
    }
    this.#buffer[this.#bufferedBytes++] = LINE_BREAK;
    for (const text of [head, tail])
      this.#bufferedBytes += this.#buffer.write(text, this.#bufferedBytes);
    if (wasBelowThreshold && this.#bufferedBytes >= FLUSH_THRESHOLD_BYTES) void this.write();
  }

  /** Flushes the write buffer. */
  write(): Promise<void> {
    return this.#queue.run(() => this.#write());
  }

  /** Returns an actor's lines after its last tombstone, without the ID prefix. */
  readLines(name: string): Promise<string[]> {
    return this.#queue.run(async () => {
      await this.#write();
      const start = `${name}\t`;
      const lines = (await this.#storage.read().catch(() => EMPTY_BUFFER)).toString().split('\n');
      const actorLines = lines.filter((line) => line.startsWith(start));
      return actorLines
        .slice(actorLines.lastIndexOf(start + HISTORY_TOMBSTONE) + 1)
        .map((line) => line.slice(start.length));
    });
  }

  /** Compacts the file by removing lines that exceed the limits or belong to deleted actors. */
  compact(isRetained?: LineFilter): Promise<void> {
    return this.#queue.run(async () => {
      const before = await this.#storage.read().catch(() => EMPTY_BUFFER);
      const after = compactHistoryLines(before, this.#limits, isRetained);
      if (after.length < before.length)
        await this.#storage.replace(after).catch(this.#onWriteResult);
      this.#length = after.length;
    });
  }

  /** Evicts lines when the disk cannot keep up. Tombstones stay, because they also apply to the file. */
  #shrinkBuffer(): void {
    const { events, bytes } = this.#limits;
    const contents = this.#buffer.subarray(0, this.#bufferedBytes);
    this.#buffer = joinLines(contents, evictLines(findLiveLines(contents, events), bytes));
    this.#bufferedBytes = this.#buffer.length;
  }

  async #write(): Promise<void> {
    if (this.#bufferedBytes === 0) return;
    const text = this.#buffer.subarray(0, this.#bufferedBytes);
    // The next batch is likely to have a similar size, and `add` needs room beyond that.
    this.#buffer = Buffer.allocUnsafe(Math.min(this.#buffer.length, 2 * this.#bufferedBytes));
    this.#bufferedBytes = 0;
    try {
      await this.#storage.append(text);
      this.#onWriteResult();
    } catch (error) {
      this.#onWriteResult(error as Error);
    }
    this.#length += text.length;
    if (this.#length > this.#limits.bytes) void this.compact();
  }
}

const [TAB, LINE_BREAK] = [9, 10];

/** Receives an actor's ID as JSON, and the start of the line's metadata. */
type LineFilter = (name: string, head: string) => boolean;

/** A line of a history file, as a range of bytes. */
interface Line {
  start: number;
  end: number;
  /** The size of this line and of its actor's later lines. It is 0 for a tombstone. */
  depth: number;
}

/**
 * Returns the newest lines of each existing actor. If the file exceeds the size limit, also evicts
 * lines from the actors with the most history.
 */
export function compactHistoryLines(
  contents: Buffer,
  { events, bytes }: HistoryLimits,
  isRetained?: LineFilter,
): Buffer {
  const lines = findLiveLines(contents, events, isRetained).filter(({ depth }) => depth > 0);
  return joinLines(contents, contents.length > bytes ? evictLines(lines, bytes) : lines);
}

/** Returns the last tombstone of each actor and up to `events` lines after it, newest first. */
function findLiveLines(contents: Buffer, events: number, isRetained?: LineFilter): Line[] {
  const actors = new Map<string, { count: number; bytes: number }>();
  const lines: Line[] = [];
  for (let [start, end] = [0, contents.length]; end > 0; end = start) {
    start = contents.lastIndexOf(LINE_BREAK, end - 1);
    const nameEnd = contents.indexOf(TAB, start + 1);
    if (start === -1) break;
    if (nameEnd === -1 || nameEnd > end) continue; // Skip a torn line.
    const name = contents.toString('utf8', start + 1, nameEnd);
    if (isRetained?.(name, contents.toString('latin1', nameEnd, nameEnd + 80)) === false) continue;
    const actor = actors.get(name) ?? { count: 0, bytes: 0 };
    actors.set(name, actor);
    const isTombstone =
      end - nameEnd - 1 === HISTORY_TOMBSTONE.length &&
      contents.toString('latin1', nameEnd + 1, end) === HISTORY_TOMBSTONE;
    if (isTombstone && actor.count < Infinity) {
      actor.count = Infinity;
      lines.push({ start, end, depth: 0 });
    } else if (actor.count++ < events) {
      lines.push({ start, end, depth: (actor.bytes += end - start) });
    }
  }
  return lines;
}

/**
 * Repeatedly drops the oldest line of the actor with the most history, until at most nine tenths of
 * `bytes` remain. Because compaction is expensive, it also makes room by halving the largest
 * history, but not below half of `bytes` in total.
 */
function evictLines(lines: readonly Line[], bytes: number): readonly Line[] {
  if (lines.reduce((sum, { start, end }) => sum + end - start, 0) <= 0.9 * bytes) return lines;
  const byDepth = lines.toSorted((a, b) => a.depth - b.depth);
  const maxDepth = (byDepth.at(-1)?.depth ?? 0) / 2;
  let total = 0;
  return byDepth
    .filter(({ start, end, depth }) => {
      total += end - start;
      return depth === 0 || total <= (depth <= maxDepth ? 0.9 : 0.5) * bytes;
    })
    .toSorted((a, b) => b.start - a.start);
}

const joinLines = (contents: Buffer, newestFirst: readonly Line[]) =>
  Buffer.concat(newestFirst.map(({ start, end }) => contents.subarray(start, end)).toReversed());

function createMemoryStorage(): TextStorage {
  let chunks: Buffer[] = [];
  return {
    append: async (text) => void chunks.push(text),
    read: async () => Buffer.concat(chunks),
    replace: async (text) => void (chunks = [text]),
  };
}

const createFileStorage = (path: string): TextStorage => ({
  append: (text) => appendFile(path, text),
  read: () => readFile(path),
  replace: async (text) => {
    await writeFile(getTemporaryPath(path), text);
    await rename(getTemporaryPath(path), path);
  },
});
