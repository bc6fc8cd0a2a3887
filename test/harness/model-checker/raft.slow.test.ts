import { expect, it } from '@jest/globals';
import linKv, { view } from '../../../machines/lin-kv/lin-kv.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import { handleRequestVote } from '../../../src/replication/raft/steps/elections.ts';
import {
  forEventTypes,
  createStepActionFactory,
} from '../../../src/replication/raft/steps/step.ts';
import { defaultTunables as tunables } from '../../../src/replication/raft/tunables.ts';
import { getOptionDefaults, type NodeProgram } from '../../../src/node/api/define-node.ts';
import { findInvariantViolations } from '../../../src/harness/scenario/invariant-violations.ts';
import { createMachineTarget } from '../../../src/harness/stepper/machine-target.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { type Bounds, DEFAULT_BOUNDS } from '../../../src/harness/model-checker/bounds.ts';
import { type ModelCheckResult, verifyCluster } from '../../../src/harness/model-checker/verify.ts';
import { runs } from '../../support/runs.ts';
import { QUICK } from './model-check-machine.ts';

const { service } = linKv;

/** Creates a Raft node with some actions or guards replaced. */
function createRaftProgram(overrides: object = {}): NodeProgram {
  const machine = createRaftMachine(service, tunables).provide(overrides as never);
  return { ...linKv.create(getOptionDefaults(linKv.options)), machine, view };
}

function modelCheck(program: NodeProgram, bounds: Partial<Bounds>): Promise<ModelCheckResult> {
  const resolvedBounds = { ...DEFAULT_BOUNDS, operations: 0, ...bounds } as Bounds;
  return verifyCluster(program, findWorkload('lin-kv'), resolvedBounds, QUICK);
}

it('verify finds the shortest counterexample with two leaders when a node votes twice in a term', async () => {
  const step = createStepActionFactory({ service, tunables });
  const voteAgain = forEventTypes((raftStep, event) => {
    raftStep.persist({ votedFor: null });
    handleRequestVote(raftStep, event);
  }, 'request_vote');
  const program = createRaftProgram({ actions: { handleRequestVote: step(voteAgain) } });
  const { choices = [] } = await modelCheck(program, { timers: 2, links: 'stubborn' });
  expect(choices).toHaveLength(11);
  const target = createMachineTarget(program, findWorkload('lin-kv'));
  expect(findInvariantViolations(target, choices).map(({ name }) => name)).toEqual([
    'two leaders in term 1',
  ]);
});

it('verify finds two leaders when one vote is a quorum', async () => {
  const program = createRaftProgram({ guards: { hasVoteQuorum: () => true } });
  const result = await modelCheck(program, { timers: 2 });
  expect(result).toMatchObject({ choices: ['start 3', 'fire n0', 'fire n1'] });
});

it('verify finds no violation in any interleaving of Raft elections', async () => {
  const result = await modelCheck(createRaftProgram(), { timers: runs(1, 2), links: 'stubborn' });
  expect(result).toMatchObject({ end: 'complete' });
});
