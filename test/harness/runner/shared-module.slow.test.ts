import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';

const lab = join(import.meta.dirname, '../../../bin/lab');
const node = join(import.meta.dirname, '../../support/charts/shared-set.ts');
const folder = mkdtempSync(join(tmpdir(), 'lab-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/**
 * Runs the command in a child process and returns its stdout. Jest cannot load a separate module
 * instance for each node.
 */
function run(command: string): string {
  const args = `${command} -w g-set --bin ${node} --time-limit 5 --seed 1`.split(' ');
  try {
    return execFileSync(lab, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  } catch (error) {
    return (error as { stdout: string }).stdout;
  }
}

it('simulated nodes do not share module-level variables', () => {
  expect(run('test --simulate')).toMatch(/^INVALID .*\nThe nodes sent no messages to each other$/m);
  expect(run('explore --runs 3 --jobs 1 --shrink-time 1')).toMatch(/0 valid, 3 invalid/);
});
