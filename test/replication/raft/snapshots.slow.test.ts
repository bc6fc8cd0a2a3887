import { describe, expect, it } from '@jest/globals';
import type { Json } from 'maelstate';
import { createInitialApplied } from '../../../src/replication/raft/state/applied.ts';
import { RaftLog } from '../../../src/replication/raft/state/log.ts';
import {
  initialPersistent,
  recoverRaftState,
} from '../../../src/replication/raft/state/persistent.ts';
import {
  createInitialRaftState,
  type RaftState,
} from '../../../src/replication/raft/state/raft-state.ts';
import { writeAhead } from '../../../src/replication/raft/steps/persistence.ts';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import { seeded } from '../../../src/node/api/random.ts';
import { simulateWithInvariants } from '../../support/raft/raft-invariants.ts';
import { RaftScenario } from '../../support/raft/raft-scenario.ts';
import {
  chunkedSnapshotProgram,
  createRaftTest,
  createTunedLinKvProgram,
} from '../../support/raft/raft-test.ts';
import { bugs } from './injected-bugs.ts';

const KEYS = 300;

/**
 * Restarts n2 after the state has grown and the log has been compacted. Returns the output while n2
 * catches up.
 */
function playRejoin(scenario: RaftScenario): string[] {
  const writes = Array.from({ length: KEYS }, (_, key) => `ask n0 write ${key} 1`);
  for (const step of ['start 3', 'pass n0 50', 'deliver', ...writes, 'deliver', 'restart n2']) {
    scenario.step(step);
  }
  const rejoin = Array.from({ length: 6 }, () => ['pass n0 100', 'deliver']).flat();
  return rejoin.flatMap((step) => scenario.step(step));
}

const countKeys = (scenario: RaftScenario, id: string) =>
  ((scenario.stateOf(id) as RaftState).applied.state as { size: number }).size;

describe('a follower that needs a large snapshot', () => {
  const tunables = { keptEntries: 1, messageLength: 200 };

  it('receives it in small chunks', () => {
    const scenario = new RaftScenario(createTunedLinKvProgram(tunables));
    const lines = playRejoin(scenario);
    const chunks = lines.filter((line) => line.startsWith('n0 → n2 install_snapshot'));
    expect(chunks.length).toBeGreaterThan(10);
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThan(500);
    expect(countKeys(scenario, 'n2')).toBe(KEYS);
  });
});

it('a disk snapshot stores the state and only the tail of a long log', () => {
  const { service } = linKv;
  const log = RaftLog.empty.append(Array.from({ length: 5000 }, () => ({ term: 1 })));
  const before = { ...initialPersistent, log };
  const input = { nodeId: 'n0', nodeIds: ['n0'], incarnation: 1, random: seeded(1), now: () => 0 };
  const state: RaftState = {
    ...createInitialRaftState(input, service),
    persistent: { ...before, log: log.compactThrough(500) },
    applied: { ...createInitialApplied(service), index: 4900, term: 1 },
  };
  const [request] = writeAhead(before, state, [], service, false).requests;
  const { snapshot } = request as { snapshot: Json };
  const { persistent, applied } = recoverRaftState({ snapshot, records: [] }, service);
  expect([persistent.log.base, applied.index, persistent.log.last]).toEqual([3900, 4900, 5000]);
  expect(state.persistent.log.base).toBe(500);
});

describe('large requests', () => {
  const value = 'x'.repeat(1000);
  const writes = Array.from({ length: 300 }, (_, index) =>
    index % 10 === 0 ? 'settle' : `ask n1 write ${index % 3} ${value}`,
  );
  const getMessageLengths = (lines: string[], type: string) =>
    lines.filter((line) => line.includes(type)).map(({ length }) => length);

  it('do not push messages or the retained log past their size limits', () => {
    const scenario = new RaftScenario(
      createTunedLinKvProgram({ messageLength: 5000, retainedLength: 20_000 }),
    );
    const play = (...steps: string[]) => steps.flatMap((step) => scenario.step(step));
    play('start 3 disks', 'pass n0 50', 'settle', 'pass n0 100', 'settle');
    play('cut n2', ...writes, 'settle');
    const lines = play('heal n2', 'pass n0 100', 'settle', 'settle', 'pass n0 100', 'settle');
    for (const type of ['forward', 'append_entries', 'install_snapshot']) {
      expect(Math.max(0, ...getMessageLengths(lines, type))).toBeLessThan(6000);
    }
    for (const id of ['n0', 'n1', 'n2']) {
      const { persistent, applied } = scenario.stateOf(id) as RaftState;
      expect(applied.index).toBeGreaterThan(270);
      expect(persistent.log.last - persistent.log.base).toBeLessThan(80);
    }
  });
});

it('fault injection detects a follower that accepts snapshot chunks out of order', async () => {
  const countFindings = async (program: typeof chunkedSnapshotProgram, seed: number) => {
    const faults = { kinds: ['partition' as const, 'loss' as const, 'reorder' as const] };
    const test = { ...faults, program, seconds: 8, intervalSeconds: 1, rate: 60 };
    const { outcome } = await simulateWithInvariants(createRaftTest(seed, test));
    return outcome.results.findings.length;
  };
  let seed = 1;
  while ((await countFindings(bugs['accepts snapshot chunks out of order'], seed)) === 0) {
    expect(++seed).toBeLessThanOrEqual(20);
  }
  expect(await countFindings(chunkedSnapshotProgram, seed)).toBe(0);
}, 60_000);
