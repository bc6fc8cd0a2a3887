import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';

const supportDirectory = join(import.meta.dirname, '../../support/actors');
const loader = join(import.meta.dirname, '../../../dist/typescript.js');

test('an uncaught error fails only the actor that caused it', () => {
  const script = join(supportDirectory, 'stray-errors.ts');
  const { stdout, stderr } = spawnSync(process.execPath, ['--import', loader, script], {
    encoding: 'utf8',
  });
  expect(stderr).toBe('');
  const { logged, ...actors } = JSON.parse(stdout);
  const failed = 'and stays failed until you retry or delete it';
  expect(logged.map((text: string) => text.split('\n')[0])).toEqual([
    expect.stringMatching(/^promise: Uncaught error in .*: rejected$/),
    `promise: Actor failed in state "promise" ${failed}: Error: rejected`,
    expect.stringMatching(/^timer: Uncaught error in .*: thrown late$/),
    `timer: Actor failed in state "timer" ${failed}: Error: thrown late`,
    'action: Action failed: not awaited',
  ]);
  expect(actors).toEqual({
    timer: ['error', 'thrown late'],
    promise: ['error', 'rejected'],
    healthy: ['active', null],
  });
});
