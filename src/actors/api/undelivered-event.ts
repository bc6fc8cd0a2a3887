import type { AnyEventObject } from 'xstate';
import type { Reference } from './reference.ts';

/** The type of the event that notifies an actor that an event it sent was rejected. */
export const UNDELIVERED = 'maelstate.undelivered';

/**
 * The event that a sender receives when a delivery is rejected, if its machine handles
 * `maelstate.undelivered`.
 */
export interface Undelivered {
  type: typeof UNDELIVERED;
  /** The rejected event. `to` is its intended receiver. */
  event: AnyEventObject;
  to: Reference;
  reason: string;
}
