import { describe, expect, it } from '@jest/globals';
import { diskModes } from '../../../src/harness/cluster/disks/disk-mode.ts';
import type { FaultKind } from '../../../src/harness/faults/fault.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import restless from '../../support/raft/restless.ts';
import { chunkedSnapshotProgram, createRaftTest, seeds } from '../../support/raft/raft-test.ts';
import { simulateWithInvariants } from '../../support/raft/raft-invariants.ts';
import { runs } from '../../support/runs.ts';

/** Runs the simulations and returns their violations and combined event counts. */
async function runSimulations(tests: ReturnType<typeof createRaftTest>[]) {
  const seen: Record<string, number> = {};
  const broken: unknown[] = [];
  for (const test of tests) {
    const { outcome, invariants } = await simulateWithInvariants(test);
    for (const [eventName, count] of Object.entries(invariants.seen)) {
      seen[eventName] = (seen[eventName] ?? 0) + count;
    }
    const { workload, findings } = outcome.results;
    if (workload['valid?'] !== true) broken.push([test.options.seed, findings]);
    broken.push(...[...invariants.broken].map((violation) => [test.options.seed, ...violation]));
  }
  return { broken, seen };
}

// For longer runs, use `npm run campaign`.
describe('the Raft invariants', () => {
  it('hold in every state of a three-node cluster under network faults', async () => {
    const { broken, seen } = await runSimulations(
      seeds(runs(5, 40)).map((seed) => createRaftTest(seed)),
    );
    expect(broken).toEqual([]);
    expect(seen.elections).toBeGreaterThan(4);
    expect(seen.overwritten).toBeGreaterThan(0);
    expect(seen.committed).toBeGreaterThan(200);
  });

  it('hold when nodes without disks are killed one at a time', async () => {
    const { broken, seen } = await runSimulations(
      seeds(runs(2, 30)).map((seed) => createRaftTest(seed, { kinds: ['kill'] })),
    );
    expect(broken).toEqual([]);
    expect(seen.rejoined).toBeGreaterThan(2);
  });

  it('hold in a five-node cluster whose lagging followers receive chunked snapshots', async () => {
    const test = { nodeCount: 5, program: chunkedSnapshotProgram };
    const { broken, seen } = await runSimulations(
      seeds(runs(2, 30)).map((seed) => createRaftTest(seed, test)),
    );
    expect(broken).toEqual([]);
    expect(seen.elections).toBeGreaterThan(2);
    expect(seen.committed).toBeGreaterThan(200);
    expect(seen.snapshots).toBeGreaterThan(2);
  });

  it('hold while members are removed and added again', async () => {
    const program = parseNodeArguments(restless, []);
    const kinds: FaultKind[] = ['partition', 'loss', 'kill'];
    const test = { nodeCount: 5, program, kinds, disk: 'lose-unsynced' as const, killed: 2 };
    const { broken, seen } = await runSimulations(
      seeds(runs(2, 60)).map((seed) => createRaftTest(seed, test)),
    );
    expect(broken).toEqual([]);
    expect(seen.changed).toBeGreaterThan(5);
  });

  it.each(diskModes)(
    'hold when all nodes are killed at the same time, with disk mode %s',
    async (disk) => {
      const program = chunkedSnapshotProgram;
      const kinds: FaultKind[] = ['kill', 'partition', 'reorder'];
      const test = { program, kinds, disk, killed: 3, intervalSeconds: 1, seconds: 6 };
      const { broken, seen } = await runSimulations(
        seeds(2).map((seed) => createRaftTest(seed, test)),
      );
      expect(broken).toEqual([]);
      expect(seen.restarted).toBeGreaterThan(5);
      expect(seen.committed).toBeGreaterThan(20);
      expect(seen.rejoined).toBe(0);
    },
  );
});
