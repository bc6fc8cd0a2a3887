import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from '@jest/globals';
import { eventually } from '../../support/wait-until.ts';
import { getStaleBuildWarning } from '../../../src/cli/test-runner/program-source.ts';
import { createCliRunner, cliBin } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();

/**
 * Writes files, each with a modification time 1 second after the previous one. Returns the first
 * path.
 */
function writeFiles(...files: string[]): string {
  for (const [index, file] of files.entries()) {
    const path = join(cli.folder, file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, 'placeholder');
    utimesSync(path, 1000 + index, 1000 + index);
  }
  return join(cli.folder, files[0] as string);
}

it.each([
  [['go/node', 'go/go.mod', 'go/main.go'], /go\/node is older than .*go .*go build -o node\)$/],
  [
    ['cmd/a/node', 'cmd/go.mod', 'cmd/a/main.go'],
    /older than .*\(cd .*cmd\/a && go build -o node\)$/,
  ],
  [
    ['m/bin/echo', 'm/go.mod', 'm/cmd/kafka/main.go', 'm/cmd/echo/main.go'],
    /\(cd .*m\/cmd\/echo && go build -o \.\.\/\.\.\/bin\/echo\)$/,
  ],
  [['other/bin/node', 'other/go.mod', 'other/cmd/echo/main.go'], /^nothing$/],
  [['rust/target/release/node', 'rust/Cargo.toml', 'rust/src/main.rs'], /cargo build --release --/],
  [['c/node', 'c/Makefile', 'c/node.c'], /older than .*node\.c\. .*: make -C .*\/c$/],
  [['new/node', 'new/main.go'], /^nothing$/], // Without go.mod, the build command is unknown.
])(
  'getStaleBuildWarning suggests the known build command when the source is newer: %j',
  (files, expectedWarning) => {
    expect(getStaleBuildWarning(writeFiles(...files)) ?? 'nothing').toMatch(expectedWarning);
  },
);

it('getStaleBuildWarning returns undefined when the executable is newer than its source', () => {
  writeFiles('young/go.mod', 'young/main.go', 'young/node');
  expect(getStaleBuildWarning(join(cli.folder, 'young/node'))).toBeUndefined();
});

it('getStaleBuildWarning covers exactly the files that a built node imports', async () => {
  const names = [
    'app/echo/index.ts',
    'app/lib/limit.ts',
    'app/data/limits.json',
    'app/echo/unused.ts',
  ];
  const module = writeFiles(...names);
  const echo = JSON.stringify(join(import.meta.dirname, '../../../machines/echo/echo.ts'));
  writeFileSync(
    module,
    `export { limit } from '../lib/limit.ts'; export { default } from ${echo};`,
  );
  writeFileSync(
    join(cli.folder, 'app/lib/limit.ts'),
    `export { limit } from '../data/limits.json';`,
  );
  writeFileSync(join(cli.folder, 'app/data/limits.json'), '{ "limit": 1 }');
  const bin = join(cli.folder, 'app/built');
  execFileSync(cliBin, ['build', module, '-o', bin]);
  const warnings = names.map((name) => {
    utimesSync(join(cli.folder, name), 0, Date.now() / 1000 + 60);
    const warning = getStaleBuildWarning(bin);
    utimesSync(join(cli.folder, name), 0, 0);
    return warning?.includes(name);
  });
  expect(warnings).toEqual([true, true, true, undefined]);
});

it('maelstate test --watch runs the build command when the source changes', async () => {
  const starter = readFileSync(
    join(import.meta.dirname, '../../../src/cli/templates/javascript.mjs'),
    'utf8',
  );
  mkdirSync(join(cli.folder, 'built'));
  const source = join(cli.folder, 'built/mine.ts');
  writeFileSync(source, starter);
  const build = 'grep -q echo mine.ts && cp mine.ts mine.mjs';
  const test = 'test -w echo --bin mine.mjs --node-count 1 --time-limit 1 --watch'.split(' ');
  const { child, end } = cli.start([...test, build], 'built');
  let text = '';
  child.stdout?.on('data', (chunk) => (text += chunk));
  const waitForOutput = (pattern: RegExp) => eventually(async () => expect(text).toMatch(pattern));
  await waitForOutput(/^VALID /);
  writeFileSync(source, 'nothing');
  await waitForOutput(/^VALID .*\n.*Build command failed: .*cp mine\.ts mine\.mjs/);
  writeFileSync(source, starter);
  await waitForOutput(/Build command failed[^]*\nVALID /);
  child.kill('SIGINT');
  expect(await end).toMatchObject({ status: 0 });
});
