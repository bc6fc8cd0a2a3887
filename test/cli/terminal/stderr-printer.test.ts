import { afterEach, expect, it, jest } from '@jest/globals';
import { createStderrPrinter } from '../../../src/cli/terminal/stderr-printer.ts';

afterEach(() => void jest.restoreAllMocks());

const terminal = { isTTY: true, hasColors: () => true };
const file = { isTTY: false };

it.each([
  [terminal, file, '\u001b[36mn0\u001b[39m  ready\n'],
  [file, terminal, 'n0  ready\n'],
])("colors a node's name only if stderr is a terminal: %j", (stderr, stdout, expected) => {
  const write = jest.fn();
  jest.spyOn(process, 'stderr', 'get').mockReturnValue({ ...stderr, write } as never);
  jest.spyOn(process, 'stdout', 'get').mockReturnValue(stdout as never);
  createStderrPrinter()('n0', 'ready\n');
  expect(write.mock.calls).toEqual([[expected]]);
});
