import { getOrAdd } from '../../utils/get-or-add.ts';
import { encodeBatch, encodeLogHeader, readLog } from '../../../node/storage/format.ts';
import type { Batch, RecoveredData, Store } from '../../../node/storage/store.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { HarnessClock } from '../time/clock.ts';
import type { Random } from '../time/random.ts';
import type { NodeDisk } from '../simulated-node/simulated-node.ts';
import type { DiskMode } from './disk-mode.ts';

/**
 * A sync takes the minimum time plus an exponentially distributed extra time. The values
 * approximate a server SSD.
 */
const MIN_SYNC_MS = 0.2;
const MEAN_EXTRA_SYNC_MS = 2;

/**
 * The node type in each log header. It is constant because all simulated nodes run the same
 * program.
 */
const NODE_TYPE = 'simulated';
const header = encodeLogHeader(NODE_TYPE);

/**
 * A write that is not synced yet. It either appends to the log or, if `isNewLog` is set, replaces
 * the log.
 */
interface UnsyncedWrite {
  bytes: Buffer;
  isNewLog: boolean;
}

interface SimulatedDiskOptions {
  mode: DiskMode;
  clock: HarnessClock;
  /** Determines sync durations and how much of an unsynced write survives a kill. */
  random: Random;
  /** Receives diagnostic messages, such as the truncation of a torn write during recovery. */
  onLog?: (node: EndpointId, text: string) => void;
}

/**
 * The disk of one simulated node. It survives kills: each time the node starts, it recovers its log
 * from the bytes that remain. Syncs take simulated time, and the nemesis can make the disk slow or
 * full.
 */
export class SimulatedDisk implements NodeDisk {
  readonly #node: EndpointId;
  readonly #options: SimulatedDiskOptions;
  /** Chunks of synced data, which survive any kill. */
  #synced: Buffer[] = [header];
  #unsynced: UnsyncedWrite | undefined;
  /** The number of active full-disk faults. */
  #fullDiskFaultCount = 0;
  #spaceCallbacks: (() => void)[] = [];
  #slowdownMs = 0;
  /**
   * Incremented on every start and kill, so that writes from an earlier run of the node are
   * ignored.
   */
  #generation = 0;
  /** Whether a write failed because the disk was full since the node last started. */
  hasFailedWrite = false;
  /** The number of syncs that a slow-disk fault delayed. */
  slowedSyncCount = 0;
  /** The number of times the node hit a full disk, counted at most once per start. */
  outOfSpaceCount = 0;

  constructor(node: EndpointId, options: SimulatedDiskOptions) {
    this.#node = node;
    this.#options = options;
  }

  /**
   * Adds `delayMs` to the duration of subsequent syncs. Pass a negative value to undo the change.
   */
  slowDown(delayMs: number): void {
    this.#slowdownMs += delayMs;
  }

  /** Makes writes fail as if the disk were full. Each call needs a matching call to `freeSpace`. */
  fill(): void {
    this.#fullDiskFaultCount++;
  }

  freeSpace(): void {
    if (--this.#fullDiskFaultCount > 0) return;
    for (const callback of this.#spaceCallbacks.splice(0)) callback();
  }

  /**
   * Calls `callback` when the disk is no longer full, or after a zero delay if it isn't full now.
   */
  whenSpaceAvailable(callback: () => void): void {
    if (this.#fullDiskFaultCount > 0) this.#spaceCallbacks.push(callback);
    else this.#options.clock.setTimeout(callback, 0);
  }

  /** Returns a store for the node's next start. Stores from earlier starts can no longer write. */
  createStore(): Store {
    const generation = ++this.#generation;
    this.hasFailedWrite = false;
    return {
      open: () => this.#open(),
      write: (batch, done) => this.#write(batch, generation, done),
      close: () => {},
    };
  }

  /**
   * Simulates a kill of the node. The disk mode determines how much of an unsynced write survives.
   */
  crash(): void {
    const { mode, random } = this.#options;
    this.#generation++;
    const unsynced = this.#unsynced;
    this.#unsynced = undefined;
    if (!unsynced || mode === 'lose-unsynced') return;
    const { bytes, isNewLog } = unsynced;
    if (mode === 'keep') this.#markSynced(unsynced);
    else if (!isNewLog) this.#synced.push(bytes.subarray(0, random.index(bytes.length + 1)));
    else if (random.index(2) === 0) this.#markSynced(unsynced); // Replacing the log is atomic.
  }

  erase(): void {
    this.#synced = [header];
  }

  #open(): RecoveredData {
    const bytes = Buffer.concat(this.#synced);
    const reader = {
      size: bytes.length,
      read: (offset: number, length: number) => bytes.subarray(offset, offset + length),
    };
    const { kept, end } = readLog(reader, `the disk of ${this.#node}`, NODE_TYPE);
    this.#synced = [bytes.subarray(0, end)];
    if (end < bytes.length) {
      this.#options.onLog?.(
        this.#node,
        `discarded a torn write of ${bytes.length - end} ${bytes.length - end === 1 ? 'byte' : 'bytes'} at the end of the log`,
      );
    }
    return kept;
  }

  #write(batch: Batch, generation: number, done: (problem?: string) => void): void {
    if (generation !== this.#generation) return; // The node was killed or restarted.
    const { clock, random } = this.#options;
    const isNewLog = batch.snapshot !== undefined;
    const frame = encodeBatch(batch);
    const bytes = isNewLog ? Buffer.concat([header, frame]) : frame;
    const syncMs = MIN_SYNC_MS + random.exponential(MEAN_EXTRA_SYNC_MS) + this.#slowdownMs;
    if (this.#fullDiskFaultCount > 0) return this.#failWrite({ bytes, isNewLog }, generation, done);
    if (this.#slowdownMs > 0) this.slowedSyncCount++;
    this.#unsynced = { bytes, isNewLog };
    clock.setTimeout(() => {
      if (generation !== this.#generation) return; // The node was killed during the sync.
      this.#markSynced({ bytes, isNewLog });
      this.#unsynced = undefined;
      done();
    }, syncMs);
  }

  /**
   * Fails a write because the disk is full. A random prefix of an append still reaches the disk.
   */
  #failWrite(
    { bytes, isNewLog }: UnsyncedWrite,
    generation: number,
    done: (problem: string) => void,
  ): void {
    const { clock, random } = this.#options;
    if (!this.hasFailedWrite) this.outOfSpaceCount++;
    this.hasFailedWrite = true;
    if (!isNewLog) this.#synced.push(bytes.subarray(0, random.index(bytes.length + 1)));
    clock.setTimeout(
      () => generation === this.#generation && done('the simulated disk is full'),
      0,
    );
  }

  #markSynced({ bytes, isNewLog }: UnsyncedWrite): void {
    if (isNewLog) this.#synced = [bytes];
    else this.#synced.push(bytes);
  }
}

/** Holds one simulated disk for each node. */
export class SimulatedDiskRegistry {
  readonly #options: SimulatedDiskOptions;
  readonly #disks = new Map<EndpointId, SimulatedDisk>();

  constructor(options: SimulatedDiskOptions) {
    this.#options = options;
  }

  /** Returns the disk of a node, creating it on first use. The disk is reused across restarts. */
  getDisk(node: EndpointId): SimulatedDisk {
    return getOrAdd(this.#disks, node, () => new SimulatedDisk(node, this.#options));
  }
}
