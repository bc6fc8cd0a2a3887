import { expect, test } from '@jest/globals';
import type { RecordedMessage, ReportData } from '../../../src/harness/report/report-data.ts';
import {
  buildValueMarks,
  getPropagationRange,
} from '../../../src/web/report/propagation/propagation.ts';

const span = { from: 0, to: 10 };
const run = (delays: (number | null)[], list: Partial<RecordedMessage>[] = []) =>
  ({
    run: { nodes: ['n0', 'n1'] },
    faults: [],
    messages: { list },
    values: { list: [{ invokedAt: 1e6, delays }], kills: [] },
    span: { to: 10e6 },
  }) as unknown as ReportData;

test('the propagation range extends to the end of the run if the value was never sent', () => {
  expect(getPropagationRange(0, run([2000, null]), span)).toEqual({
    from: expect.any(Number),
    to: 10,
  });
});

test('the propagation range is narrow if the value spread quickly', () => {
  const { from, to } = getPropagationRange(0, run([0, 400]), span);
  expect(from).toBeLessThan(1);
  expect(to).toBeGreaterThan(1.0004);
  expect(to - from).toBeLessThan(0.002);
});

test('the propagation range ends after the last lost message that carried the value', () => {
  const lost = { src: 'n0', sentAt: 3e6, arrivedAt: [], newValues: [0] };
  const { to } = getPropagationRange(0, run([0, null], [lost]), span);
  expect(to).toBeGreaterThan(3);
  expect(to).toBeLessThan(4);
});

test('the propagation range ends after the kill of the only node that had the value', () => {
  const lost = { src: 'n0', sentAt: 1.1e6, arrivedAt: [], newValues: [0] };
  const killed = { ...run([0, null], [lost]) };
  killed.values!.kills = [{ node: 'n0', earliest: 3e6, restartedAt: 5e6 }];
  const { to } = getPropagationRange(0, killed, span);
  expect(to).toBeGreaterThan(3);
  expect(to).toBeLessThan(4);
});

test('a node has a mark for each life in which it had the value', () => {
  const data = run([0, 5.5e6]);
  data.values!.list[0]!.regainedAt = [[8e6], [6.5e6]];
  data.values!.kills = [
    { node: 'n0', earliest: 2e6, restartedAt: 3e6 },
    { node: 'n1', earliest: 2e6, restartedAt: 3e6 },
    { node: 'n0', earliest: 4e6, restartedAt: 5e6 },
  ];
  expect(buildValueMarks(0, data)).toEqual([
    { node: 'n0', at: 1, until: 2 },
    { node: 'n0', at: 8, until: 10 },
    { node: 'n1', at: 6.5, until: 10 },
  ]);
});
