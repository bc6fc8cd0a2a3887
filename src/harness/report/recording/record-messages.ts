import type { EndpointId } from '../../../node/wire/message.ts';
import { jsonKey } from '../../../node/wire/canonical-json.ts';
import { ExactNumber } from '../../../node/wire/exact-json.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { ValueFinder } from '../../cluster/value-finder.ts';
import type { JournalLine } from '../../results/read-journal.ts';
import { stringifyTruncated } from '../truncate.ts';
import {
  type Microseconds,
  type RecordedMessage,
  type RecordedMessages,
  type RecordedValue,
  toMicroseconds,
} from '../report-data.ts';
import { EvenSample } from '../../utils/even-sample.ts';

/**
 * Maximum number of messages in a report. Larger runs are sampled evenly to limit memory use and
 * rendering time.
 */
const MAX_MESSAGES = 100_000;
/**
 * Maximum number of in-flight messages to track. Lost messages never arrive, so the oldest entries
 * are evicted.
 */
const MAX_IN_FLIGHT = 10_000;

/** Size limits for a message body in a report. */
const BODY_LIMITS = { items: 10, text: 100 };
const MAX_BODY_TEXT = 400;

interface MessageOptions {
  nodes: readonly EndpointId[];
  /** The values that clients added, by `jsonKey`. `recordMessages` fills in their `delays`. */
  values: ReadonlyMap<unknown, RecordedValue>;
  /**
   * The keys of values that findings refer to. Messages that carry these values bypass sampling.
   */
  inEvidence: ReadonlySet<unknown>;
  finder: ValueFinder;
  /** The journal time that the report uses as time zero. */
  zero: Microseconds;
  /** Messages sent before this time are counted but not included. */
  from: Microseconds;
}

/** Samples a run's messages for its report and tracks when each value first reached each node. */
export function recordMessages(
  lines: Iterable<JournalLine>,
  { nodes, values, inEvidence, finder, zero, from }: MessageOptions,
): {
  messages: RecordedMessages;
  span: { from: Microseconds; to: Microseconds };
  shown: ReadonlyMap<EndpointId, ReadonlySet<unknown>>;
} {
  const getKey = createKeyFunction(values);
  const sample = new EvenSample<RecordedMessage>(MAX_MESSAGES);
  const indexByKey = new Map([...values.keys()].map((key, index) => [key, index]));
  /**
   * The keys of the values that each node currently has. A node has no entry until it is
   * initialized.
   */
  const keysByNode = new Map<EndpointId, Set<unknown>>();
  /**
   * For each node, the keys of values from findings that it has sent, which proves that it had
   * them.
   */
  const shown = new Map(nodes.map((node) => [node, new Set<unknown>()]));
  /** For each in-flight message, the values that its receiver did not have when it was sent. */
  const inFlight = new Map<number, { dest: EndpointId; newValues: readonly unknown[] }>();
  let [before, first, last] = [0, Infinity, 0];

  const findNewValues = (dest: EndpointId, body: object, time: Microseconds): unknown[] => {
    const nodeKeys = keysByNode.get(dest);
    const newValues: unknown[] = [];
    if (!nodeKeys || values.size === 0) return newValues;
    for (const value of finder.findCandidates(body)) {
      const key = getKey(value);
      if (!nodeKeys.has(key) && (values.get(key)?.invokedAt ?? Infinity) <= time)
        newValues.push(key);
    }
    return newValues;
  };
  /** Records that a node has a value as of the given time. */
  const recordValueAtNode = (node: EndpointId, key: unknown, time: Microseconds) => {
    keysByNode.get(node)?.add(key);
    const { delays, invokedAt } = values.get(key) as RecordedValue;
    delays[nodes.indexOf(node)] ??= time - invokedAt;
  };
  const recordArrival = (id: number, time: Microseconds) => {
    sample.get(id)?.arrivedAt.push(time);
    const { dest = '', newValues = [] } = inFlight.get(id) ?? {};
    inFlight.delete(id);
    for (const key of newValues) recordValueAtNode(dest, key, time);
  };

  const recordReplyValues = (node: EndpointId, body: object, time: Microseconds) => {
    const nodeKeys = keysByNode.get(node);
    const replyValues = finder.findCandidates(body);
    if (!nodeKeys || replyValues.length <= nodeKeys.size) return;
    for (const value of replyValues) {
      const key = getKey(value);
      if (values.has(key) && !nodeKeys.has(key)) recordValueAtNode(node, key, time);
    }
  };

  const recordSentValues = (node: EndpointId, body: object) => {
    const keys = inEvidence.size > 0 ? shown.get(node) : undefined;
    for (const value of keys ? finder.findCandidates(body) : []) {
      const key = jsonKey(value);
      if (inEvidence.has(key)) keys?.add(key);
    }
  };

  for (const line of lines) {
    const time = toMicroseconds(line.time) - zero;
    first = Math.min(first, time);
    last = time;
    if (line.type === 'recv') {
      recordArrival(line.id, time);
      continue;
    }
    const { id, src, dest, body } = line;
    recordSentValues(src, body);
    // A value in a reply to a client proves that the node has it, even if no recorded message
    // delivered it.
    if (isClient(dest)) recordReplyValues(src, body, time);
    // An `init` message means that the node started or restarted with empty memory.
    if (body.type === 'init' && isClient(src)) keysByNode.set(dest, new Set());
    const newValues = findNewValues(dest, body, time);
    if (newValues.length > 0) inFlight.set(id, { dest, newValues });
    if (inFlight.size > MAX_IN_FLIGHT) inFlight.delete(inFlight.keys().next().value as number);
    if (time < from) before++;
    else {
      const createMessage = (): RecordedMessage => ({
        id,
        src,
        dest,
        type: `${body.type ?? ''}`,
        body: formatBody(body),
        sentAt: time,
        arrivedAt: [],
        ...(newValues.length > 0 && {
          newValues: newValues.map((key) => indexByKey.get(key) as number),
        }),
      });
      const bypassesSampling = newValues.some((key) => inEvidence.has(key));
      sample.add(id, createMessage, bypassesSampling);
    }
  }
  const { list, total, sampleInterval } = sample;
  const messages = { list, before, total, sampleInterval };
  return { messages, span: { from: Math.min(first, last), to: last }, shown };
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

function formatBody(body: object): string {
  const text = stringifyTruncated(body, BODY_LIMITS);
  return text.length > MAX_BODY_TEXT ? `${text.slice(0, MAX_BODY_TEXT)}…` : text;
}
