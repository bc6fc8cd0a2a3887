import { describe, expect, it } from '@jest/globals';
import type { Fault } from 'maelstate/testing';
import type { InspectionEvent } from 'xstate';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import { becomeLeader } from '../../../src/replication/raft/steps/leader.ts';
import { createStepActionFactory } from '../../../src/replication/raft/steps/step.ts';
import { defaultTunables } from '../../../src/replication/raft/tunables.ts';
import type { Entry } from '../../../src/replication/raft/state/log.ts';
import type { RaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { SIMULATION_EPOCH_MS } from '../../../src/harness/cluster/time/clock.ts';
import { runSimulation } from '../../../src/harness/runner/simulate.ts';
import { runs, some } from '../../support/runs.ts';
import { createRaftTest, type RaftTestOptions, seeds } from '../../support/raft/raft-test.ts';

const YEAR_MS = 365 * 24 * 3600 * 1000;

/** Time allowed for a leader to adopt the clocks that its followers have reported. */
const CLOCK_ADOPTION_MS = 200;

/**
 * Simulates a cluster and returns the most that cluster time was ahead of and behind true time in
 * the entries that leaders wrote. A new leader with a wrong clock can't account for the leaderless
 * period until all followers have responded, so lag is ignored until then.
 *
 * @param fromMs Entries written before this time are ignored.
 */
async function measureTimeError(
  seed: number,
  schedule: Fault[],
  test: RaftTestOptions = {},
  fromMs = 0,
) {
  const { options, program } = createRaftTest(seed, { disk: 'keep', ...test });
  const error = { ahead: 0, behind: 0 };
  const logs: string[] = [];
  const { results } = await runSimulation({
    options: { ...options, schedule: [...options.schedule, ...schedule] },
    program,
    onLog: (_, text) => logs.push(text),
    inspect: (_node, _nodes, now) => {
      let last: Entry | undefined;
      let allRespondedAt = Infinity;
      return {
        observe: (event: InspectionEvent) => {
          if (event.type !== '@xstate.snapshot' || event.actorRef.sessionId !== event.rootId)
            return;
          const { context } = event.snapshot as unknown as { context: RaftState };
          const { leaderState, persistent } = context;
          const { log, currentTerm } = persistent;
          const followers = Object.values(leaderState?.followers ?? {});
          const haveAllResponded = followers.every(({ lastContact }) => lastContact > 0);
          allRespondedAt =
            leaderState && haveAllResponded ? Math.min(allRespondedAt, now()) : Infinity;
          const entry = log.at(log.last);
          if (!leaderState || entry?.term !== currentTerm || entry === last) return;
          last = entry;
          if (now() < fromMs) return;
          const ahead = (entry.now as number) - SIMULATION_EPOCH_MS - now();
          error.ahead = Math.max(error.ahead, ahead);
          if (now() - allRespondedAt > CLOCK_ADOPTION_MS)
            error.behind = Math.max(error.behind, -ahead);
        },
        sent: () => {},
        stop: () => {},
      };
    },
  });
  expect(results['valid?']).not.toBe(false);
  return { ...error, logs };
}

const nodeIds = ['n0', 'n1', 'n2'];
const clock = (nodes: string[], skewMs: number, from = 0, to = 12): Fault => ({
  kind: 'clock',
  from,
  to,
  nodes,
  skewMs,
});
const kill = (nodes: string[], from: number, to: number): Fault => ({
  kind: 'kill',
  from,
  to,
  nodes,
});
/** Kills each node in turn to rotate leadership, and then kills all nodes together. */
const kills = [kill(['n0'], 2, 3), kill(['n1'], 4, 5), kill(['n2'], 6, 7), kill(nodeIds, 8, 10)];
const noFaults = { kinds: [] };

describe('cluster time', () => {
  it.each([
    ['ahead', YEAR_MS],
    ['behind', -YEAR_MS],
  ])('stays accurate under every leader when one clock is a year %s', async (_, skew) => {
    for (const node of some(nodeIds, 1)) {
      const { ahead, behind, logs } = await measureTimeError(
        1,
        [clock([node], skew), ...kills],
        noFaults,
      );
      expect({ node, isRight: ahead < 10 && behind < 500 }).toEqual({ node, isRight: true });
      // A simulated clock can't precede the start of the test, so a negative skew is only a few
      // seconds.
      expect(logs.join()).toMatch(`The clock of ${node} is `);
    }
  });

  it('does not jump when a majority of clocks are set forward and leadership rotates', async () => {
    const wrong = clock(['n0', 'n1'], YEAR_MS, 3.5);
    const { ahead, behind } = await measureTimeError(1, [wrong, ...kills.slice(0, 3)], noFaults);
    expect([ahead < 1000, behind < 500]).toEqual([true, true]);
  });

  it.each([3, 1])(
    'catches up when the clocks of %i nodes are corrected soon after a restart',
    async (nodeCount) => {
      const nodes = nodeIds.slice(0, nodeCount);
      const late = [kill(nodes, 5, 6), clock(nodes, -5000, 5, 8)];
      const test = { ...noFaults, nodeCount };
      const before = await measureTimeError(1, late, test, 6000);
      expect(before.behind).toBeGreaterThan(1000);
      const after = await measureTimeError(1, late, test, 8500);
      expect([after.ahead < 10, after.behind < 500]).toEqual([true, true]);
    },
  );

  it('logs a warning when the clock of a single-node cluster jumps during downtime', async () => {
    const singleNode = { ...noFaults, nodeCount: 1 };
    const forwardJump = [kill(['n0'], 4, 6), clock(['n0'], YEAR_MS, 5)];
    const { logs } = await measureTimeError(1, forwardJump, singleNode);
    expect(logs.join()).toContain(
      'The last log entry is 365 days old according to the clock of n0. Timers that expired since then will fire now.',
    );
    const backwardJump = [kill(['n0'], 4, 6), clock(['n0'], YEAR_MS, 0, 5)];
    const { logs: later } = await measureTimeError(1, backwardJump, singleNode);
    expect(later.join()).toMatch(/The clock of n0 is 315359\d\d s behind its last log entry/);
  });

  it.each(
    some(
      [
        [3, YEAR_MS],
        [1, 4000],
        [1, YEAR_MS],
        [3, 4000],
      ],
      2,
    ),
  )('counts downtime on %i nodes whose clocks were once %i ms ahead', async (nodeCount, skewMs) => {
    const nodes = nodeIds.slice(0, nodeCount);
    const faults = [clock(nodes, skewMs, 0, 1.2), kill(nodes, 1, 1.5), kill(nodes, 4, 10)];
    const test = { ...noFaults, nodeCount };
    const before = await measureTimeError(1, faults.slice(0, 2), test, 2000);
    const after = await measureTimeError(1, faults, test, 10_000);
    expect(before.ahead).toBeGreaterThan(skewMs / 2);
    expect(Math.abs(after.ahead - before.ahead)).toBeLessThan(1000);
  });

  it.each([1, 3])(
    'does not jump ahead when %i clocks that were behind are corrected during downtime',
    async (nodeCount) => {
      const nodes = nodeIds.slice(0, nodeCount);
      // The clocks are ahead before and after, because no simulated clock shows a time before the test.
      const faults = [
        clock(nodes, YEAR_MS, 0, 2.2),
        kill(nodes, 2, 3),
        kill(nodes, 6, 8),
        clock(nodes, YEAR_MS, 7),
      ];
      const { ahead } = await measureTimeError(1, faults, { ...noFaults, nodeCount }, 8000);
      expect(Math.abs(ahead - YEAR_MS)).toBeLessThan(1000);
    },
  );

  it.each(some([0.01, 40], 1))(
    'does not report a wrong clock when messages take 7 seconds, at %d requests per second',
    async (rate) => {
      const slow: Fault = { kind: 'slow', from: 2, to: 30, nodes: ['n2'], delayMs: 7000 };
      const { logs } = await measureTimeError(1, [slow], { ...noFaults, seconds: 30, rate });
      expect(logs.filter((line) => line.includes('clock'))).toEqual([]);
    },
  );

  it.each([7000, -7000])(
    'reports a clock that is off by %i ms in an idle cluster',
    async (skewMs) => {
      const { logs } = await measureTimeError(1, [clock(['n2'], skewMs, 8)], {
        ...noFaults,
        rate: 0.01,
      });
      expect(logs.join()).toContain('The clock of n2 is 7 s');
    },
  );

  it.each(seeds(runs(2, 100)))(
    'stays accurate under network faults and kills when a majority of clocks are correct: seed %i',
    async (seed) => {
      const wrong = nodeIds.map((node, index) =>
        clock([node], [YEAR_MS, -YEAR_MS, 7000][index] as number, 4 * index, 4 * index + 4),
      );
      const kinds = ['kill', 'partition', 'loss', 'reorder', 'duplicate'] as const;
      const { ahead, behind } = await measureTimeError(seed, wrong, {
        kinds: [...kinds],
        killed: 2,
      });
      expect([ahead < 10, behind < 2000]).toEqual([true, true]);
    },
  );

  it('jumps ahead with an injected bug that makes a new leader trust its own clock', async () => {
    const { service } = linKv;
    const step = createStepActionFactory({ service, tunables: defaultTunables });
    const actions = {
      becomeLeader: step((currentStep) => {
        const { state } = currentStep;
        state.timeLag = (state.wallClock as () => number)() - state.now();
        becomeLeader(currentStep);
      }),
    };
    const machine = createRaftMachine(service).provide({ actions });
    const test = { ...noFaults, program: { ...linKv.create({}), machine } };
    const { ahead } = await measureTimeError(1, [clock(['n1'], YEAR_MS), ...kills], test);
    expect(ahead).toBeGreaterThan(YEAR_MS / 2);
  });
});
