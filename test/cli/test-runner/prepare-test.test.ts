import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import {
  prepareTest,
  rejectStoredData,
  withDisk,
} from '../../../src/cli/test-runner/prepare-test.ts';
import { completeOptions } from '../../../src/harness/runner/test-options.ts';

const bin = join(import.meta.dirname, '../../../bin/g-counter');

const [used, empty] = ['used-', 'empty-'].map((name) => mkdtempSync(join(tmpdir(), name))) as [
  string,
  string,
];
for (const directory of [used, empty]) mkdirSync(join(directory, 'n0'));
writeFileSync(join(used, 'n0/log'), 'data');

afterAll(() => {
  for (const directory of [used, empty]) rmSync(directory, { recursive: true });
});

async function prepareCheck(args: string[], given = {}) {
  const options = completeOptions({ workload: 'g-counter', ...given });
  const prepared = await prepareTest(options, { bin, args }, false);
  return () => rejectStoredData(prepared);
}

test.each([
  ['an absolute path', ['--data-dir', used]],
  ['a relative path', [`--data-dir=${basename(used)}`]],
])('a data directory with data is rejected, given %s', async (_, args) => {
  expect(await prepareCheck(args)).toThrow(`${used} is not empty`);
});

test.each([
  ['is replaced by --disk', ['--data-dir', used], { disk: 'keep' }],
  ['has no files', ['--data-dir', empty], {}],
  ['does not exist', ['--data-dir', join(empty, 'new')], {}],
  ['is not set', [], {}],
])('a data directory that %s is accepted', async (_, args, given) => {
  expect(await prepareCheck(args, given)).not.toThrow();
});

test('the error for --disk names the option that makes a node persist data', () => {
  const options = completeOptions({ workload: 'echo', disk: 'keep' });
  expect(() => withDisk(options, { name: 'echo', stores: false } as never)).toThrow('stores: true');
});
