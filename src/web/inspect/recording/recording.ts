import { getOrAdd } from '../../../harness/utils/get-or-add.ts';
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
import { countAtMost, findFirstAbove, findLastAtMost } from './binary-search.ts';
import { MessageMatcher } from './message-matcher.ts';
import { getRecordTime } from './reorder-buffer.ts';
import type { ActorTrack, MessagePositions, NodeTrack, Position } from './tracks.ts';
import { BroadcastValueIndex, countSnapshotValues } from './value-counts.ts';

const NO_LINKS: readonly string[] = [];
/** Nodes that exit within this time of the last exit are considered part of the run's shutdown. */
const SHUTDOWN_WINDOW_SECONDS = 1;

interface RecordingOptions {
  /** The position of the first record. */
  first?: Position;
  /** The timestamp from which seconds are counted. Defaults to the start of the first actor. */
  startTimeMs?: number | undefined;
  /** Formats a record's timestamp. By default, times are shown as seconds since the start. */
  formatTime?: ((timeMs: number) => string) | undefined;
}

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
  readonly #actors = new Map<string, ActorTrack>();
  readonly #matcher = new MessageMatcher(this.messages);
  readonly #messagePositions = new Map<DiagramMessage, MessagePositions>();
  readonly #sentByPosition = new Map<Position, DiagramMessage[]>();
  readonly #broadcastValues = new BroadcastValueIndex();
  readonly #partitionPositions: Position[] = [];
  readonly #formatTime: RecordingOptions['formatTime'];
  #startTimeMs: number | undefined;

  constructor({ first = 0, startTimeMs, formatTime }: RecordingOptions = {}) {
    this.first = first;
    this.#startTimeMs = startTimeMs;
    this.#formatTime = formatTime;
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

  /** Starts indexing the snapshots of a node's root actor, for a source that has no actor records. */
  trackRootActor(node: string): void {
    const sessionId = this.#getOrAddNode(node).root;
    const actor = { sessionId, name: node, chart: null, isRoot: true };
    this.#actors.set(sessionId, { ...actor, starts: [this.end], snapshots: [] });
  }

  /**
   * Returns a new recording with the latest `count` records, preceded by the records that restore
   * the state before them.
   */
  keepLatest(count: number): Recording {
    const dropCount = Math.max(0, this.records.length - count);
    const droppedState = new LatestStateCache();
    for (const record of this.records.slice(0, dropCount)) droppedState.add(record);
    const restoringRecords = [...droppedState.replay()] as ViewRecord[];
    const next = new Recording({
      first: this.first + dropCount - restoringRecords.length,
      startTimeMs: this.#startTimeMs,
      formatTime: this.#formatTime,
    });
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

  /** Formats the time of a record for display. */
  formatTimeAt(position: Position): string {
    const record = this.at(position);
    if (record && this.#formatTime) return this.#formatTime(getRecordTime(record));
    return `${this.getSecondsAt(position).toFixed(3)} s`;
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
    const lastExits = nodes.map((node) => findLastAtMost(node.exits, position) as Position);
    const endSeconds = this.getSecondsAt(Math.max(...lastExits));
    const shutdownExits = lastExits.filter(
      (exit) => endSeconds - this.getSecondsAt(exit) < SHUTDOWN_WINDOW_SECONDS,
    );
    return Math.min(...shutdownExits) - 1;
  }

  /** Returns a node's active actors at a position. The root actor is always included. */
  getActiveActors(node: NodeTrack, position: Position): ActorTrack[] {
    const nodeStart = findLastAtMost(node.starts, position) ?? 0;
    return node.actors.filter((actor) => {
      if (actor.isRoot) return true;
      const startPosition = findLastAtMost(actor.starts, position);
      if (startPosition === undefined || startPosition < nodeStart) return false;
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
    return Math.max(this.#broadcastValues.countAt(position), ...valueCounts);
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
      const handler = this.actor(record.event['handledBy']);
      const actors = handler ? [handler] : this.#getOrAddNode(record.node).actors;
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
    this.#actors.get(record.sessionId)?.snapshots.push(position);
    const at = this.#toSeconds(record.at);
    const sent = record.sent.map((message) => this.#matcher.sent(message, at));
    if (sent.length > 0) this.#sentByPosition.set(position, sent);
    for (const message of sent) this.#getMessagePositions(message).sent = position;
    this.#broadcastValues.add(record, position);
  }

  #getMessagePositions(message: DiagramMessage): MessagePositions {
    return getOrAdd(this.#messagePositions, message, () => ({
      sent: undefined,
      received: undefined,
    }));
  }

  #getOrAddNode(id: string): NodeTrack {
    const root = getRootSessionId(id);
    return getOrAdd(this.nodes, id, () => ({ id, root, actors: [], starts: [], exits: [] }));
  }
}

/**
 * Returns an actor's display name. Strips the index from XState's generated names, such as
 * `0.link.sending`, which older saved runs contain.
 */
function getActorName({ name, sessionId }: ActorRecord): string {
  return name?.replace(/^\d+\./, '') ?? sessionId;
}
