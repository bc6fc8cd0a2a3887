import { execFile, spawnSync } from 'node:child_process';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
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

it('the API reference prints no inferred type arguments of machines or schemas', () => {
  for (const page of listApiPages(generated))
    expect(readPage(generated, page).match(/\b(StateMachine|Type\.T\w+)<.*/g)).toBeNull();
});

/** Returns the examples of a page, including those in the comments of an interface's members. */
function parseApiExamples(text: string): string[] {
  const blocks = text.match(/(?<=\*\*Example:\*\*\n\n```ts\n)[^]*?(?=^```)/gm) ?? [];
  const comments = text.match(/(?<=@example)[^]*?(?=\*\/)/g) ?? [];
  return [...blocks, ...comments.map((comment) => comment.replaceAll(/^ *\*/gm, ''))];
}

/** Adds the imports that an example omits. The page's own entry point takes precedence. */
function addImports(example: string, page: string): string {
  const placeholders = join(root, 'test/examples/api-placeholders.ts');
  const entryPoint = `maelstate/${basename(page, '.md')}`.replace('/maelstate', '');
  const namesByModule = {
    [entryPoint]: readPage(generated, page).match(/(?<=^### |\[`)\w+/gm),
    [placeholders]: readFileSync(placeholders, 'utf8').match(/(?<=(const|interface) )\w+/g),
    xstate: 'assign createActor enqueueActions ErrorActorEvent fromPromise sendTo setup'.split(' '),
    '@jest/globals': ['expect'],
  };
  const imports = [...new Set(example.match(/\w+/g))].flatMap((name) => {
    const [module] = Object.entries(namesByModule).find(([, names]) => names?.includes(name)) ?? [];
    const isDeclared = new RegExp(`const ${name}\\b`).test(example);
    return module && !isDeclared ? `import { ${name} } from '${module}';` : [];
  });
  return ["import assert from 'node:assert';", ...imports, example].join('\n');
}

it("every example in the API reference type-checks against the package's declarations", () => {
  const examples = listApiPages(generated).flatMap((page) =>
    parseApiExamples(readPage(generated, page)).map((example) => addImports(example, page)),
  );
  expect(examples.length).toBeGreaterThan(60);
  examples.forEach((code, index) => writeFileSync(join(generated, `${index}.mts`), code));
  // With this manifest, `maelstate` resolves to the build.
  for (const name of ['package.json', 'dist', 'node_modules'])
    symlinkSync(join(root, name), join(generated, name));
  const config = {
    extends: join(root, 'tsconfig.json'),
    compilerOptions: { paths: {}, noUnusedLocals: false, verbatimModuleSyntax: false },
    include: ['*.mts'],
  };
  writeFileSync(join(generated, 'tsconfig.json'), JSON.stringify(config));
  const tsc = join(root, 'node_modules/.bin/tsc');
  const { stdout, status } = spawnSync(tsc, ['--pretty', '-p', generated], { encoding: 'utf8' });
  expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
});
