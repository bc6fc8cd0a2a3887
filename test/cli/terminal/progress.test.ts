import { afterEach, expect, it, jest } from '@jest/globals';
import { showProgress } from '../../../src/cli/terminal/progress.ts';

const { isTTY } = process.stderr;

afterEach(() => {
  process.stderr.isTTY = isTTY;
  jest.restoreAllMocks();
  jest.useRealTimers();
});

it('without a terminal, prints each update during the load and one line per other phase', () => {
  jest.useFakeTimers();
  process.stderr.isTTY = false;
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const progress = { phase: '', loadSeconds: 0, operations: 0, pace: 0, serverMessages: 0 };
  const display = showProgress(() => progress, { timeLimit: 4 });
  for (const phase of ['loading', 'loading', 'quiet', 'quiet', 'quiet', 'finishing']) {
    progress.phase = phase;
    progress.serverMessages += 100;
    jest.advanceTimersByTime(2000);
  }
  display.stop();
  expect(write.mock.calls.map(([line]) => line)).toEqual([
    expect.stringContaining(' 100 messages'),
    expect.stringContaining(' 200 messages'),
    expect.stringMatching(/recovery period.* 300 messages/),
    expect.stringMatching(/final reads.* 600 messages/),
  ]);
});

it('mentions a loop as soon as one is suspected, also in the middle of a phase', () => {
  jest.useFakeTimers();
  process.stderr.isTTY = false;
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const progress = { phase: 'quiet', loadSeconds: 0, operations: 0, pace: 0, serverMessages: 0 };
  const suspicions = [false, true, true];
  const display = showProgress(() => ({ ...progress, hasLoop: suspicions.shift()! }), {
    timeLimit: 4,
  });
  jest.advanceTimersByTime(6000);
  display.stop();
  expect(write.mock.calls.map(([line]) => String(line).includes('loop'))).toEqual([false, true]);
});
