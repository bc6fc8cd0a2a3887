import { describe, expect, it, jest } from '@jest/globals';
import { setTimeout as delay } from 'node:timers/promises';
import { measureTask, startTaskTiming } from '../../../src/node/runtime/host/task-timing.ts';
import { describeStall, StallMonitor } from '../../../src/node/runtime/event-loop-stalls.ts';

describe('an event loop stall', () => {
  it('is logged with the task that caused it', async () => {
    const lines: string[] = [];
    // The task uses 0.6 s of CPU time and of the clock, however busy the host is.
    let nowMs = 0;
    jest.spyOn(Object.getPrototypeOf(performance), 'now').mockImplementation(() => nowMs);
    // A simulation in an earlier test file leaves a method on the instance, which hides that one.
    jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
    jest.spyOn(process, 'cpuUsage').mockImplementation(() => ({ user: nowMs * 1000, system: 0 }));
    const monitor = new StallMonitor((text) => lines.push(text));
    monitor.watch({ name: 'n0', isPrecise: true, onCheck() {} });
    monitor.watch({ name: 'n0', isPrecise: false, onCheck() {} });
    measureTask(
      () => 'handling "write" from c1',
      () => (nowMs += 600),
    );
    while (lines.length === 0) await delay(20);
    monitor.watchers.clear();
    jest.restoreAllMocks();
    expect(lines).toEqual([
      'n0 was unresponsive for 0.5 s because the event loop was blocked by handling "write" from c1.',
    ]);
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
