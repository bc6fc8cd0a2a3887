import {
  type ActorRecord,
  type PartitionRecord,
  type EventRecord,
  type NodeRecord,
  getRootSessionId,
  RECEIVES_EVENT_TYPE,
  type SnapshotRecord,
} from '../../../node/inspector/inspection-event.ts';
import { LatestStateCache } from '../../../node/inspector/latest-state-cache.ts';
import type { ViewActorRecord, ViewRecord } from '../../../harness/viewer/view-message.ts';
import type { Message } from '../../../node/wire/message.ts';
import {
  MessageTable,
  type Seconds,
  type DiagramMessage,
} from '../../shared/space-time/message-table.ts';
import { formatLocalTime } from '../../shared/format.ts';
import { countAtMost, findFirstAbove, findLastAtMost } from './binary-search.ts';
import { MessageMatcher } from './message-matcher.ts';
import { getRecordTime } from './reorder-buffer.ts';
import type { ActorTrack, MessagePositions, NodeTrack, Position } from './tracks.ts';

/**
 * Timestamps above this value (September 2001) are treated as milliseconds since the Unix epoch.
 */
const MIN_EPOCH_TIMESTAMP_MS = 1e12;
/** A number that is further than this from the start of the run isn't treated as a timestamp. */
const MAX_RUN_DURATION_MS = 86_400_000;

const NO_LINKS: readonly string[] = [];
/** Nodes that exit within this time of the last exit are considered part of the run's shutdown. */
const SHUTDOWN_WINDOW_SECONDS = 1;

/**
 * A cluster's inspection records in time order, indexed to look up any node's state at any
 * position.
 */
export class Recording {
  /** The retained records. `records[0]` is at position `first`. */
  readonly records: ViewRecord[] = [];
  readonly first: Position;
  readonly nodes = new Map<string, NodeTrack>();
  readonly messages = new MessageTable();
  title: string | undefined;
  /**
   * Whether this is a durable actor's history, whose times are shown as dates instead of seconds
   * since the start.
   */
  isDated = false;
  readonly #actors = new Map<string, ActorTrack>();
  readonly #matcher = new MessageMatcher(this.messages);
  readonly #messageEnds = new Map<DiagramMessage, MessagePositions>();
  readonly #sentByPosition = new Map<Position, DiagramMessage[]>();
  readonly #broadcastValues = new Set<string>();
  /** Positions of the records in which a value was broadcast for the first time. */
  readonly #newValuePositions: Position[] = [];
  readonly #partitionPositions: Position[] = [];
  #startTimeMs: number | undefined;

  constructor(first: Position = 0, origin?: number) {
    this.first = first;
    this.#startTimeMs = origin;
  }

  /** The position after the last record. */
  get end(): Position {
    return this.first + this.records.length;
  }

  add(record: ViewRecord): void {
    const position = this.end;
    this.records.push(record);
    switch (record.type) {
      case 'run.begin':
        this.title = record.title;
        for (const node of record.nodes) this.#getOrAddNode(node);
        return;
      case 'node.gone':
        this.#getOrAddNode(record.node).exits.push(position);
        return;
      case 'links.cut':
        this.#partitionPositions.push(position);
        return;
      case '@xstate.actor':
        return this.#addActor(record as ViewActorRecord, position);
      case '@xstate.event':
        return this.#addEvent(record, position);
      case '@xstate.snapshot':
        return this.#addSnapshot(record, position);
    }
  }

  /**
   * Returns a new recording with the latest `count` records, preceded by the records that restore
   * the state before them.
   */
  keepLatest(count: number): Recording {
    const dropCount = Math.max(0, this.records.length - count);
    const roster = new LatestStateCache();
    for (const record of this.records.slice(0, dropCount)) roster.add(record);
    const restoringRecords = [...roster.replay()] as ViewRecord[];
    const next = new Recording(this.first + dropCount - restoringRecords.length, this.#startTimeMs);
    for (const record of restoringRecords) next.add(record);
    for (const record of this.records.slice(dropCount)) next.add(record);
    return next;
  }

  at(position: Position): ViewRecord | undefined {
    return this.records[position - this.first];
  }

  /** Returns the time of a record, in seconds since the start of the recording. */
  getSecondsAt(position: Position): Seconds {
    for (let index = position - this.first; index < this.records.length; index++) {
      const record = this.records[index];
      if (record && record.type !== 'run.begin') return this.#toSeconds(getRecordTime(record));
    }
    return this.messages.end;
  }

  /** Formats the time of a record as seconds, or as a local time if `isDated` is set. */
  formatTimeAt(position: Position): string {
    const record = this.at(position);
    if (!this.isDated || !record) return `${this.getSecondsAt(position).toFixed(3)} s`;
    return formatLocalTime(new Date(getRecordTime(record)));
  }

  /**
   * Converts a Unix timestamp in milliseconds, such as one in a node's context, to seconds since
   * the start of the run. Returns `undefined` if the number doesn't look like a timestamp from this
   * run. Simulated clocks start at 0, so their timestamps are never recognized.
   */
  toRunSeconds(value: number): Seconds | undefined {
    const origin = this.#startTimeMs ?? 0;
    const isTimestamp =
      origin > MIN_EPOCH_TIMESTAMP_MS && Math.abs(value - origin) < MAX_RUN_DURATION_MS;
    return isTimestamp ? this.#toSeconds(value) : undefined;
  }

  /** Returns the position of the last record at or before the given time. */
  findPositionAt(seconds: Seconds): Position {
    const getRecordSeconds = (record: ViewRecord) => this.#toSeconds(getRecordTime(record));
    return this.first + Math.max(0, countAtMost(this.records, seconds, getRecordSeconds) - 1);
  }

  actor(sessionId: string): ActorTrack | undefined {
    return this.#actors.get(sessionId);
  }

  /** Returns an actor's latest snapshot at or before a position. */
  findSnapshot({ snapshots }: ActorTrack, position: Position): SnapshotRecord | undefined {
    const snapshotPosition = findLastAtMost(snapshots, position);
    return snapshotPosition === undefined
      ? undefined
      : (this.at(snapshotPosition) as SnapshotRecord);
  }

  /** Returns the previous snapshot of the actor that the record at `position` belongs to. */
  findPreviousSnapshot(position: Position): SnapshotRecord | undefined {
    const record = this.at(position) as NodeRecord;
    const actor = this.actor(record.sessionId);
    return actor && this.findSnapshot(actor, position - 1);
  }

  isAlive({ starts, exits }: NodeTrack, position: Position): boolean {
    const startPosition = findLastAtMost(starts, position);
    return startPosition !== undefined && (findLastAtMost(exits, position) ?? -1) < startPosition;
  }

  /** Returns the links that are partitioned at a position. */
  getPartitionedLinks(position: Position): readonly string[] {
    const last = findLastAtMost(this.#partitionPositions, position);
    return last === undefined ? NO_LINKS : (this.at(last) as PartitionRecord).links;
  }

  /**
   * Returns the position to display. If every node has exited for the last time by `position`,
   * returns the last position before the shutdown.
   */
  clampToShutdown(position: Position): Position {
    const nodes = [...this.nodes.values()].filter(({ starts }) => starts.length > 0);
    const hasExitedPermanently = ({ starts, exits }: NodeTrack) => {
      const end = findLastAtMost(exits, position) ?? -1;
      return end > (starts.at(-1) as Position);
    };
    if (nodes.length === 0 || !nodes.every(hasExitedPermanently)) return position;
    const ends = nodes.map((node) => findLastAtMost(node.exits, position) as Position);
    const lastExitSeconds = this.getSecondsAt(Math.max(...ends));
    return (
      Math.min(
        ...ends.filter((end) => lastExitSeconds - this.getSecondsAt(end) < SHUTDOWN_WINDOW_SECONDS),
      ) - 1
    );
  }

  /** Returns a node's active actors at a position. The root actor is always included. */
  getActiveActors(node: NodeTrack, position: Position): ActorTrack[] {
    const start = findLastAtMost(node.starts, position) ?? 0;
    return node.actors.filter((actor) => {
      if (actor.isRoot) return true;
      const startPosition = findLastAtMost(actor.starts, position);
      if (startPosition === undefined || startPosition < start) return false;
      const latest = findLastAtMost(actor.snapshots, position);
      if (latest === undefined || latest < startPosition) return true;
      return (this.at(latest) as SnapshotRecord).snapshot.status === 'active';
    });
  }

  /**
   * Returns the number of values that a node has at a position, or `null` if the node doesn't
   * report a count.
   */
  countNodeValues(node: NodeTrack, position: Position): number | null {
    const root = this.#actors.get(node.root);
    const record = root && this.findSnapshot(root, position);
    return record ? countSnapshotValues(record) : null;
  }

  /**
   * Returns the number of distinct values in the cluster at a position. This is a lower bound,
   * because the recording may be incomplete.
   */
  countClusterValues(position: Position): number {
    const valueCounts = [...this.nodes.values()].map(
      (node) => this.countNodeValues(node, position) ?? 0,
    );
    return Math.max(countAtMost(this.#newValuePositions, position), ...valueCounts);
  }

  /** Returns the messages sent by the transition at a position. */
  getSentMessages(position: Position): readonly DiagramMessage[] {
    return this.#sentByPosition.get(position) ?? [];
  }

  /**
   * Returns the position of the snapshot in which the receiver handled a message, or the position
   * of the send if no arrival was recorded.
   */
  findHandlingPosition(message: DiagramMessage): Position | undefined {
    const { sent, received } = this.#getMessagePositions(message);
    if (received === undefined) return sent;
    const record = this.at(received) as EventRecord | undefined;
    if (record?.event.type === RECEIVES_EVENT_TYPE) {
      // The host records such a message after it has handled it.
      const { actors } = this.#getOrAddNode(record.node);
      const latest = actors.map(({ snapshots }) => findLastAtMost(snapshots, received) ?? 0);
      return latest.reduce((a, b) => Math.max(a, b), this.first);
    }
    const actor = record && this.actor(record.sessionId);
    return actor && findFirstAbove(actor.snapshots, received);
  }

  #toSeconds(at: number): Seconds {
    return (at - (this.#startTimeMs ?? at)) / 1000;
  }

  #addActor(record: ViewActorRecord, position: Position): void {
    this.#startTimeMs ??= record.at;
    const node = this.#getOrAddNode(record.node);
    const isRoot = record.sessionId === node.root;
    if (isRoot) node.starts.push(position);
    const existingActor = this.#actors.get(record.sessionId);
    if (existingActor) {
      existingActor.starts.push(position);
      existingActor.chart = record.chart;
      existingActor.name = getActorName(record);
      return;
    }
    const { sessionId, chart } = record;
    const actor: ActorTrack = {
      sessionId,
      node: node.id,
      name: getActorName(record),
      chart,
      isRoot,
      starts: [position],
      snapshots: [],
    };
    this.#actors.set(sessionId, actor);
    if (isRoot) node.actors.unshift(actor);
    else node.actors.push(actor);
  }

  #addEvent(record: EventRecord, position: Position): void {
    const { src, dest, body } = record.event as Partial<Message>;
    const isFromWire = record.sessionId === getRootSessionId(record.node);
    if (!isFromWire || typeof src !== 'string' || typeof dest !== 'string' || !body) return;
    const message = { src, dest, body };
    const isSenderRecorded = (this.nodes.get(src)?.starts.length ?? 0) > 0;
    this.#matcher.received(message, this.#toSeconds(record.at), isSenderRecorded, (entry) => {
      this.#getMessagePositions(entry).received ??= position;
    });
  }

  #addSnapshot(record: SnapshotRecord, position: Position): void {
    if (this.isDated) this.#registerHistoryActor(record, position);
    this.#actors.get(record.sessionId)?.snapshots.push(position);
    const at = this.#toSeconds(record.at);
    const sent = record.sent.map((message) => this.#matcher.sent(message, at));
    if (sent.length > 0) this.#sentByPosition.set(position, sent);
    for (const message of sent) this.#getMessagePositions(message).sent = position;
    const { type, body } = record.event as { type: string; body?: { message?: unknown } };
    if (type !== 'broadcast' || countSnapshotValues(record) === null) return;
    const value = JSON.stringify(body?.message);
    if (this.#broadcastValues.has(value)) return;
    this.#broadcastValues.add(value);
    this.#newValuePositions.push(position);
  }

  /** Registers an actor at its first snapshot, because actor histories have no creation record. */
  #registerHistoryActor({ sessionId, node }: SnapshotRecord, position: Position): void {
    if (this.#actors.has(sessionId)) return;
    const actor = { sessionId, node, name: node, chart: null, isRoot: true };
    this.#actors.set(sessionId, { ...actor, starts: [position], snapshots: [] });
    this.#getOrAddNode(node);
  }

  #getMessagePositions(message: DiagramMessage): MessagePositions {
    const ends = this.#messageEnds.get(message) ?? { sent: undefined, received: undefined };
    this.#messageEnds.set(message, ends);
    return ends;
  }

  #getOrAddNode(id: string): NodeTrack {
    const existingNode = this.nodes.get(id);
    if (existingNode) return existingNode;
    const node: NodeTrack = { id, root: getRootSessionId(id), actors: [], starts: [], exits: [] };
    this.nodes.set(id, node);
    return node;
  }
}

/**
 * Returns an actor's display name. Strips the index from XState's generated names, such as
 * `0.link.sending`, which older saved runs contain.
 */
function getActorName({ name, sessionId }: ActorRecord): string {
  return name?.replace(/^\d+\./, '') ?? sessionId;
}

/**
 * Returns the value count that the node's `countKnown` reported, or else the number of values in
 * its view. Returns `null` if the node provides neither.
 */
function countSnapshotValues({ known, view }: SnapshotRecord): number | null {
  return known ?? (view?.values ? view.values.length + (view.more ?? 0) : null);
}
