import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it } from '@jest/globals';
import { parseLinks } from '../support/markdown.ts';

const root = join(import.meta.dirname, '../..');
const directory = mkdtempSync(join(tmpdir(), 'release-'));
for (const name of ['docs', 'machines', 'src', 'test'])
  symlinkSync(join(root, name), join(directory, name));
afterAll(() => rmSync(directory, { recursive: true }));

const read = (file: string) => readFileSync(join(directory, file), 'utf8');
const setVersion = (version: string) =>
  writeFileSync(
    join(directory, 'package.json'),
    JSON.stringify({ ...JSON.parse(read('package.json')), version }),
  );

function runRelease(...args: string[]): string {
  const script = join(root, 'src/packaging/release.mjs');
  const server = { GITHUB_SERVER_URL: 'https://github.com', GITHUB_REPOSITORY: 'Ann/cluster' };
  const env = { ...process.env, ...server };
  const result = spawnSync(process.execPath, [script, ...args], {
    cwd: directory,
    env,
    encoding: 'utf8',
  });
  return result.status === 0 ? 'ready' : result.stderr;
}

describe('release.mjs', () => {
  beforeEach(() => {
    for (const file of ['package.json', 'README.md', 'CONTRIBUTING.md']) {
      copyFileSync(join(root, file), join(directory, file));
    }
    setVersion('1.2.3');
    writeFileSync(join(directory, 'CHANGELOG.md'), '# Changelog\n\n## 1.2.3\n\n## 1.2.2\n');
  });

  it.each([
    ['v1.2.3', '1.2.3', 'ready'],
    ['v1.2.3', '1.2.3, 2027-01-31', 'ready'],
    ['v1.2.3', '1.2.3, not yet released', 'first section of CHANGELOG.md is "1.2.3, not yet'],
    ['v1.2.3', '1.2.2', 'first section of CHANGELOG.md is "1.2.2". Rename it to "1.2.3"'],
    ['v1.2.4', '1.2.4', 'is 1.2.3, but the tag requires 1.2.4. Run "npm version 1.2.4"'],
    ['1.2.3', '1.2.3', 'Invalid release tag "1.2.3". Use the format v1.2.3'],
  ])(
    'checks tag %s against the package version and changelog section "%s"',
    (tag, newest, expected) => {
      writeFileSync(join(directory, 'CHANGELOG.md'), `# Changelog\n\n## ${newest}\n`);
      expect(runRelease(tag)).toContain(expected);
    },
  );

  it('writes repository and site URLs to package.json and README.md with --fill-in', () => {
    expect(runRelease('v1.2.3', '--fill-in')).toBe('ready');
    expect(JSON.parse(read('package.json'))).toMatchObject({
      repository: { type: 'git', url: 'git+https://github.com/Ann/cluster.git' },
      homepage: 'https://ann.github.io/cluster/',
      bugs: 'https://github.com/Ann/cluster/issues',
    });
    const readme = read('README.md');
    expect(parseLinks('README.md', readme)).toEqual([]); // No relative links remain.
    expect(readme).toContain('](https://ann.github.io/cluster/docs/how-to/run-tests.html)');
    expect(readme).toContain('](https://ann.github.io/cluster/machines/)');
    expect(readme).toContain('](https://github.com/Ann/cluster/raw/v1.2.3/src/site/cluster.svg)');
  });
});

describe('the Publish step of the release workflow', () => {
  const workflow = readFileSync(join(root, '.github/workflows/release.yml'), 'utf8');
  const [, script] = workflow.split(/name: Publish\s+run: \|/);

  it.each([
    ['skips a published version', 'echo 1.2.3', /^maelstate 1.2.3 is already published.\n$/],
    ['publishes a version that npm reports as missing', 'return 1', /^publish .* --tag latest/],
    ['publishes a version for which npm prints nothing', 'true', /^publish .* --tag latest/],
  ])('%s', (_, view, output) => {
    const fakeNpm = `npm() { if [ "$1" = view ]; then ${view}; else echo "$@"; fi; }`;
    const env = { PATH: process.env.PATH, GITHUB_REF_NAME: 'v1.2.3', RUNNER_TEMP: directory };
    const result = spawnSync('bash', ['-ec', fakeNpm + script], { env, encoding: 'utf8' });
    expect(result).toMatchObject({ status: 0, stdout: expect.stringMatching(output) });
  });
});
