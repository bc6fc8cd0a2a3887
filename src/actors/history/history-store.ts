import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AnyStateMachine } from 'xstate';
import type { SidecarNode } from '../../node/api/sidecar.ts';
import type { PersistedChange } from '../state/stored-state.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import type { Delivery } from '../store/deliveries.ts';
import { createHistoryEncoder, type HistoryEncoder, recordOrWarn } from './history-entry.ts';
import { type HistoryLimits, HISTORY_TOMBSTONE, HistoryShard } from './history-shard.ts';

/** The number of history files. Each actor's history is in one file, chosen by a hash of its ID. */
const SHARD_COUNT = 32;

/** How long records are buffered before they are written. */
const FLUSH_DELAY_MS = 1000;
/** The minimum interval between compactions that erase the history of deleted actors. */
const COMPACTION_INTERVAL_MS = 60_000;

/** Returns whether an earlier run has left a history in a node's directory. */
export const hasStoredHistory = (folder: string | undefined): boolean =>
  folder !== undefined && existsSync(join(folder, 'history'));

/** A stored history entry: one change to an actor and the resulting state. */
export interface HistoryRecord {
  /** The serialized events that caused the change. */
  events: string;
  emitted?: PersistedChange['emitted'];
  /** The delivery that caused the change, if another durable actor sent the event. */
  from?: PersistedChange['from'];
  /** The events that the actor sent to other durable actors. */
  sent?: Pick<Delivery, 'key' | 'to' | 'event'>[];
  actor: Pick<PersistedActor, 'version' | 'beganAt' | 'changedAt' | 'text'>;
}

/**
 * Stores the event history of actors, for debugging. The history is best effort.
 *
 * Each node writes its own copy in its data directory, without fsync. After a crash, the node
 * restores missing records from the replicated log, as far back as that log goes. A failed write
 * leaves a gap in the history but doesn't stop the service.
 */
export class ActorHistoryStore {
  readonly #shards: readonly HistoryShard[];
  readonly #encode: HistoryEncoder;
  readonly #directory: string | undefined;
  readonly #maxRecords: number;
  /** If not, the store only erases deleted actors from the files of earlier runs. */
  readonly #isRecording: boolean;
  readonly #log: SidecarNode['log'];
  /** The cluster time of the latest record, in milliseconds. */
  #now = 0;
  /** The cluster time up to which an earlier process wrote every record. */
  readonly #writtenUntil: number;
  #timer: NodeJS.Timeout | undefined;
  #hasStopped = false;
  #hasUnflushedRecords = false;
  readonly #shardsToCompact = new Set<HistoryShard>();
  #compactedAt = -Infinity;
  #hasFailed = false;

  /**
   * @param redactedNames the names of the properties to redact
   * @param node if it has no `folder`, the history is stored in memory
   */
  constructor(
    machine: AnyStateMachine,
    redactedNames: readonly string[] = [],
    { events, bytes }: HistoryLimits,
    { folder, log }: Pick<SidecarNode, 'folder' | 'log'>,
  ) {
    this.#encode = createHistoryEncoder(machine, redactedNames);
    this.#directory = folder && join(folder, 'history');
    this.#isRecording = events > 0;
    this.#maxRecords = events + 1;
    this.#log = log;
    const onWriteResult = (problem?: Error) => {
      if (problem && !this.#hasFailed) {
        log(
          `Failed to write actor history, so some entries will be missing. The service continues to run. Cause: ${problem.message}`,
          'warning',
        );
      }
      this.#hasFailed = problem !== undefined;
    };
    this.#writtenUntil = this.#open(onWriteResult);
    const shardLimits = this.#isRecording
      ? { events: this.#maxRecords, bytes: bytes / SHARD_COUNT }
      : { events: Infinity, bytes: Infinity };
    this.#shards = Array.from({ length: SHARD_COUNT }, (_, index) => {
      const file = this.#directory && join(this.#directory, String(index));
      return new HistoryShard(file, shardLimits, onWriteResult);
    });
  }

  /**
   * Records a change to an actor, or its deletion.
   *
   * @param now the cluster time of the change, used to skip written records when a restarted node
   *   replays its log
   */
  add(now: number, change: PersistedChange): void {
    const { id, actor, happened } = change;
    if (now < this.#writtenUntil || (actor && (happened === undefined || !this.#isRecording)))
      return;
    this.#now = now;
    this.#hasUnflushedRecords = true;
    const name = JSON.stringify(id);
    const shard = this.#getShard(id);
    if (actor) {
      recordOrWarn(id, actor.version, this.#log, () => {
        const [head, state] = this.#encode(actor, change);
        shard.add(`${name}\t${head}`, state);
      });
    } else {
      shard.add(`${name}\t${HISTORY_TOMBSTONE}`);
      this.#shardsToCompact.add(shard);
    }
    if (this.#directory !== undefined && !this.#timer) this.#scheduleFlush();
  }

  /**
   * Returns an actor's records, oldest first. Includes one record beyond the limit, which supplies
   * the state before the first visible entry.
   */
  async of(id: string): Promise<HistoryRecord[]> {
    const lines = await this.#getShard(id).readLines(JSON.stringify(id));
    // A record can be duplicated after a restart.
    const byVersion = new Map(
      lines.flatMap(parseHistoryLine).map((record) => [record.actor.version, record]),
    );
    return [...byVersion.values()]
      .toSorted((a, b) => a.actor.version - b.actor.version)
      .slice(-this.#maxRecords);
  }

  /**
   * Removes the history of every deleted actor, even if this node missed the deletion and the ID has
   * been reused.
   */
  async pruneDeletedActors(getActor: (id: string) => PersistedActor | undefined): Promise<void> {
    const shouldRetain = (name: string, head: string) => {
      try {
        const actor = getActor(JSON.parse(name) as string);
        const beganAt = Number(/"beganAt":([\d.]+)/.exec(head)?.[1] ?? Infinity);
        return actor !== undefined && beganAt >= (actor.beganAt ?? 0);
      } catch {
        return false; // The line is corrupt.
      }
    };
    for (const shard of this.#shards) {
      await shard.write();
      await shard.compact(shouldRetain);
    }
  }

  /** Writes the buffered records, so that the next process doesn't have to encode them again. */
  async finish(): Promise<void> {
    if (!this.#timer) return;
    await this.#write();
    await Promise.all(this.#shards.map((shard) => shard.write())); // Waits for their compactions.
  }

  stop(): void {
    this.#hasStopped = true;
    clearTimeout(this.#timer);
  }

  /**
   * Creates the history directory and returns the cluster time up to which the history is already
   * written.
   */
  #open(onWriteResult: (problem: Error) => void): number {
    if (this.#directory === undefined) return 0;
    try {
      mkdirSync(this.#directory, { recursive: true });
      return Number(readFileSync(join(this.#directory, 'written-until'), 'utf8')) || 0;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') onWriteResult(error as Error);
      return 0;
    }
  }

  #getShard(id: string): HistoryShard {
    let hash = 0;
    for (let index = 0; index < id.length; index++) hash = (31 * hash + id.charCodeAt(index)) | 0;
    return this.#shards[(hash >>> 0) % SHARD_COUNT] as HistoryShard;
  }

  #scheduleFlush(): void {
    if (!this.#hasStopped)
      this.#timer = setTimeout(() => void this.#flush(), FLUSH_DELAY_MS).unref();
  }

  async #write(): Promise<void> {
    const now = this.#now;
    this.#hasUnflushedRecords = false;
    for (const shard of this.#shards) await shard.write();
    await writeFile(join(this.#directory as string, 'written-until'), String(now)).catch(() => {});
  }

  async #flush(): Promise<void> {
    await this.#write();
    if (
      this.#shardsToCompact.size > 0 &&
      performance.now() - this.#compactedAt > COMPACTION_INTERVAL_MS
    ) {
      this.#compactedAt = performance.now();
      for (const shard of this.#shardsToCompact) await shard.compact();
      this.#shardsToCompact.clear();
    }
    this.#timer = undefined;
    if (this.#hasUnflushedRecords || this.#shardsToCompact.size > 0) this.#scheduleFlush();
  }
}

/** Parses a line into an array with one record, or an empty array if the line is truncated. */
export function parseHistoryLine(line: string): HistoryRecord[] {
  const [head = '', events = '', text = ''] = line.split('\t');
  try {
    JSON.parse(text);
    JSON.parse(events);
    const { emitted, from, sent, ...actor } = JSON.parse(head);
    return [{ events, emitted, from, sent, actor: { ...actor, text } }];
  } catch {
    return [];
  }
}
