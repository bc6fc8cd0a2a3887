import { getWorstLatency } from '../../checkers/checker.ts';
import { NANOSECONDS_PER_MS, type Nanoseconds } from '../../cluster/time/clock.ts';
import type { SendLine } from '../../results/read-journal.ts';
import type { SavedRunRecord } from '../../results/saved-run.ts';
import { getTestNodeIds } from '../../runner/test-options.ts';
import { formatCountedNoun } from '../../utils/format.ts';
import type { RecordedRun } from '../recording/record-run.ts';
import type { RecordedValue } from '../report-data.ts';

const getLongestDelay = ({ delays }: RecordedValue) => Math.max(...delays.map(Number));

/**
 * Describes the path of the value that took longest to reach a node. Returns `undefined` unless the
 * messages show every hop.
 */
export function describeSlowestPath(
  { values, valueKeys, tracer }: RecordedRun,
  run: SavedRunRecord,
): string | undefined {
  if (!values || values.list.length < values.total || !getWorstLatency(run.results))
    return undefined;
  const value = values.list.reduce((a, b) => (getLongestDelay(b) > getLongestDelay(a) ? b : a));
  if (value.isBound || value.delays.includes(null)) return undefined;
  const key = valueKeys[values.list.indexOf(value)];
  const nodes = getTestNodeIds(run.options);
  const messageIds = new Set(nodes.map((node) => tracer.findPresence(node, key).messageId));
  const sends = new Map<number, SendLine>();
  /** The message that first brought the value to each node, in order of arrival. */
  const hops = new Map<string, { src: string; flight: Nanoseconds }>();
  for (const line of run.messages()) {
    if (line.type === 'send') {
      if (messageIds.has(line.id)) sends.set(line.id, line);
      continue;
    }
    const sent = sends.get(line.id);
    if (sent && !hops.has(sent.dest))
      hops.set(sent.dest, { src: sent.src, flight: line.time - sent.time });
  }

  const getDelay = (node: string) => value.delays[nodes.indexOf(node)]!;
  const origin = nodes[value.node]!;
  const last = [...hops.keys()].findLast((node) => getDelay(node) === getLongestDelay(value));
  const path: string[] = [];
  // A client's request can wait in the network behind an earlier message.
  const requestMs = (hops.get(origin)?.flight ?? 0) / NANOSECONDS_PER_MS;
  let flightMs = requestMs;
  for (let node = last; node !== origin; node = hops.get(node)!.src) {
    if (node === undefined || !hops.has(node) || path.includes(node)) return undefined;
    path.unshift(node);
    flightMs += hops.get(node)!.flight / NANOSECONDS_PER_MS;
  }
  if (path.length === 0) return undefined;
  const stops = path.map((node) => `${node} (${Math.round(getDelay(node) / 1000)} ms)`);
  const waitMs = Math.max(0, Math.round(getLongestDelay(value) / 1000 - flightMs));
  const start = requestMs < 0.5 ? origin : `client → ${origin} (${Math.round(requestMs)} ms)`;
  return `The slowest value, ${value.text}, reached ${last} in ${formatCountedNoun(path.length, 'hop')}: ${[start, ...stops].join(' → ')}. It spent ${waitMs} ms of that time waiting at nodes`;
}
