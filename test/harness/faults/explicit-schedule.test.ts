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

const getWarnings = async (schedule: Fault[]) =>
  (await run(schedule)).results.summary!.flatMap(([label, text]) =>
    label === 'warning' ? text : [],
  );

it('a partition after the time limit is reported, without advice to run again', async () => {
  const cuts = { n0: ['n1'] };
  const { summary } = await run([{ kind: 'partition', from: 1000, to: 3000, shape: 'link', cuts }]);
  expect(summary).toContain(
    'The partition fault at 1000 s never started, because the time limit is 4 s',
  );
  expect(summary).not.toContain('again');
});

it('one warning covers the faults at or after the time limit, none of which starts', async () => {
  const schedule = [8, 7, 6, 5, 4].map((from) => kill(from, from + 1));
  expect(await getWarnings(schedule)).toEqual([
    'The kill fault at 4 s, kill fault at 5 s, kill fault at 6 s and 2 more never started, because the time limit is 4 s',
  ]);
  expect((await run(schedule)).history.filter(({ process }) => process === 'nemesis')).toEqual([]);
});

const messages = [{ src: 'n0', dest: 'n1', nth: 1 }];
const loss = (fields: object): Fault[] => [{ kind: 'loss', from: 1, to: 3, ...fields }];

it.each([{}, { probability: 1, messages }])('a loss entry with %j is rejected', async (fields) => {
  await expect(run(loss(fields))).rejects.toThrow('needs either "probability" or "messages"');
});

it.each([
  [{ probability: 1e-9 }, 0],
  [{ messages }, 1],
])('a loss entry with the fields %j drops %i messages', async (fields, count) => {
  const { results, summary } = await run(loss(fields));
  expect(results.nemesis?.affected).toEqual({ loss: count });
  expect(summary).not.toContain('undefined');
  expect(await getWarnings(loss(fields))).toEqual([]);
});
