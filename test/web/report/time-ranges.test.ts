import { expect, it } from '@jest/globals';
import {
  getInitialMessageRange,
  showsClientsInitially,
} from '../../../src/web/report/time-ranges.ts';
import { MessageTable } from '../../../src/web/shared/space-time/message-table.ts';

/** Builds a table from bursts of 500 messages to n0, each of which takes 0.25 s. */
function buildTable(...bursts: [src: string, sentAt: number][]): MessageTable {
  const table = new MessageTable();
  for (const [src, sentAt] of bursts.flatMap((burst) => Array.from({ length: 500 }, () => burst))) {
    const message = { src, dest: 'n0', type: 'push', body: '{}', sentAt };
    table.add({ ...message, id: table.list.length, arrivedAt: [sentAt + 0.25] });
  }
  return table;
}

const span = { from: 0, to: 10 };
const table = buildTable(['c1', 0], ['n1', 1], ['c1', 5]);

it.each([
  [5, { from: 0, to: 0.25 }],
  [100, { from: 1, to: 1.25 }],
])('the diagram of %i nodes opens on the first messages that it shows', (nodeCount, range) => {
  expect(getInitialMessageRange(table, nodeCount, span, 1200)).toEqual(range);
});

it('the diagram of 100 nodes opens on the shown messages before a failure', () => {
  const { from, to } = getInitialMessageRange(table, 100, span, 1000, { from: 5, to: 6 });
  expect([from, to > 6]).toEqual([1, true]);
});

it('the diagram of 100 nodes shows client messages only if the workload caused no others', () => {
  expect(showsClientsInitially(table, 100)).toBe(false);
  expect(showsClientsInitially(buildTable(['n1', -1], ['c1', 0]), 100)).toBe(true);
});
