import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';

const script = join(import.meta.dirname, '../../support/actors/close.ts');

test.each([
  ['timer', []],
  ['promise', []],
  ['actor', []],
  ['watch', ['it is idle', 'it is waiting', 'no more changes']],
  ['waitFor', ['The client is closed']],
  ['events', ['no more events']],
])(
  'a script receives its last response and exits after closing the service with an active %s',
  async (activity, expectedLines) => {
    const args = ['--import', 'maelstate/typescript', script, activity];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 30_000 });
    const lines = stdout.trim().split('\n');
    expect(Number(lines.pop())).toBeLessThan(1000);
    expect(lines.toSorted()).toEqual(
      [...expectedLines, `at last ${activity === 'promise' ? 'running' : 'waiting'}`].toSorted(),
    );
  },
  60_000,
);
