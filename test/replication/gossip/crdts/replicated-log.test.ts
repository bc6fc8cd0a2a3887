import { describe, expect, it } from '@jest/globals';
import { advanceVersion } from '../../../support/gossip/advance-version.ts';
import fc from '../../../support/fast-check.ts';
import { CounterLog } from '../../../../src/replication/gossip/crdts/counter-log.ts';
import { EntryLog } from '../../../../src/replication/gossip/crdts/entry-log.ts';
import {
  type ReplicatedLog,
  type EntryRange,
} from '../../../../src/replication/gossip/crdts/replicated-log.ts';
import { ValueSet } from '../../../../src/replication/gossip/crdts/value-set.ts';

const kinds: Record<string, ReplicatedLog> = {
  EntryLog: EntryLog.of(ValueSet.empty),
  CounterLog: CounterLog.empty,
};

const step = fc.oneof(
  fc.record({ adds: fc.nat(2) }),
  /** One replica sends another some or all of the entries that it is missing. */
  fc.record({ from: fc.nat(2), to: fc.nat(2), limit: fc.constantFrom(1, 3, Infinity) }),
  /** An earlier message is delivered again, to any replica. */
  fc.record({ again: fc.nat(), to: fc.nat(2) }),
);

/** Runs the steps on three replicas, and then syncs all of them. */
function runSteps(
  emptyLog: ReplicatedLog,
  steps: (typeof step extends fc.Arbitrary<infer S> ? S : never)[],
) {
  const logs = [emptyLog, emptyLog, emptyLog];
  const sent: EntryRange[][] = [];
  const counts = [0, 0, 0];
  const snapshots: { log: ReplicatedLog; text: string }[] = [];
  const sync = (from: number, to: number, limit = Infinity) => {
    const [sender, receiver] = [logs[from], logs[to]] as [ReplicatedLog, ReplicatedLog];
    const ranges = sender.since(receiver.version(), limit);
    sent.push(ranges);
    logs[to] = receiver.merge(ranges);
    expect((logs[to] as ReplicatedLog).version()).toEqual(
      advanceVersion(receiver.version(), ranges),
    );
  };
  for (const action of steps) {
    if ('adds' in action) {
      const upTo = ++(counts[action.adds] as number);
      const range = { origin: `n${action.adds}:1`, upTo, values: [upTo * 10 ** action.adds] };
      logs[action.adds] = (logs[action.adds] as ReplicatedLog).merge([range]);
    } else if ('again' in action) {
      const ranges = sent[action.again % Math.max(1, sent.length)] ?? [];
      logs[action.to] = (logs[action.to] as ReplicatedLog).merge(ranges);
    } else sync(action.from, action.to, action.limit);
    for (const log of logs) snapshots.push({ log, text: JSON.stringify(log) });
  }
  for (const [from, to] of [[0, 1], [1, 2], [2, 0], [2, 1]] as const) sync(from, to); // prettier-ignore
  return { logs: logs as [ReplicatedLog, ReplicatedLog, ReplicatedLog], counts, snapshots };
}

describe.each(Object.entries(kinds))('%s', (_, emptyLog) => {
  it('converges after a full sync, despite partial and duplicated messages', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const { logs, counts, snapshots } = runSteps(emptyLog, steps);
        const fullVersion = Object.fromEntries(
          counts.flatMap((count, index) => (count > 0 ? [[`n${index}:1`, count]] : [])),
        );
        for (const log of logs) {
          expect(log.version()).toEqual(fullVersion);
          expect(log.since(fullVersion)).toEqual([]);
          expect(emptyLog.merge(log.since({})).version()).toEqual(fullVersion);
        }
        for (const { log, text } of snapshots) expect(JSON.stringify(log)).toBe(text);
      }),
    );
  });
});

it('CounterLog rounds its total the same way for any order of arrival', () => {
  const ranges = [0.1, 0.2, 0.3].map((sum, index) => ({
    origin: `n${index}`,
    upTo: 1,
    values: [sum],
  }));
  for (const order of [ranges, ranges.toReversed()])
    expect(CounterLog.empty.merge(order).total).toBe(0.1 + 0.2 + 0.3);
});

it("a counter's log keeps an entry that isn't a number, but leaves it out of the total", () => {
  const ranges = [
    { origin: 'n0:1', upTo: 1, values: [2] },
    { origin: 'n1:1', upTo: 1, values: [{ views: 3 }] },
    { origin: 'n2:1', upTo: 1, values: ['4'] },
  ];
  const log = CounterLog.empty.merge(ranges);
  expect([log.total, log.since({})]).toEqual([2, ranges]);
});

it("modifying the result of a log's version() doesn't change the log", () => {
  const log = EntryLog.of(ValueSet.empty).merge([{ origin: 'n0:1', upTo: 1, values: [7] }]);
  Object.assign(log.version(), { 'n0:1': 5 });
  expect(log.version()).toEqual({ 'n0:1': 1 });
});
