import { stringifyExact } from '../../../node/wire/json/exact-json.ts';
import { type Nanoseconds, NANOSECONDS_PER_SECOND } from '../../cluster/time/clock.ts';
import type { TrackedRpc } from './node-traffic.ts';
import { omitMsgId } from '../../cluster/network/network.ts';

/** The shortest wait, in nanoseconds, that can count as a node's RPC timeout. */
export const MIN_RPC_TIMEOUT_NS = 0.5 * NANOSECONDS_PER_SECOND;
/** Messages sent within this many nanoseconds of each other count as one burst. */
const BURST_WINDOW_NS = 0.05 * NANOSECONDS_PER_SECOND;
/** The maximum number of distinct request bodies to track. */
const MAX_TRACKED_BODIES = 100;
/**
 * The minimum number of requests that must appear to have their own retry timer. They must also
 * make up at least half of the periodically resent requests.
 */
const MIN_RETRIED_REQUESTS = 3;

/** The send history of one distinct request body. */
interface SendRecord {
  at: Nanoseconds;
  /** The time between the last two sends, in nanoseconds, or 0 after the first send. */
  after: Nanoseconds;
  isPeriodic: boolean;
  hasOwnTimer: boolean;
}

/**
 * Distinguishes one node's retries of unanswered requests from periodic gossip. A retried request
 * has its own timer, so it recurs at a steady interval, outside any burst, with other requests in
 * between.
 */
export class RetryDetector {
  readonly #sendsByBody = new Map<string, SendRecord>();
  #latest = '';
  #latestAt: Nanoseconds = 0;
  #periodicCount = 0;
  #ownTimerCount = 0;

  add({ message: { body }, requestedAt: at }: TrackedRpc): void {
    const text = stringifyExact(omitMsgId(body));
    const isIsolated = text !== this.#latest && at - this.#latestAt > BURST_WINDOW_NS;
    this.#latest = text;
    this.#latestAt = at;
    const previous = this.#sendsByBody.get(text);
    if (!previous) {
      this.#sendsByBody.set(text, { at, after: 0, isPeriodic: false, hasOwnTimer: false });
      const [oldest = ''] = this.#sendsByBody.keys();
      if (this.#sendsByBody.size > MAX_TRACKED_BODIES) this.#sendsByBody.delete(oldest);
      return;
    }
    const after = at - previous.at;
    if (after < BURST_WINDOW_NS) return; // The same burst, sent to another node.
    const isSteadyInterval =
      after >= MIN_RPC_TIMEOUT_NS && Math.abs(after - previous.after) < after / 4;
    previous.at = at;
    previous.after = after;
    if (!isSteadyInterval) return;
    if (!previous.isPeriodic) this.#periodicCount++;
    previous.isPeriodic = true;
    if (!isIsolated || previous.hasOwnTimer) return;
    this.#ownTimerCount++;
    previous.hasOwnTimer = true;
  }

  /** Whether the node appears to retry requests on a timer. */
  get hasRetries(): boolean {
    return (
      this.#ownTimerCount >= MIN_RETRIED_REQUESTS && this.#ownTimerCount >= this.#periodicCount / 2
    );
  }
}
