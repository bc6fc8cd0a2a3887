import type { Nanoseconds } from '../time/clock.ts';
import type { Field } from './message-fields.ts';

/** The period from one start of a node until it is killed. */
export interface Life {
  isInitialized: boolean;
  /** The node has replied to a read that should include every value that it had before this time. */
  readUntil: Nanoseconds;
}

/** The messages that brought one value to a node in one field, during one life. */
export interface Arrival {
  field: Field;
  life: Life;
  /** The ID of the first message. */
  messageId: number;
  firstAt: Nanoseconds;
  lastAt: Nanoseconds;
  /** Whether a message arrived after `init`. A node can discard earlier messages. */
  isAfterInit: boolean;
  /** Whether the node ignored the first message, and got the value again later. */
  wasDropped?: boolean;
}

/** Returns whether a field has delivered values or may yet turn out to do so. */
export function mayDeliver({ status }: Field): boolean {
  return status !== 'rejected' && status !== 'announces';
}

/** The time at which a client last saw some values at a node. */
export interface Sighting {
  time: Nanoseconds;
}

const NEVER: Sighting = { time: -Infinity };

/** The evidence about one value at one node. */
export class Holding {
  arrivals: readonly Arrival[] = [];
  /** When a client first and last added the value to the node or read it there. */
  firstSeenAt: Nanoseconds = Infinity;
  lastSeen = NEVER;
  /** The life in which a client last did so. */
  seenIn: Life | undefined = undefined;
  /** Whether the node has sent the value in a proven field. */
  wasForwarded = false;

  markSeen(life: Life, sighting: Sighting): void {
    if (!this.seenIn) this.firstSeenAt = sighting.time;
    this.lastSeen = sighting;
    this.seenIn = life;
  }

  addArrival(field: Field, life: Life, messageId: number, time: Nanoseconds): void {
    let arrival = this.arrivals.find((other) => other.field === field && other.life === life);
    if (!arrival) {
      arrival = { field, life, messageId, firstAt: time, lastAt: time, isAfterInit: false };
      // Most values arrive once, and `push` would reserve space for 16 more arrivals.
      this.arrivals = this.arrivals.length === 0 ? [arrival] : this.arrivals.concat(arrival);
    }
    arrival.lastAt = time;
    arrival.isAfterInit = life.isInitialized;
  }

  /** Returns whether the value has arrived during this life in the same field or in a proven one. */
  hasArrived(life: Life, field: Field): boolean {
    return this.arrivals.some(
      (arrival) =>
        arrival.life === life && (arrival.field === field || arrival.field.status === 'proven'),
    );
  }

  /** Returns the fields that can have delivered a value that no client has seen at the node yet. */
  findSources(): Field[] {
    const sources: Field[] = [];
    for (const { field, life, lastAt } of this.arrivals) {
      if (mayDeliver(field) && lastAt >= life.readUntil && !sources.includes(field))
        sources.push(field);
    }
    return sources;
  }
}
