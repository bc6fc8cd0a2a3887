import type { EndpointId } from '../../../node/wire/message.ts';
import { jsonKey } from '../../../node/wire/canonical-json.ts';
import { ExactNumber } from '../../../node/wire/exact-json.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { ValueFinder } from '../../cluster/value-finder.ts';
import type { SendLine } from '../../results/read-journal.ts';
import type { Microseconds, RecordedValue } from '../report-data.ts';

/**
 * Maximum number of in-flight messages to track. Lost messages never arrive, so the oldest entries
 * are evicted.
 */
const MAX_IN_FLIGHT = 10_000;

export interface TrackedValues {
  nodes: readonly EndpointId[];
  /** The values that clients added, by `jsonKey`. The tracker fills in their `delays`. */
  values: ReadonlyMap<unknown, RecordedValue>;
  /**
   * The keys of values that findings refer to. Messages that carry these values bypass sampling.
   */
  inEvidence: ReadonlySet<unknown>;
  finder: ValueFinder;
}

/** Follows a run's messages to find when each value first reached each node. */
export class ValueArrivalTracker {
  /** The keys in `inEvidence` that each node has sent, which proves that it had those values. */
  readonly sentKeys: ReadonlyMap<EndpointId, Set<unknown>>;
  readonly #tracked: TrackedValues;
  readonly #getKey: (part: unknown) => unknown;
  /** The keys of the values that each initialized node currently has. */
  readonly #keysByNode = new Map<EndpointId, Set<unknown>>();
  /** For each in-flight message, the values that its receiver did not have when it was sent. */
  readonly #inFlight = new Map<number, { dest: EndpointId; newKeys: readonly unknown[] }>();

  constructor(tracked: TrackedValues) {
    this.#tracked = tracked;
    this.#getKey = createKeyFunction(tracked.values);
    this.sentKeys = new Map(tracked.nodes.map((node) => [node, new Set()]));
  }

  /** Records a sent message. Returns the keys of its values that the receiver doesn't have yet. */
  sent({ id, src, dest, body }: SendLine, time: Microseconds): unknown[] {
    this.#recordSentKeys(src, body);
    if (isClient(dest)) this.#recordClientReply(src, body, time);
    // An `init` message means that the node started or restarted with empty memory.
    if (body.type === 'init' && isClient(src)) this.#keysByNode.set(dest, new Set());
    const newKeys = this.#findNewKeys(dest, body, time);
    if (newKeys.length > 0) this.#inFlight.set(id, { dest, newKeys });
    if (this.#inFlight.size > MAX_IN_FLIGHT) {
      const [oldest] = this.#inFlight.keys();
      this.#inFlight.delete(oldest!);
    }
    return newKeys;
  }

  received(messageId: number, time: Microseconds): void {
    const message = this.#inFlight.get(messageId);
    if (!message) return;
    this.#inFlight.delete(messageId);
    for (const key of message.newKeys) this.#recordArrival(message.dest, key, time);
  }

  #recordSentKeys(node: EndpointId, body: object): void {
    const { inEvidence, finder } = this.#tracked;
    if (inEvidence.size === 0) return;
    const keys = this.sentKeys.get(node);
    if (!keys) return;
    for (const value of finder.findCandidates(body)) {
      const key = jsonKey(value);
      if (inEvidence.has(key)) keys.add(key);
    }
  }

  /** A value in a reply proves that the node has it, even if no recorded message delivered it. */
  #recordClientReply(node: EndpointId, body: object, time: Microseconds): void {
    const { values, finder } = this.#tracked;
    const nodeKeys = this.#keysByNode.get(node);
    const replyValues = finder.findCandidates(body);
    if (!nodeKeys || replyValues.length <= nodeKeys.size) return;
    for (const value of replyValues) {
      const key = this.#getKey(value);
      if (values.has(key) && !nodeKeys.has(key)) this.#recordArrival(node, key, time);
    }
  }

  #findNewKeys(dest: EndpointId, body: object, time: Microseconds): unknown[] {
    const { values, finder } = this.#tracked;
    const nodeKeys = this.#keysByNode.get(dest);
    if (!nodeKeys || values.size === 0) return [];
    const newKeys: unknown[] = [];
    for (const value of finder.findCandidates(body)) {
      const key = this.#getKey(value);
      if (nodeKeys.has(key)) continue;
      const added = values.get(key);
      if (added && added.invokedAt <= time) newKeys.push(key);
    }
    return newKeys;
  }

  #recordArrival(node: EndpointId, key: unknown, time: Microseconds): void {
    const { nodes, values } = this.#tracked;
    this.#keysByNode.get(node)?.add(key);
    const { delays, invokedAt } = values.get(key)!;
    delays[nodes.indexOf(node)] ??= time - invokedAt;
  }
}

/**
 * Returns a function that computes the `jsonKey` of a part of a message, to look it up in `values`.
 * If clients added no arrays or objects, such parts can't match, so they are not serialized.
 */
export function createKeyFunction(
  values: ReadonlyMap<unknown, unknown>,
): (part: unknown) => unknown {
  if ([...values.keys()].some((key) => typeof key === 'string' && /^[[{]/.test(key)))
    return jsonKey;
  return (part) =>
    typeof part !== 'object' || part === null || part instanceof ExactNumber
      ? jsonKey(part)
      : undefined;
}
