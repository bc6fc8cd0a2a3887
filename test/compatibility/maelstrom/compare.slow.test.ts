import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const { folder } = createCliRunner();

/** Runs `test:maelstrom` with a shell script in place of Maelstrom. */
function compare(script: string, ...selectors: string[]) {
  const directory = mkdtempSync(join(folder, 'case-'));
  const maelstrom = join(directory, 'fake');
  writeFileSync(maelstrom, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const result = spawnSync(
    process.execPath,
    [join(import.meta.dirname, 'compare.mjs'), ...selectors],
    {
      encoding: 'utf8',
      env: { ...process.env, MAELSTROM: maelstrom, TMPDIR: directory },
    },
  );
  const kept = readdirSync(directory).filter((name) => name.startsWith('maelstrom-'));
  return { ...result, kept: kept.map((name) => join(directory, name)) };
}

/** A script that saves a history with one wrong echo, and reports the given verdict. */
const reportVerdict = (isValid: boolean) => `mkdir -p store/latest
cat > store/latest/history.edn <<END
{:index 0, :time 0, :type :invoke, :process 0, :f :echo, :value "a"}
{:index 1, :time 1, :type :ok, :process 0, :f :echo, :value {:echo "b"}}
END
printf '{:timeline {:valid? true},\\n :valid? ${isValid}}\\n' > store/latest/results.edn
exit ${isValid ? 0 : 1}`;

describe('test:maelstrom', () => {
  it.each([0, 1, 2, 255])('reports an error if Maelstrom exits with %i and no results', (code) => {
    const script = `echo UnsupportedClassVersionError >&2; seq 100 >&2; exit ${code}`;
    const { status, stdout, stderr } = compare(script, 'wrong echo');
    expect(stdout).toMatch(/wrong echo\W+error\W+not run/);
    expect(stderr).toContain('UnsupportedClassVersionError');
    expect(status).toBe(1);
  });

  it('removes the run directory when both verdicts are as expected', () => {
    expect(compare(reportVerdict(false), 'wrong echo')).toMatchObject({ status: 0, kept: [] });
  });

  it('keeps the run directory and prints its path when the verdicts differ', () => {
    const { status, stdout, kept } = compare(reportVerdict(true), 'wrong echo');
    expect(stdout).toMatch(/wrong echo\W+valid\W+invalid/);
    expect(kept).toHaveLength(1);
    expect(stdout).toContain(kept[0]);
    expect(readFileSync(join(kept[0]!, 'check.log'), 'utf8')).toContain('INVALID');
    expect(status).toBe(1);
  });

  it('rejects an unknown test name before it runs any test', () => {
    const { status, stderr, kept } = compare('exit 1', 'echo', 'kafak');
    expect(stderr).toContain('Unknown test "kafak"');
    expect({ status, kept }).toEqual({ status: 1, kept: [] });
  });
});
