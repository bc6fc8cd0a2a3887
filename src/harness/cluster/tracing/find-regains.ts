import { jsonKey } from '../../../node/wire/json/canonical-json.ts';
import type { EndpointId } from '../../../node/wire/message.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { Mention, ValueTracer } from './value-tracer.ts';

/** The time from one restart of a node until the next. */
interface Life {
  node: EndpointId;
  restartedAt: number;
  /** When the node is first known to have had each value, by its `jsonKey`. */
  gainedAt: Map<unknown, number>;
}

/** A run's records of its restarted nodes. Times are in microseconds on the history's clock. */
interface RestartEvidence {
  kills: readonly Omit<Life, 'gainedAt'>[];
  tracer: Pick<ValueTracer, 'isProven'>;
  /** The messages that listed values that hadn't arrived at their receivers yet. */
  listings: readonly { message: { dest: EndpointId; arrivedAt: number[] }; news: Mention[] }[];
  events: Iterable<HistoryEvent>;
  /** The names of the operations that add a value. */
  adding?: ReadonlySet<string> | undefined;
  getNode(process: number): EndpointId;
}

/**
 * Finds when restarted nodes had each value again: at its first delivery that no read contradicts,
 * or else at the first read that returned it.
 *
 * @returns A function that lists these times for a node and a value's `jsonKey`, in order.
 */
export function findRegains(
  evidence: RestartEvidence,
): (node: EndpointId, key: unknown) => number[] {
  const { kills, tracer, listings } = evidence;
  const lives = kills
    .map(({ node, restartedAt }): Life => ({ node, restartedAt, gainedAt: new Map() }))
    .toSorted((a, b) => a.restartedAt - b.restartedAt);
  const findGains = (node: EndpointId, at: number) =>
    lives.findLast((life) => life.node === node && life.restartedAt <= at)?.gainedAt;

  for (const { message, news } of listings) {
    for (const at of message.arrivedAt) {
      const gains = findGains(message.dest, at);
      for (const { key, field } of news)
        if (gains && tracer.isProven(field)) keepEarliest(gains, key, at);
    }
  }
  for (const { node, list, invokedAt, endedAt } of listReads(evidence)) {
    const gains = findGains(node, invokedAt);
    if (!gains) continue;
    const returned = new Set(list.map(jsonKey));
    for (const [key, at] of gains) if (at < invokedAt && !returned.has(key)) gains.delete(key);
    for (const key of returned) keepEarliest(gains, key, endedAt);
  }
  return (node, key) =>
    lives.flatMap((life) => (life.node === node ? (life.gainedAt.get(key) ?? []) : []));
}

function keepEarliest(gains: Life['gainedAt'], key: unknown, at: number): void {
  if (at < (gains.get(key) ?? Infinity)) gains.set(key, at);
}

function* listReads({ events, adding, getNode }: RestartEvidence) {
  const invocationTimes = new Map<number, number>();
  for (const { process, type, f, value, time } of events) {
    if (process === 'nemesis' || adding?.has(f)) continue;
    const endedAt = Math.round(time / 1000);
    if (type === 'invoke') invocationTimes.set(process, endedAt);
    if (type !== 'ok' || !Array.isArray(value)) continue;
    yield {
      node: getNode(process),
      list: value,
      invokedAt: invocationTimes.get(process)!,
      endedAt,
    };
  }
}
