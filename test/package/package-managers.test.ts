import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const root = join(import.meta.dirname, '../..');
const { folder } = createCliRunner();

test.each(['pnpm', 'yarn'])(
  'new suggests %s commands, and the packages that are not hoisted',
  (name) => {
    const cwd = join(folder, name);
    mkdirSync(join(cwd, 'node_modules'), { recursive: true });
    symlinkSync(root, join(cwd, 'node_modules/maelstate'));
    writeFileSync(join(cwd, 'package.json'), '{}');
    // pnpm's launcher sets NODE_PATH, which TypeScript ignores.
    const env = { npm_config_user_agent: `${name}/1.0.0`, NODE_PATH: join(root, 'node_modules') };
    const args = ['node_modules/maelstate/bin/maelstate', 'new', 'mine'];
    const stdout = execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
    expect(stdout.match(/(?<=^ {2}).*/gm)).toEqual([
      `${name} add xstate@5`,
      `${name} maelstate test -w echo --bin mine.mts --simulate`,
      `${name} test`,
      `${name} add -D typescript @types/node && ${name} tsc`,
    ]);
  },
);

test('new keeps suggesting npx if npx starts a copy that pnpm installed', () => {
  const cwd = join(folder, 'mixed');
  const copy = join(cwd, 'node_modules/.pnpm/maelstate');
  const filter = (path: string) => path !== join(root, 'dist/site'); // Another test rebuilds it.
  for (const part of ['package.json', 'bin/maelstate', 'dist'])
    cpSync(join(root, part), join(copy, part), { recursive: true, filter });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  symlinkSync(copy, join(cwd, 'node_modules/maelstate'));
  const env = { npm_config_user_agent: 'npm/11.0.0' };
  const args = ['node_modules/maelstate/bin/maelstate', 'new', 'mine'];
  const stdout = execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
  expect(stdout).toMatch(/npx maelstate test[^]*pnpm add -D .* && npx tsc/);
});

test('new writes a test script that does not need pnpm', () => {
  const cwd = join(folder, 'script');
  mkdirSync(join(cwd, 'node_modules/vitest'), { recursive: true });
  symlinkSync(root, join(cwd, 'node_modules/maelstate'));
  for (const file of ['package.json', 'node_modules/vitest/package.json'])
    writeFileSync(join(cwd, file), '{}');
  const args = ['node_modules/maelstate/bin/maelstate', 'new', 'mine'];
  execFileSync(process.execPath, args, { cwd, env: { npm_config_user_agent: 'pnpm/1.0.0' } });
  expect(readFileSync(join(cwd, 'package.json'), 'utf8')).toContain('"npx vitest run ');
});

test("new recognizes a plain node script under Plug'n'Play", () => {
  const cwd = join(folder, 'pnp');
  mkdirSync(cwd);
  const scripts = { test: 'node --import maelstate/typescript --test *.test.*ts' };
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts }));
  writeFileSync(join(cwd, 'pnp.cjs'), "process.versions.pnp = '3';");
  const args = ['--require', './pnp.cjs', join(root, 'bin/maelstate'), 'new', 'mine'];
  const stdout = execFileSync(process.execPath, args, { cwd, env: {}, encoding: 'utf8' });
  expect(stdout).toContain('yarn node');
  expect(stdout).not.toContain('is unchanged');
});
