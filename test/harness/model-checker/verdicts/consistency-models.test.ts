import { expect, it } from '@jest/globals';
import { generateScenarioTest } from '../../../../src/harness/player/generate-test.ts';
import { play, verify } from '../../../../src/testing.ts';
import { runGeneratedTest } from '../../../support/pages/run-generated-test.ts';
import { createServerNode, servers } from '../operations/servers.ts';

// Nodes that never communicate provide read committed, but a read can be stale.
const workload = 'txn-rw-register';
const node = createServerNode(servers[workload]);
const withModel = (model: string) => ({ settings: { consistencyModels: [model] } });

it('verify() checks strict serializability by default, and names a model that passes', async () => {
  const { problem, counterexample: choices = '' } = await verify({ node, workload, nodeCount: 2 });
  expect(problem).toMatch(/\(G-single-realtime\)\. .* --consistency-models serializable,/);
  expect(play({ node, workload, choices })).toEqual([problem]);
  expect(play({ node, workload, choices, ...withModel('serializable') })).toEqual([]);
});

it('verify() checks only the given models', async () => {
  const operations = ['txn [["r",0,null],["w",0,1]]', 'txn [["r",0,null],["w",0,2]]'];
  const check = (model: string) =>
    verify({ node, workload, nodeCount: 2, operations, ...withModel(model) });
  expect((await check('serializable')).problem).toContain('--consistency-models read-committed,');
  expect((await check('read-committed')).complete).toBe(true);
});

it('verify() names no model if every model prohibits the violation', async () => {
  const handle = (_: unknown, { txn }: any) => ({ txn: txn.map(([f, key]: any) => [f, key, 99]) });
  const wrongNode = createServerNode({ ...servers[workload], handle });
  const { problem } = await verify({ node: wrongNode, workload, nodeCount: 1 });
  expect(problem).toMatch(/\([\w-]+\)$/);
});

it('a regression test uses the models of its search', async () => {
  const choices = ['start 2', 'ask n0 txn [["w",0,1]]', 'ask n1 txn [["r",0,null]]'];
  const run = (about: object) =>
    runGeneratedTest(
      generateScenarioTest({ file: 'n.ts', workload, ...about }, choices, 'vitest'),
      node,
    );
  await run(withModel('read-committed'));
  await expect(run({})).rejects.toThrow('G-single-realtime');
});

it.each([
  [workload, 'read-comitted', 'Invalid setting "consistencyModels"'],
  ['echo', 'read-committed', 'Unknown setting "consistencyModels" for workload "echo"'],
])('verify() and play() reject %s with the model %s', async (name, model, message) => {
  const run = { node, workload: name, ...withModel(model) };
  await expect(verify(run)).rejects.toThrow(message);
  expect(() => play({ ...run, choices: 'start 1' })).toThrow(message);
});
