import { describe, expect, it } from '@jest/globals';
import { simulate } from 'maelstate/testing';
import sharedCounter from '../../../../machines/how-to/shared-counter.ts';
import type { Fault } from '../../../../src/harness/faults/fault.ts';

describe('services in simulated time', () => {
  const baseTest = {
    node: sharedCounter,
    workload: 'g-counter',
    nodeCount: 2,
    latency: 20,
  } as const;
  const seqKv = { services: ['seq-kv'] };

  it('have latency in both directions, count as server traffic, and ignore faults between nodes', async () => {
    const cuts = { n0: ['n1'], n1: ['n0'] };
    const schedule: Fault[] = [
      { kind: 'partition', from: 0, to: 10, shape: 'all', cuts },
      { kind: 'loss', from: 0, to: 10, probability: 1 },
    ];
    const { valid, results, history, messages } = await simulate({ ...baseTest, schedule });
    expect([valid, results.nemesis?.affected]).toEqual(['unknown', { partition: 0, loss: 0 }]);
    const toService = messages.filter(({ dest }) => dest === 'seq-kv').length;
    expect(toService).toBeGreaterThan(30);
    expect(results.net?.servers['msg-count']).toBe(2 * toService);
    const [first, ...others] = history.filter(({ process }) => process !== 'nemesis');
    const end = others.find(({ type, process }) => type !== 'invoke' && process === first?.process);
    // An add takes two round trips: a read and a cas.
    expect((Number(end?.time) - Number(first?.time)) / 1e6).toBeGreaterThanOrEqual(4 * 20);
  });

  it('are affected by the service-pause and service-slow faults', async () => {
    const schedule: Fault[] = [
      { kind: 'service-pause', from: 2, to: 4, ...seqKv },
      { kind: 'service-slow', from: 6, to: 8, ...seqKv, delayMs: 300 },
    ];
    const { valid, results, messages } = await simulate({ ...baseTest, schedule });
    const { 'service-pause': paused, 'service-slow': slowed } = results.nemesis?.affected ?? {};
    expect([valid, Math.min(Number(paused), Number(slowed)) > 0]).toEqual([true, true]);
    const replyTimes = messages.filter(({ src }) => src === 'seq-kv').map(({ seconds }) => seconds);
    expect(replyTimes.filter((time) => time > 2.05 && time < 4)).toEqual([]);
  });
});
