import { describe, expect, it } from '@jest/globals';
import { diskModes } from '../../../src/harness/cluster/disks/disk-mode.ts';
import { simulateWithInvariants } from '../../support/raft/raft-invariants.ts';
import {
  networkFaults,
  createRaftTest,
  createLinKvProgram,
  seeds,
} from '../../support/raft/raft-test.ts';
import { diskBugs } from './injected-bugs.ts';
import { runs, some } from '../../support/runs.ts';

const TIMEOUT_MS = 600_000;

const clusters = [
  [3, 3],
  [5, 3],
  [3, 1],
  [3, 2],
  [5, 5],
] as const;
const kinds = [...networkFaults, 'kill' as const];

describe.each(diskModes)('Raft with disk mode %s', (disk) => {
  it.each(some(clusters, 2))(
    'loses no acknowledged entries on %i nodes when %i are killed at a time',
    async (nodeCount, killed) => {
      for (const seed of seeds(runs(1, 6))) {
        const program = createLinKvProgram('--kept-entries', seed % 2 === 0 ? '5' : '1000');
        const test = { nodeCount, killed, kinds, disk, program, intervalSeconds: 2, rate: 100 };
        const { outcome, invariants } = await simulateWithInvariants(createRaftTest(seed, test));
        const { findings, workload } = outcome.results;
        expect([seed, ...invariants.broken]).toEqual([seed]);
        expect([seed, workload['valid?'], findings]).toEqual([seed, true, expect.anything()]);
      }
    },
    TIMEOUT_MS,
  );
});

describe('a node that acknowledges entries before syncing them', () => {
  it.each(['lose-unsynced', 'torn'] as const)(
    'violates durability with disk mode %s',
    async (disk) => {
      const program = diskBugs['acknowledges entries before syncing them'];
      const isCaught = async (seed: number) => {
        const test = { program, disk, kinds: ['kill' as const], killed: 2, intervalSeconds: 1 };
        const simulation = createRaftTest(seed, { ...test, rate: 100, seconds: 6 });
        const { invariants } = await simulateWithInvariants(simulation);
        return invariants.broken.has('durability');
      };
      let seed = 1;
      while (!(await isCaught(seed))) expect(++seed).toBeLessThanOrEqual(30);
    },
    TIMEOUT_MS,
  );
});
