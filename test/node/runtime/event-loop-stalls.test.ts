import { describe, expect, it, jest } from '@jest/globals';
import { setTimeout as delay } from 'node:timers/promises';
import { measureTask, startTaskTiming } from '../../../src/node/runtime/host/task-timing.ts';
import {
  describeStall,
  monitorEventLoopStalls,
} from '../../../src/node/runtime/event-loop-stalls.ts';

describe('an event loop stall', () => {
  it('is logged with the task that caused it', async () => {
    const lines: string[] = [];
    const stopMonitoring = monitorEventLoopStalls('n0', (text) => lines.push(text));
    await delay(150);
    measureTask(
      () => 'handling "write" from c1',
      () => {
        const { user } = process.cpuUsage();
        while (process.cpuUsage().user - user < 600_000);
      },
    );
    await delay(250);
    stopMonitoring();
    // On a loaded host, the stall can be attributed to the process not running.
    expect(lines.join('\n')).toMatch(
      /for \d+\.\d s because the event loop was blocked by handling "write" from c1\.$|process was not running/m,
    );
  });

  it.each([
    [{ cpuMs: 10 }, 'its process was not running'],
    [{ cpuMs: 900, gcMs: 800 }, 'blocked by garbage collection'],
    [
      { cpuMs: 900, longest: { ms: 700, what: 'handling "read" from c1' } },
      'blocked by handling "read" from c1',
    ],
    [
      { cpuMs: 900, longest: { ms: 100, what: 'handling "read" from c1' } },
      'blocked by other work in the process',
    ],
  ])('with measurements %j is described as: %s', (overrides, text) => {
    const measurements = { gcMs: 0, longest: { ms: 0, what: '' }, ...overrides };
    expect(describeStall('n0', 1000, measurements)).toContain(text);
  });
});

it("task timing doesn't call performance.now, which a sandbox counts as a node's use of the clock", () => {
  startTaskTiming();
  const now = jest.spyOn(performance, 'now');
  measureTask(
    () => 'a task',
    () => {},
  );
  const { length } = now.mock.calls;
  now.mockRestore();
  expect(length).toBe(0);
});
