import { createBrowserInspector, type StatelyInspectionEvent } from '@statelyai/inspect';
import type {
  DrawnChart,
  ViewActorRecord,
  ViewRecord,
} from '../../../harness/viewer/view-message.ts';

interface ForwarderOptions {
  url: string;
  /**
   * Returns the records to send on connection: the state of every actor, followed by the latest
   * records.
   */
  getRecentRecords: () => ViewRecord[];
  charts: () => ReadonlyMap<number, DrawnChart>;
}

/**
 * Forwards records to the Stately inspector in a separate window. The window connects a few seconds
 * after it opens and after every reload, and receives the recent records each time.
 */
export class StatelyForwarder {
  readonly #options: ForwarderOptions;
  readonly #inspector: ReturnType<typeof createBrowserInspector>;
  #isConnected = false;
  #queue: ViewRecord[] = [];

  /**
   * Opens the inspector window. Call this from a click handler, or the browser blocks the popup.
   */
  constructor(options: ForwarderOptions) {
    this.#options = options;
    // Disable the default replay of the last 200 events on connection, which would omit most
    // actors.
    this.#inspector = createBrowserInspector({ url: options.url, maxDeferredEvents: 0 });
    window.addEventListener('message', ({ data }) => {
      if (data?.type !== '@statelyai.connected') return;
      this.#isConnected = true;
      this.#queue = options.getRecentRecords();
      this.send([]);
    });
  }

  /** Opens the window again, or reloads it if it is still open. Either way, it connects anew. */
  reopen(): void {
    this.#isConnected = false;
    this.#inspector.start();
  }

  /**
   * Sends records in order. If an actor's statechart hasn't arrived yet, its record and all later
   * records stay queued.
   */
  send(records: readonly ViewRecord[]): void {
    if (!this.#isConnected) return;
    this.#queue.push(...records);
    const charts = this.#options.charts();
    const isReady = ({ chart = null }: Partial<ViewActorRecord>) =>
      chart === null || charts.has(chart);
    const firstBlockedIndex = this.#queue.findIndex(
      (record) => !isReady(record as ViewActorRecord),
    );
    const ready = this.#queue.splice(
      0,
      firstBlockedIndex === -1 ? this.#queue.length : firstBlockedIndex,
    );
    for (const record of ready) {
      if (!('sessionId' in record)) continue;
      const chart = charts.get((record as ViewActorRecord).chart ?? -1);
      const event = chart ? { ...record, definition: chart.definition } : record;
      this.#inspector.adapter.send(event as StatelyInspectionEvent);
    }
  }
}
