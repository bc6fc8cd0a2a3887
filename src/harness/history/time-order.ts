import type { HistoryEvent } from './history.ts';

/** The parser substitutes the index for a missing time. */
const lacksTime = ({ index, time }: HistoryEvent) => index > 0 && time === index;

/** Compares the order of a saved history's events with their timestamps. */
export class TimeOrder {
  isEmpty = true;
  /** Whether some events have no timestamp. */
  lacksTimes = false;
  /** The first client event whose time is before that of a preceding client event. */
  firstLateEvent: HistoryEvent | undefined;
  #latestTime = 0;

  add(event: HistoryEvent): void {
    this.isEmpty = false;
    this.lacksTimes ||= lacksTime(event);
    if (event.process === 'nemesis') return;
    if (event.time < this.#latestTime) this.firstLateEvent ??= event;
    else this.#latestTime = event.time;
  }
}

/**
 * Sorts events by time and renumbers them. Each process keeps the order of its own events, and an
 * event without a timestamp stays behind its predecessor.
 */
export function sortByTime(events: Iterable<HistoryEvent>): HistoryEvent[] {
  const latestByProcess = new Map<HistoryEvent['process'], number>();
  let time = 0;
  const timed = [...events].map((event) => {
    time = Math.max(lacksTime(event) ? time : event.time, latestByProcess.get(event.process) ?? 0);
    latestByProcess.set(event.process, time);
    return { ...event, time };
  });
  return timed.toSorted((a, b) => a.time - b.time).map((event, index) => ({ ...event, index }));
}
