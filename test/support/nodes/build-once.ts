import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { join, parse } from 'node:path';
import { createOncePerRun } from '../run-cache.ts';

const cli = join(import.meta.dirname, '../../../bin/maelstate');

/**
 * Builds a module once per Jest run, and returns the path of the executable. A command that is given
 * the module itself bundles it on every start, which takes longer than most tests.
 */
export function buildOnce(file: string): string {
  const { name } = parse(file);
  const build = (cwd: string) => execFileSync(cli, ['build', file, '-o', name], { cwd });
  return join(createOncePerRun(`node-${hash('sha1', file)}`, build), name);
}
