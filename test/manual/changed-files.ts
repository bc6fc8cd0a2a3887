import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { PREVIOUS_COMMIT } from '../support/previous-commit.ts';

/**
 * Returns a test for whether a file in a working tree differs from a commit. If the clone doesn't
 * have that commit, every file counts as changed.
 */
export function compareWithCommit(cwd: string, commit: string): (path: string) => boolean {
  const lists = [
    ['diff', '--name-only', '-z', commit, '--'],
    ['ls-files', '--others', '--exclude-standard', '-z'],
  ].map((args) => spawnSync('git', args, { cwd, encoding: 'utf8' }));
  if (lists.some(({ status }) => status !== 0)) return () => true;
  const changed = new Set(lists.flatMap(({ stdout }) => stdout.split('\0')));
  return (path) => changed.has(path);
}

/** Returns whether a page has changed since the last release. */
export const hasChanged = compareWithCommit(join(import.meta.dirname, '../..'), PREVIOUS_COMMIT);
