import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { Results } from '../../checkers/checker.ts';
import { hasType } from '../../checkers/finding-types.ts';
import { isClient } from '../../cluster/network/network.ts';
import type { Nanoseconds } from '../../cluster/time/clock.ts';
import type { ValueTracer } from '../../cluster/tracing/value-tracer.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getNodeForProcess, getTestNodeIds } from '../../runner/test-options.ts';
import {
  type Microseconds,
  type RecordedMessage,
  type RecordedValue,
  toMicroseconds,
} from '../report-data.ts';
import type { Lapse, LapseTracker } from './lapse-tracker.ts';
import type { ListingMessage } from './record-messages.ts';
import { type ClientActivity, formatValue } from './record-operations.ts';

/** A message from a node or a service that listed a value that hadn't arrived at its receiver. */
export interface Carrier {
  message: RecordedMessage;
  /** Whether the field that listed the value is known to deliver values. */
  isProven: boolean;
}

/** A node that is known to have had a value. */
export interface Holder {
  node: string;
  /** The first and the last time at which it is known to have had the value. */
  firstAt: Microseconds;
  lastAt: Microseconds;
  /** The ID of the message that delivered the value at `firstAt`, if that is known. */
  messageId: number | undefined;
  /** Whether a read omitted the value after `lastAt`, without a restart in between. */
  wasForgotten: boolean;
}

/** How a value that a finding refers to traveled. */
export interface ValuePath {
  value: RecordedValue;
  holders: Holder[];
  carriers: Carrier[];
  /** The nodes whose last read omitted the value. */
  missingFrom: string[];
  /** The nodes that acknowledged or returned the value, and then omitted it from all reads. */
  lapses: ReadonlyMap<string, Lapse>;
  /** Whether a last read contained the string form of the value, such as `"3"` for `3`. */
  isText: boolean;
  /** Whether the value is known to be missing from each node that no carrier reached. */
  canProveAbsence: boolean;
}

/**
 * Adds the tracer's conclusions to the values and messages of a report.
 *
 * @returns The path of each value that a finding refers to, by its `jsonKey`.
 */
export function recordValues(
  tracer: ValueTracer,
  { values, lastReads, lapses }: ClientActivity & { lapses: LapseTracker },
  listings: readonly ListingMessage[],
  { options, results, loadBeganAt }: SavedRunRecord,
): Map<unknown, ValuePath> {
  const nodes = getTestNodeIds(options);
  const toRunTime = (time: Nanoseconds) => toMicroseconds(time) - toMicroseconds(loadBeganAt);
  for (const [key, value] of values) {
    for (const [index, node] of nodes.entries()) {
      const { firstAt, isExact } = tracer.findPresence(node, key);
      const time = toRunTime(firstAt);
      // The history and the journal can round the same time differently.
      if (time < Infinity) value.delays[index] = Math.max(0, time - value.invokedAt);
      if (!isExact) value.isBound = true;
    }
  }
  markNewValues(tracer, values, listings);

  const paths = new Map<unknown, ValuePath>();
  for (const { value, process = [] } of results.findings.flatMap(({ evidence }) => evidence)) {
    const key = value === undefined ? undefined : jsonKey(value);
    const recordedValue = values.get(key);
    if (!recordedValue) continue;
    const readers = [process].flat().map((id) => getNodeForProcess(id, options));
    const isMissingAt = (node: string, index: number) => {
      const read = lastReads.get(index);
      if (!read) return readers.includes(node);
      const isReported = readers.length === 0 || readers.includes(node);
      return isReported && !read.some((element) => jsonKey(element) === key);
    };
    const path = paths.get(key) ?? {
      value: recordedValue,
      holders: nodes.flatMap((node) => {
        const { firstAt, lastAt, messageId, wasForgotten } = tracer.findPresence(node, key);
        const times = { firstAt: toRunTime(firstAt), lastAt: toRunTime(lastAt) };
        return firstAt < Infinity ? { node, ...times, messageId, wasForgotten } : [];
      }),
      carriers: findCarriers(tracer, key, listings),
      missingFrom: [],
      lapses: new Map(
        nodes.flatMap((node, index) => {
          const lapse = lapses.find(key, index);
          return lapse ? [[node, lapse] as const] : [];
        }),
      ),
      isText: [...lastReads.values()].some((read) => read.includes(String(value))),
      canProveAbsence: tracer.canProveAbsence,
    };
    // Several findings can refer to one value, each for other nodes.
    path.missingFrom = nodes.filter(
      (node, index) => path.missingFrom.includes(node) || isMissingAt(node, index),
    );
    paths.set(key, path);
  }
  return paths;
}

/** Returns the first value that nobody added in each node's last read, if the checker found any. */
export function findInventedValues(
  { values, omittedKeys, lastReads }: ClientActivity,
  nodes: readonly string[],
  { findings }: Results,
): Map<string, string> {
  if (!findings.some((finding) => hasType(finding, 'invented'))) return new Map();
  const isInvented = (element: unknown) =>
    !values.has(jsonKey(element)) && !omittedKeys.has(jsonKey(element));
  return new Map(
    [...lastReads].flatMap(([index, read]) =>
      read.some(isInvented) ? [[nodes[index]!, formatValue(read.find(isInvented))]] : [],
    ),
  );
}

/**
 * Marks the messages that carried each value. If the time of a value is only a bound, these are all
 * the messages that may have carried it.
 */
function markNewValues(
  tracer: ValueTracer,
  values: ClientActivity['values'],
  listings: readonly ListingMessage[],
): void {
  const indexByKey = new Map([...values.keys()].map((key, index) => [key, index]));
  for (const { message, news } of listings) {
    const carried = news.filter(
      ({ key, field }) =>
        tracer.isProven(field) || (field.status !== 'rejected' && values.get(key)?.isBound),
    );
    if (carried.length > 0) message.newValues = carried.map(({ key }) => indexByKey.get(key)!);
  }
}

function findCarriers(
  tracer: ValueTracer,
  key: unknown,
  listings: readonly ListingMessage[],
): Carrier[] {
  return listings.flatMap(({ message, news }) => {
    const fields = news.flatMap((mention) => (mention.key === key ? mention.field : []));
    if (isClient(message.src) || fields.every(({ status }) => status === 'rejected')) return [];
    return { message, isProven: fields.some((field) => tracer.isProven(field)) };
  });
}
