import { useEffect, useMemo, useState } from 'preact/hooks';
import type {
  DrawnChart,
  EndOfRun,
  ViewMessage,
  ViewRecord,
} from '../../../harness/viewer/view-message.ts';
import { LatestStateCache } from '../../../node/inspector/latest-state-cache.ts';
import { Recording } from '../recording/recording.ts';
import { ReorderBuffer } from '../recording/reorder-buffer.ts';
import { StatelyForwarder } from './stately-forwarder.ts';
import { FrameThrottle } from './frame-throttle.ts';

/** The recording is trimmed to this many records when it grows to more than twice as many. */
const RETAINED_RECORDS = 50_000;
/** Number of past records sent to the Stately inspector when it connects. */
const FORWARDED_RECORDS = 1000;
/** The reorder buffer is flushed after no records arrive for this many milliseconds. */
const FLUSH_DELAY_MS = 150;

/**
 * Receives messages from the inspector server, sorts their records by time, and retains the latest
 * records.
 */
export class InspectorSession {
  recording = new Recording();
  charts: ReadonlyMap<number, DrawnChart> = new Map();
  isConnected = false;
  forwardUrl: string | null = null;
  /** Set when a saved run finishes loading. Reports the records that were omitted or unreadable. */
  end: EndOfRun | undefined;
  /** Incremented whenever a new recording starts. */
  generation = 0;
  #forwarder: StatelyForwarder | undefined;
  readonly #onChange: () => void;
  readonly #buffer = new ReorderBuffer();
  #flushTimer: ReturnType<typeof setTimeout> | undefined;

  /** @param onChange Called after every change, possibly thousands of times per second. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  setConnected(isConnected: boolean): void {
    this.isConnected = isConnected;
    this.#onChange();
  }

  receive(message: ViewMessage): void {
    switch (message.type) {
      case 'begin':
        this.#resetRecording();
        this.charts = new Map();
        this.end = undefined;
        this.forwardUrl = message.forwardUrl;
        break;
      case 'chart':
        this.charts = new Map(this.charts).set(message.chart.id, message.chart);
        this.#forwarder?.send([]);
        break;
      case 'records':
        this.#bufferRecords(message.records);
        break;
      case 'end':
        this.#drainBuffer(true);
        this.end = message;
        break;
    }
    this.#onChange();
  }

  /** Opens the Stately inspector and starts forwarding records to it. */
  forward(): void {
    if (this.#forwarder) return this.#forwarder.reopen();
    this.#forwarder = new StatelyForwarder({
      url: this.forwardUrl as string,
      getRecentRecords: () => this.#getRecentRecords(),
      charts: () => this.charts,
    });
  }

  /**
   * Returns the latest records, preceded by each actor's earlier state. Ignores `node.gone`
   * records, so that exited nodes stay visible.
   */
  #getRecentRecords(): ViewRecord[] {
    const records = this.recording.records.filter(({ type }) => type !== 'node.gone');
    const newest = records.splice(-FORWARDED_RECORDS);
    const roster = new LatestStateCache();
    for (const record of records) roster.add(record);
    return [...(roster.replay() as Iterable<ViewRecord>), ...newest];
  }

  #bufferRecords(records: readonly ViewRecord[]): void {
    const runStartIndex = records.findLastIndex(({ type }) => type === 'run.begin');
    if (runStartIndex !== -1) this.#resetRecording();
    this.#buffer.add(records.slice(Math.max(0, runStartIndex)));
    this.#drainBuffer(false);
    clearTimeout(this.#flushTimer);
    this.#flushTimer = setTimeout(() => {
      this.#drainBuffer(true);
      this.#onChange();
    }, FLUSH_DELAY_MS);
  }

  #drainBuffer(shouldFlush: boolean): void {
    const records = this.#buffer.take(shouldFlush);
    for (const record of records) this.recording.add(record);
    this.#forwarder?.send(records);
    if (this.recording.records.length <= 2 * RETAINED_RECORDS) return;
    this.recording = this.recording.keepLatest(RETAINED_RECORDS);
  }

  #resetRecording(): void {
    clearTimeout(this.#flushTimer);
    this.#buffer.clear();
    this.recording = new Recording();
    this.generation++;
  }
}

/**
 * Connects to the inspector server and re-renders the component at most once per frame.
 *
 * @param run The saved run to show, or `null` for live nodes.
 * @returns The session, and a revision number that changes whenever the session changes.
 */
export function useInspectorSession(run: string | null) {
  const [revision, setRevision] = useState(0);
  const throttle = useMemo(() => new FrameThrottle(() => setRevision((count) => count + 1)), []);
  const session = useMemo(() => new InspectorSession(() => throttle.schedule()), [throttle]);
  useEffect(() => connect(run, session), [run, session]);
  return { session, revision };
}

const RECONNECT_DELAY_MS = 1000;

/**
 * Passes the server's WebSocket messages to a session. Live sessions reconnect automatically.
 * Returns a function that disconnects.
 */
function connect(run: string | null, session: InspectorSession): () => void {
  const query = run === null ? '' : `?run=${encodeURIComponent(run)}`;
  const url = new URL(`view${query}`, location.href.replace(/^http/, 'ws'));
  let reconnectTimer: ReturnType<typeof setTimeout> | undefined;
  let socket: WebSocket | undefined;
  let isClosed = false;
  const open = () => {
    socket = new WebSocket(url);
    socket.addEventListener('open', () => session.setConnected(true));
    socket.addEventListener('message', ({ data }) => session.receive(JSON.parse(data)));
    socket.addEventListener('close', () => {
      if (isClosed) return;
      session.setConnected(false);
      if (run === null) reconnectTimer = setTimeout(open, RECONNECT_DELAY_MS);
    });
  };
  open();
  return () => {
    isClosed = true;
    clearTimeout(reconnectTimer);
    socket?.close();
  };
}
