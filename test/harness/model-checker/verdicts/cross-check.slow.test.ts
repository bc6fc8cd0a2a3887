import { expect, it } from '@jest/globals';
import type { AnyStateMachine } from 'xstate';
import { play, simulate } from '../../../../src/testing.ts';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import { runs } from '../../../support/runs.ts';
import { modelCheckMachine } from '../model-check-machine.ts';
import { type Bug, bugs, createNode, createView, generateDesign } from './generate-set-node.ts';

/*
 * Compares the verdicts of `verify` with what is known about generated nodes. Each seed yields a
 * node that is correct by construction, and the same node with one bug. The simulator, which has
 * its own scheduling, confirms both.
 */

const bugNames = Object.keys(bugs) as Bug[];
const cases = Array.from({ length: runs(bugNames.length, 10 * bugNames.length) }, (_, seed) => ({
  seed,
  bug: bugNames[seed % bugNames.length]!,
}));

it.each(cases)('verify rejects a node only if it $bug (seed $seed)', async ({ seed, bug }) => {
  const random = Random.fromSeed(seed);
  const design = generateDesign(random, bug);
  const [correct, buggy] = [createNode(design), createNode(design, bug)];
  const view = createView(design);
  const workload = 'broadcast';

  const passesSimulation = async (node: AnyStateMachine) => {
    const quietTime = 1 + design.gossipMs / 1000;
    const options = { nodeCount: 2, concurrency: 8, timeLimit: 2, quietTime, seed };
    return (await simulate({ ...options, node, workload, strict: true })).valid === true;
  };
  expect([await passesSimulation(correct), await passesSimulation(buggy)]).toEqual([true, false]);

  // A deferred setup uses one timer on each node, and reverting a value uses another.
  const timers = design.defersSetup ? 2 + Number(bug === 'reverts values in place') : 1;
  const bounds = { nodeCount: 2, operations: 1, timers, drops: random.index(2) };
  const accepted = await modelCheckMachine(correct, workload, bounds, view);
  expect({ design, ...accepted }).toMatchObject({ design, end: 'complete' });
  const rejected = await modelCheckMachine(buggy, workload, bounds, view);
  expect({ design, ...rejected }).toMatchObject({ design, end: 'problem' });

  const regressionTest = {
    workload,
    view,
    choices: rejected.choices!.join('\n'),
    skipMissing: true,
  };
  expect(await play({ ...regressionTest, node: buggy })).toContain(rejected.problem);
  expect(await play({ ...regressionTest, node: correct })).toEqual([]);
});
