import { join } from 'node:path';
import { afterEach, expect, jest, test } from '@jest/globals';
import { prepareTest, withDisk } from '../../../src/cli/test-runner/prepare-test.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';

const bin = join(import.meta.dirname, '../../../bin/g-counter');

afterEach(() => void jest.restoreAllMocks());

test.each([
  { args: ['--data-dir', 'data'], options: {}, warns: true },
  { args: ['--data-dir=data'], options: {}, warns: true },
  { args: ['--data-dir', 'data'], options: { disk: 'keep' as const }, warns: false },
  { args: [], options: {}, warns: false },
])(
  'warns only if node processes keep their data between tests: %j',
  async ({ args, options, warns }) => {
    const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    await prepareTest(completeOptions({ workload: 'g-counter', ...options }), { bin, args }, false);
    expect(write.mock.calls.join('').includes('use --disk keep')).toBe(warns);
  },
);

test('the error for --disk names the option that makes a node persist data', () => {
  const options = completeOptions({ workload: 'echo', disk: 'keep' });
  expect(() => withDisk(options, { name: 'echo', stores: false } as never)).toThrow('stores: true');
});
