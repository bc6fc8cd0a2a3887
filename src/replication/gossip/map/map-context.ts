import type { Origin, VersionVector } from '../crdts/replicated-log.ts';
import type { MapLog } from '../crdts/replicated-values.ts';
import type { GossipContext } from '../machine/context.ts';
import type { Generations } from './generations.ts';
import type { Staging } from './staged-state.ts';

export interface HistoryCheck {
  /** The map's version and replaced weight when the timer started. */
  version: VersionVector;
  replaced: number;
  /** The monotonic time at which the entries are overdue, whatever their timestamps are. */
  dueAt: number;
  followsErasure: boolean;
}

/** What a node tracks only for a map. */
export interface MapFields extends Staging {
  /** Set if the map drops old entries. */
  generations?: Generations;
  /** Whether the disk still has entries or expired keys that the log has dropped. */
  owesSnapshot?: boolean;
  /** The part of the replaced weight that has been erased. */
  erasedWeight?: number;
  /** Set while the timer for an erasure runs. */
  nextCheck?: HistoryCheck | undefined;
  /** The system clock. Set if the map's writes expire, as are the following fields. */
  expiryClock?: () => number;
  /** When the timer that forgets expired keys fires, if it is running. */
  expiryTimerAt?: number | undefined;
  /** The system time minus the monotonic time, at the start or after the last jump. */
  clockOffsetMs?: number;
  /** The writers whose timestamps were in the future. Each gets one warning. */
  skewedOrigins?: readonly Origin[];
}

export interface MapContext extends GossipContext<MapLog> {
  map: MapFields;
}
