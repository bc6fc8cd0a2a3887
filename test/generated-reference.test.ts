import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { parseCodeBlocks } from './support/markdown.ts';

const root = join(import.meta.dirname, '..');
const committed = join(root, 'docs/reference');
const generated = mkdtempSync(join(tmpdir(), 'reference-'));

const listApiPages = (directory: string) =>
  readdirSync(join(directory, 'api')).map((name) => `api/${name}`);
const readPage = (directory: string, page: string) => readFileSync(join(directory, page), 'utf8');

beforeAll(async () => {
  const script = join(root, 'src/packaging/reference/generate.mjs');
  await promisify(execFile)(process.execPath, [script, generated]);
});
afterAll(() => rmSync(generated, { recursive: true }));

it('docs/reference/api has a page for each entry point (update with `npm run docs`)', () => {
  expect(listApiPages(committed)).toEqual(listApiPages(generated));
});

it.each(['cli.md', 'messages.md', ...listApiPages(committed)])(
  'docs/reference/%s matches the code (update with `npm run docs`)',
  (page) => {
    expect(readPage(committed, page)).toBe(readPage(generated, page));
  },
);

it.each<[page: string, load: () => Promise<object>]>([
  ['api/maelstate.md', () => import('../src/index.ts')],
  ['api/workload.md', () => import('../src/workload.ts')],
  ['api/raft.md', () => import('../src/replication/raft/index.ts')],
])(
  '%s has a section or a link for every value that its entry point exports',
  async (page, load) => {
    const names = readPage(generated, page).match(/(?<=^### ).*|(?<=\[`)\w+/gm);
    expect(names).toEqual(expect.arrayContaining(Object.keys(await load())));
  },
);

it('the API reference prints each declaration once, and omits internal types', () => {
  const text = listApiPages(generated)
    .map((page) => readPage(generated, page))
    .join('');
  const declarations = parseCodeBlocks(text).map((block) => block.text);
  expect(declarations.filter((code, index) => declarations.indexOf(code) < index)).toEqual([]);
  expect(declarations.filter((code) => code.startsWith('interface RaftState'))).toEqual([]);
  expect(declarations.filter((code) => code.startsWith('interface NodeInput'))).toHaveLength(1);
});
