import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { createDirectPythonEnv } from '../support/processes/python.ts';
import { some } from '../support/runs.ts';
import { parseCodeBlocks } from '../support/markdown.ts';

const cli = createCliRunner(createDirectPythonEnv());
const root = join(import.meta.dirname, '../..');
const page = readFileSync(join(root, 'docs/tutorials/gossip-glomers.md'), 'utf8');
const readStarter = (starter: string) =>
  readFileSync(join(root, 'src/cli/templates', starter), 'utf8');
const EXTENSIONS = { python: 'py', go: 'go' };

/** Each function replaces the starter's handler with a solution and returns the executable's path. */
const builders = {
  python(folder: string, solution: string): string {
    const file = join(folder, 'solution.py');
    const code = readStarter('python.py').replace(
      /async def handle[^]*?(?=async def main)/,
      () => `${solution}\n\n`,
    );
    writeFileSync(file, code, { mode: 0o755 });
    return file;
  },
  go(folder: string, solution: string): string {
    const code = readStarter('go/main.go').replace(
      /func \(n \*Node\) handle[^]*?\n}\n/,
      () => solution,
    );
    writeFileSync(join(folder, 'main.go'), code);
    writeFileSync(join(folder, 'go.mod'), readStarter('go/go.mod'));
    execFileSync('go', ['build', '-o', 'node'], { cwd: folder });
    return join(folder, 'node');
  },
};

/** Compiling Go is slow, so the Go solutions run only in `npm run test:slow`. */
const hasGo = process.env.THOROUGH && spawnSync('go', ['version']).status === 0;
const languages = ['python', ...(hasGo ? ['go'] : [])] as (keyof typeof builders)[];

/** A solution in test/examples/glomers, a challenge that it passes, and flags that shorten the run. */
const cases: [solution: string, challenge: string, flags: string][] = [
  ['broadcast', '3c', '--time-limit 5 --quiet-time 3'],
  ['counter', '4', '--time-limit 3 --quiet-time 3'],
  ['kafka', '5b', '--time-limit 3 --rate 200 --quiet-time 1'],
  ['transactions', '6c', '--time-limit 3 --rate 200'],
  ['broadcast', '3a', '--time-limit 2 --quiet-time 1'],
  ['broadcast', '3d', ''],
  ['kafka', '5a', '--time-limit 3 --quiet-time 1'],
  ['transactions', '6a', '--time-limit 3'],
  ['transactions', '6b', '--time-limit 3'],
];

describe.each(languages)('Gossip Glomers solutions in %s', (language) => {
  it.each(some(cases, 4))(
    'the %s solution passes challenge %s (%s)',
    async (solution, id, flags) => {
      const folder = join(cli.folder, `${language}-${id}`);
      mkdirSync(folder);
      const file = join(root, `test/examples/glomers/${solution}.${EXTENSIONS[language]}`);
      const bin = builders[language](folder, readFileSync(file, 'utf8'));
      const args = ['challenge', id, '--bin', bin, ...flags.split(' ').filter(Boolean)];
      const { status, stdout } = await cli.run(args, `${language}-${id}`);
      expect(stdout).toMatch(/: passed/);
      expect(status).toBe(0);
    },
  );
});

it("the tutorial's single-node Python handler passes challenge 3a", async () => {
  const section = page.slice(page.indexOf('## Challenge 3a'));
  const handler = parseCodeBlocks(section).find(({ language }) => language === 'python')?.text;
  const bin = builders.python(cli.folder, handler as string);
  const args = ['challenge', '3a', '--bin', bin, '--time-limit', '2', '--quiet-time', '1'];
  const { status, stdout } = await cli.run(args, 'single-node');
  expect(stdout).toMatch(/: passed/);
  expect(status).toBe(0);
});
