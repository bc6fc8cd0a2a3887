import { describe, expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import type { RaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { RaftInvariants } from '../../support/raft/raft-invariants.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';
import type { NodeProgram } from '../../../src/node/api/define-node.ts';
import { bugs } from './injected-bugs.ts';
import { createLinKvProgram } from '../../support/raft/raft-test.ts';
import { runs } from '../../support/runs.ts';

const nodes = ['n0', 'n1', 'n2'];
const node = fc.constantFrom(...nodes);
const restart = { weight: 2, arbitrary: node.map((id) => `restart ${id}`) };
const otherSteps = [
  { weight: 4, arbitrary: fc.tuple(node, node).map(([from, to]) => `deliver ${from} ${to}`) },
  { weight: 3, arbitrary: node.map((id) => `sync ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `pass ${id} 300`) },
  { weight: 2, arbitrary: node.map((id) => `ask ${id} write 1 1`) },
  { weight: 1, arbitrary: fc.constantFrom('deliver', 'drop', 'settle') },
];

const walk = fc.array(fc.oneof(restart, ...otherSteps), { maxLength: 120, size: 'max' });

/**
 * One node's disk loses records while the other nodes keep running and remember its
 * acknowledgments.
 */
const loss = fc
  .tuple(fc.array(fc.oneof(...otherSteps), { maxLength: 60, size: 'max' }), node, fc.nat(8), walk)
  .map(([before, id, count, after]) => [
    'settle',
    'pass n0 50',
    'settle',
    ...before,
    'settle',
    ...advanceAll(100), // Lets the leader also report which entries are on its disk.
    `lose ${id} ${count}`,
    `restart ${id}`,
    'settle',
    ...after,
  ]);

const bootstrap = 'settle, pass n0 50, settle';
const election = 'pass n2 300, pass n1 300, pass n2 300, deliver n2 n1';
const lossAndElection = 'lose n0 5, restart n0, settle, pass n2 300';

/**
 * Regression cases in which the leader's disk loses an entry. Its vote must not elect n2, which is
 * missing that entry.
 */
const lossesByLeader = [
  // The leader also loses its membership record.
  `${bootstrap}, ${election}, ask n0 write 1 1, ${advanceAll(100).join(', ')}, ${lossAndElection}`,
  // n1 learns that the entry was on the leader's disk only after the next election has started.
  `${bootstrap}, ${election}, ask n0 write 1 1, deliver, ask n1 write 1 1, pass n1 300, ask n0 write 1 1, ask n1 write 1 1,
   sync n0, sync n1, sync n2, deliver n2 n1, settle, pass n2 100, ${lossAndElection}`,
].map((steps) => steps.split(/,\s+/));

/**
 * Enough time for an election, for a learner to become a voter again, and for all nodes to learn
 * the result.
 */
const recovery = [
  ...advanceAll(2100),
  ...advanceAll(2100),
  ...advanceAll(300),
  ...advanceAll(300),
  ...advanceAll(300),
];

/** Runs the steps, lets the cluster recover, and returns the violations. */
function findViolations(
  program: NodeProgram,
  steps: string[],
  invariants = new RaftInvariants(),
): [property: string, what: unknown][] {
  const scenario = new RaftScenario(program);
  const stops: string[] = [];
  for (const text of ['launch 3 disks', ...steps, ...recovery]) {
    stops.push(...scenario.step(text).filter((line) => line.includes(' stops: ')));
    for (const id of nodes) invariants.observe(id, scenario.stateOf(id));
  }
  const states = nodes.map((id) => scenario.stateOf(id) as RaftState);
  const leaders = states.filter(({ leaderState }) => leaderState);
  const logs = states.map(({ persistent, commitIndex }) => [persistent.log.last, commitIndex]);
  const hasConverged = leaders.length === 1 && new Set(logs.flat()).size === 1;
  return [
    ...invariants.broken,
    ...stops.map((line): [string, unknown] => ['stop', line]),
    ...(hasConverged ? [] : [['agreement', logs] as [string, unknown]]),
  ];
}

const numRuns = runs(15, 2000);

describe('nodes with disks that restart at any time, including during bootstrap', () => {
  it('converge and violate no invariant', () => {
    const program = createLinKvProgram('--kept-entries', '2');
    fc.assert(
      fc.property(walk, (steps) => expect(findViolations(program, steps)).toEqual([])),
      { numRuns },
    );
  }, 300_000);

  it('fail these checks with an injected bug that discards the persistent state on restart', () => {
    const program = bugs['discards its persistent state on restart'];
    const walks = fc.sample(walk, { numRuns: 25, seed: 1 });
    expect(walks.some((steps) => findViolations(program, steps).length > 0)).toBe(true);
  });

  it('converge after a disk loses acknowledged entries', () => {
    const program = createLinKvProgram('--kept-entries', '2');
    const run = (steps: string[], invariants?: RaftInvariants) =>
      findViolations(program, steps, invariants).filter(([property]) => property !== 'durability');
    for (const steps of lossesByLeader) expect(run(steps)).toEqual([]);
    let skipCount = 0;
    const property = fc.property(loss, (steps) => {
      const invariants = new RaftInvariants();
      const violations = run(steps, invariants);
      if (invariants.hasHiddenLoss) skipCount++;
      fc.pre(!invariants.hasHiddenLoss);
      expect(violations).toEqual([]);
    });
    fc.assert(property, { numRuns });
    // The nodes' own records decide which losses are hidden, so a bug could skip every run.
    expect(skipCount).toBeLessThanOrEqual(1 + numRuns / 20);
  }, 300_000);
});
