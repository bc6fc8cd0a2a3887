import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { runInThisContext } from 'node:vm';
import { afterAll, expect, it } from '@jest/globals';
import { canBypassFs } from '../../src/bundler/node-file.ts';
import { PrivateFiles } from '../../src/harness/runner/simulation/legacy/private-files.ts';

// Rolldown doesn't work in Jest's sandbox.
const { createRequire } = runInThisContext('process').getBuiltinModule('node:module');
const { bundleNode } = createRequire(import.meta.url)('../../dist/node-bundler.js');

const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'detect-fs-bypass-')));
afterAll(() => fs.rmSync(root, { recursive: true }));

async function isDetected(code: string): Promise<boolean> {
  const file = join(root, 'node.ts');
  fs.writeFileSync(file, code);
  return canBypassFs((await bundleNode(file, 'node', 'debug')).code);
}

it.each([
  ["process.loadEnvFile('.env');", false],
  ['try { process.loadEnvFile(); } catch {}', false],
  ["/* 設定を読み込む */ function run() {} process.loadEnvFile('.env');", false],
  ["const load = (): void => process.loadEnvFile('.env');", true],
  ["function load() { process.loadEnvFile('.env'); }", true],
  ["const store = { load() { process.loadEnvFile('.env'); } };", true],
  ["class Store { path = fs.realpathSync('data'); }", true],
  ["const load = () => import('node:path');", false],
  ['const load = (file) => import(file);', true],
  ["import { Worker } from 'node:worker_threads';", true],
  ["fs.watchFile('state', () => {});", true],
  ['class Store { import(data) {} } new Store().import([]);', false],
  ["fs.readlink('current', () => {});", true],
  ["fsExtra.ensureSymlinkSync('a', 'b');", true],
  ["fsExtra.ensureLinkSync('a', 'b');", true],
  ['const load = (files) => files.map(require);', true],
  ['(function (require) {})(require);', false],
  ["fs.linkSync('a', 'b');", true],
  ["fsExtra.copySync('data', 'backup');", true],
  ["const save = () => { fs.readdirSync('.'); fs.unlinkSync('a'); fs.lstatSync('b'); };", false],
])('a node that contains `%s` needs real files: %s', async (code, expected) => {
  expect(await isDetected(code)).toBe(expected);
});

it.each([
  ["require('worker_threads');", false],
  ['Object.keys(require.cache);', false],
  ['delete require.cache[file];', true],
])('a node whose package contains `%s` needs real files: %s', async (code, expected) => {
  fs.mkdirSync(join(root, 'node_modules/logger'), { recursive: true });
  fs.writeFileSync(join(root, 'node_modules/logger/index.js'), code);
  expect(await isDetected("import 'logger';")).toBe(expected);
});

it('a node that is too deeply nested to search gets real files', async () => {
  expect(
    await isDetected(`export const load = (file) => [''${" + 'a'".repeat(6000)}, import(file)];`),
  ).toBe(true);
});

/** In a twin, an asynchronous write never completes. */
const ASYNC_WRITE =
  /^(appendFile|copyFile|cp|link|mkdir|open|rename|rm|rmdir|symlink|truncate|unlink|writeFile)$/;
/** Classes, streams, watchers, and random names can't be compared. */
const INCOMPARABLE = /^[A-Z_]|Stream$|watch|^mk.temp/;

const functions = Object.entries<any>({ fs, 'fs.promises': fs.promises }).flatMap(([api, owner]) =>
  Object.keys(owner)
    .filter((name) => typeof owner[name] === 'function')
    .filter((name) => !ASYNC_WRITE.test(name) && !INCOMPARABLE.test(name))
    .map((name) => ({ api, owner, name })),
);

function createDirectory(): string {
  const directory = fs.mkdtempSync(join(root, 'case-'));
  fs.mkdirSync(join(directory, 'data'));
  fs.writeFileSync(join(directory, 'data/old'), '');
  return directory;
}

/** Writes some files, calls a function, and returns its result and the remaining files. */
async function observe(directory: string, call: (directory: string) => any) {
  fs.mkdirSync(join(directory, 'data/folder'));
  for (const name of ['data/old', 'data/new']) fs.appendFileSync(join(directory, name), name);
  try {
    const result = await call(directory);
    const values = [];
    if (result?.[Symbol.asyncIterator])
      for await (const entry of result) values.push(entry.name ?? entry);
    else if (typeof result === 'number') fs.closeSync(result);
    else values.push(result?.isDirectory?.() || (result?.size ?? result));
    return [...values, ...fs.readdirSync(directory, { recursive: true })]
      .map((value) => String(value).replaceAll(directory, ''))
      .toSorted();
  } catch {
    return 'error';
  }
}

async function worksWithCopies(owner: any, name: string): Promise<boolean> {
  const hasCallback = owner === fs && !/Sync|Blob/.test(name);
  for (const path of ['data', 'data/*', 'data/folder', 'data/new', 'data/old'])
    for (const rest of [[], [0o700], [-1, -1], ['other'], ['other', { recursive: true }]]) {
      const call = (directory: string) =>
        (hasCallback ? promisify(owner[name]) : owner[name])(
          join(directory, path),
          ...rest.map((value) => (value === 'other' ? join(directory, value) : value)),
        );
      const expected = await observe(createDirectory(), call);
      if (expected === 'error') continue;
      const directory = createDirectory();
      const files = new PrivateFiles();
      const actual = await files.run(() => observe(directory, call));
      files.close();
      if (String(actual) !== String(expected)) return false;
    }
  return true;
}

it.each(functions)(
  '$name of $api works with private copies, or gives its node real files',
  async ({ api, owner, name }) => {
    const code = `export const use = (path) => ${api}.${name}(path);`;
    expect((await worksWithCopies(owner, name)) || (await isDetected(code))).toBe(true);
  },
);
