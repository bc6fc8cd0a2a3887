import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildArgv } from 'jest';

/**
 * Returns a pattern for each slow test file that the command line doesn't name. A pattern names a
 * file if it matches the file's path, but not its directory alone.
 */
export async function listUnnamedSlowTests(rootDir) {
  const { _: positionals, testPathPatterns = [] } = await buildArgv();
  const patterns = [...positionals, ...testPathPatterns].map(
    (pattern) => new RegExp(String(pattern).replace(/^\.\//, ''), 'i'),
  );
  const isNamed = (path) =>
    patterns.some((pattern) => pattern.test(path) && !pattern.test(`${dirname(path)}/`));
  return readdirSync(join(rootDir, 'test'), { recursive: true })
    .map((name) => `test/${name}`)
    .filter((name) => name.endsWith('.slow.test.ts') && !isNamed(join(rootDir, name)))
    .map((name) => `<rootDir>/${name}`);
}
