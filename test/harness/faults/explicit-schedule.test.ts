import { expect, it } from '@jest/globals';
import { type Fault, simulate } from 'maelstate/testing';
import { createSetNode } from '../../support/nodes/lasting-nodes.ts';

const node = createSetNode();
const run = (schedule: Fault[]) =>
  simulate({
    node,
    workload: 'broadcast',
    nodeCount: 3,
    timeLimit: 4,
    quietTime: 1,
    seed: 1,
    schedule,
  });

const kill = (from: number, to: number, id = 'n0'): Fault => ({
  kind: 'kill',
  from,
  to,
  nodes: [id],
});

it.each<[string, Fault[]]>([
  ['one kill ends when the next starts', [kill(1, 2), kill(2, 3)]],
  ['two kills of a node start together', [kill(1, 2), kill(1, 3)]],
  ['two nodes are killed together', [kill(1, 2), kill(1, 2, 'n1')]],
  [
    'a kill and a pause start together',
    [kill(1, 2), { kind: 'pause', from: 1, to: 2, nodes: ['n0'] }],
  ],
])('the order of a schedule has no effect if %s', async (_name, schedule) => {
  const [listed, reversed] = [await run(schedule), await run(schedule.toReversed())];
  expect(reversed.history).toEqual(listed.history);
  expect(reversed.summary).toBe(listed.summary);
});

it('a kill that starts when another ends keeps the node down', async () => {
  const { history } = await run([kill(2, 3), kill(1, 2)]);
  const atTwoSeconds = history.filter(({ process, time }) => process === 'nemesis' && time === 2e9);
  expect([...new Set(atTwoSeconds.map(({ f }) => f))]).toEqual(['stop-kill', 'start-kill']);
});
