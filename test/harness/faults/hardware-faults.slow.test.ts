import { describe, expect, it } from '@jest/globals';
import { type Fault, type SimulatedTest, simulate } from 'maelstate/testing';
import { defineNode } from 'maelstate';
import { createMachine, log } from 'xstate';
import { SIMULATION_EPOCH_MS } from '../../../src/harness/cluster/time/clock.ts';
import durableSet, { machine } from '../../support/disk/durable-set.ts';

/** Simulates one durable node that receives 10 requests per second. */
async function run(schedule: readonly Fault[], more: Partial<SimulatedTest> = {}) {
  const outcome = await simulate({
    node: durableSet,
    workload: 'g-set',
    nodeCount: 1,
    timeLimit: 6,
    quietTime: 1,
    rate: 10,
    disk: 'keep',
    seed: 1,
    schedule,
    ...more,
  });
  const ended = outcome.history.filter(
    ({ type, process }) => type !== 'invoke' && process !== 'nemesis',
  );
  return {
    ...outcome,
    ended,
    nemesis: outcome.results.nemesis as { affected: Record<string, number> },
  };
}

const full = (from: number, to: number): Fault => ({ kind: 'full-disk', from, to, nodes: ['n0'] });
const kill = (from: number, to: number): Fault => ({ kind: 'kill', from, to, nodes: ['n0'] });

describe('the slow-disk fault', () => {
  it('delays writes only while the fault is active', async () => {
    const fault: Fault = { kind: 'slow-disk', from: 2, to: 4, nodes: ['n0'], delayMs: 800 };
    const { history, valid, nemesis } = await run([fault]);
    const addLatencies = history.flatMap(({ type, f, process, time }, index) => {
      if (type !== 'invoke' || f !== 'add') return [];
      const end = history.slice(index + 1).find((event) => event.process === process);
      return [[time / 1e9, ((end?.time ?? Infinity) - time) / 1e6] as const];
    });
    const between = (from: number, to: number) =>
      addLatencies.filter(([time]) => time > from && time < to).map(([, ms]) => ms);
    expect(Math.min(...between(2, 4))).toBeGreaterThan(800);
    expect(Math.max(...between(0, 1.9), ...between(4, 6))).toBeLessThan(50);
    expect([valid, nemesis.affected]).toEqual([true, { 'slow-disk': between(2, 4).length }]);
  });
});

describe('the full-disk fault', () => {
  it('stops the node with an indeterminate error and restarts it when space is freed', async () => {
    const { ended, valid, messages, nemesis } = await run([full(2, 4)]);
    const indeterminate = ended.find(({ type }) => type === 'info');
    expect(indeterminate).toMatchObject({
      f: 'add',
      error: ['crash', 'the simulated disk is full'],
    });
    const inits = messages.filter(({ body }) => body.type === 'init');
    expect(inits.map(({ seconds }) => seconds)).toEqual([0, expect.closeTo(4, 1)]);
    const sentWhileDown = messages.filter(
      ({ src, seconds }) => src === 'n0' && seconds > 2.5 && seconds < 4,
    );
    expect(sentWhileDown).toEqual([]);
    expect(ended.at(-1)).toMatchObject({ type: 'ok', f: 'read' });
    expect([valid, nemesis.affected]).toEqual([true, { 'full-disk': 1 }]);
  });

  it('delays the restart of a killed node until space is freed', async () => {
    const { valid, messages, nemesis } = await run([kill(1, 3), full(2, 4)]);
    const initReplies = messages.filter(({ body }) => body.type === 'init_ok');
    expect(initReplies.map(({ seconds }) => Math.round(seconds))).toEqual([0, 4]);
    expect([valid, nemesis.affected]).toEqual([true, { kill: 1, 'full-disk': 1 }]);
  });

  it('lets the node recover when the workload ends, even with overlapping faults', async () => {
    const pause: Fault = { kind: 'pause', from: 2.5, to: 50, nodes: ['n0'] };
    const { valid, ended } = await run([full(2.4, 50), kill(3, 50), pause]);
    expect(valid).not.toBe(false);
    expect(ended.at(-1)).toMatchObject({ type: 'ok', f: 'read' });
  });

  it('does not deliver an init message that was sent to an earlier incarnation', async () => {
    const { default: linKv } = await import('../../../machines/lin-kv/lin-kv.ts');
    const { results } = await simulate({
      node: linKv,
      workload: 'lin-kv',
      nodeCount: 3,
      concurrency: 6,
      disk: 'keep',
      timeLimit: 8,
      rate: 20,
      // In-flight messages delay init. With this seed, the node is killed again before init
      // arrives.
      latency: 100,
      latencyDist: 'exponential',
      nemesis: ['kill', 'slow-disk'],
      nemesisInterval: 0.25,
      killNodes: 2,
      seed: 27,
    });
    expect(results.findings.map(({ type }) => type)).not.toContain('broken rule');
  });

  it('makes the strict verdict unknown when no write occurred during the fault', async () => {
    const { results } = await run([full(2, 2.001)]);
    expect(results['strictly-valid?']).toBe('unknown');
  });
});

/** A node that logs its incarnation number when it starts. */
const incarnationLogger = defineNode({
  stores: true,
  machine: createMachine(
    { ...machine.config, entry: log(({ context }) => String(context.incarnation)) } as never,
    machine.implementations as never,
  ),
});

describe('the clock fault', () => {
  const clock = (skewMs: number): Fault => ({
    kind: 'clock',
    from: 2,
    to: 4,
    nodes: ['n0'],
    skewMs,
  });
  const schedule = (skewMs: number) => [kill(1, 3), clock(skewMs), kill(4.5, 5)];

  it.each([
    ['forward', 5000, [0, 8000, 8001]],
    ['backward, but not past the simulation epoch', -60_000, [0, 1, 5000]],
  ])(
    'affects the incarnation number of a restarted node when the clock moves %s',
    async (_, skewMs, incarnations) => {
      const { valid, nemesis, logs } = await run(schedule(skewMs), { node: incarnationLogger });
      expect(logs.map(({ text }) => Number(text) - SIMULATION_EPOCH_MS)).toEqual(incarnations);
      expect([valid, nemesis.affected]).toEqual([true, { kill: 2, clock: 1 }]);
    },
  );
});
