import { describe, expect, it } from '@jest/globals';
import echo from '../../../machines/echo/echo.ts';
import gossip from '../../../machines/simple-gossip/simple-gossip.ts';
import txn from '../../../machines/txn-rw-register/txn-rw-register.ts';
import { simulate, startNode } from '../../../src/testing.ts';

describe('simulate({ challenge })', () => {
  it("uses the challenge's options, and fails a valid test that misses a target", async () => {
    const test = { node: gossip, challenge: '3d', timeLimit: 2, quietTime: 2 };
    const { valid, summary, figures, messages, results } = await simulate(test);
    expect(messages.filter(({ body }) => body.type === 'init')).toHaveLength(25);
    expect([valid, results.workload['valid?']]).toEqual([false, true]);
    expect(figures.maxLatencyMs).toBeGreaterThan(600);
    expect(summary).toContain(
      `maximum latency: ${figures.maxLatencyMs} ms, which is over the limit`,
    );
  });

  it('runs every test of a challenge, with the same partitions each time', async () => {
    const test = { node: txn, challenge: '6b', timeLimit: 4, rate: 10, nemesisInterval: 1 };
    const [first, second] = [await simulate(test), await simulate(test)];
    expect(first.valid).toBe(true);
    expect(first.schedule).not.toEqual([]);
    expect(second.schedule).toEqual(first.schedule);
  });

  it.each([
    [{ node: echo, challenge: '9' }, /Unknown challenge "9"/],
    [{ node: echo, challenge: '1', workload: 'echo' }, /Remove the workload option/],
    [echo, /takes one object/],
  ])('rejects invalid arguments (%#)', async (test, error) => {
    await expect(simulate(test as never)).rejects.toThrow(error);
  });
});

it('startNode rejects an unknown option', () => {
  expect(() => startNode(echo, { nodeId: 'n1' } as never)).toThrow(/no nodeId option.*nodeIds/);
});
