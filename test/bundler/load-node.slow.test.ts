import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { createCliRunner } from '../support/processes/cli-runner.ts';
import { some } from '../support/runs.ts';

const cli = createCliRunner();

/** Returns the source of an idle node, preceded by `preamble`, which must define `size`. */
const createNodeSource = (preamble: string) => `${preamble}
import { defineProtocol } from 'maelstate';
import { setup } from 'xstate';
const node = setup({ schemas: defineProtocol({}) });
export default node.createMachine({ id: 'quiet', context: { size } });
`;

const allFeaturesPreamble = `
import { readFileSync } from 'node:fs';
import { sep } from 'path';
import { part } from './parts/size.ts';
import { part as same } from './parts/size.js';
import { factor } from 'measure';
enum Size { small = 1 }
const importMeta = import.meta;
const besides = [new URL('one.txt', import.meta.url), importMeta.dirname + '/one.txt'];
const [one, too] = besides.map((file) => Number(readFileSync(file, 'utf8')));
const size: number = (part + same) * factor * sep.length * Size.small * one * too;`;

/** Modules that export a node, with the expected `size` in the machine's context. */
const validModules = [
  ['everything.ts', createNodeSource(allFeaturesPreamble), 12],
  ['plain.mjs', createNodeSource('const size = 1;'), 1],
] as const;

/** Files that don't export a node, with the expected error. */
const invalidModules = [
  [
    'syntax.ts',
    'const a = 1;\nexport default {{ a };',
    /Failed to bundle \S*syntax\.ts:[^]*syntax\.ts:2:17/,
  ],
  [
    'named.ts',
    'export const a = 1;',
    /The default export of named\.ts is not a node\. A node module must default-export/,
  ],
  ['throws.ts', "\nthrow new Error('oh');\nexport default 1;", /Error: oh\n.*throws\.ts:2/],
  ['nothing.ts', "import './b.ts'; export default 5;", /resolve '\.\/b\.ts' in nothing\.ts/],
  ['absent.ts', "import 'absent'; export default 5;", /resolve 'absent' in absent\.ts/],
  [
    'used.ts',
    "import { a } from 'absent'; export default a;",
    /^(?![^]*player)[^]*resolve 'absent'/,
  ],
  ['waiting.ts', 'export default await 1;', /Top-level await/],
  [
    'script.js',
    '#!/usr/bin/env node\nexport default 1;',
    /script\.js is not a maelstate node\. This command requires/,
  ],
  ['no-file.ts', undefined, /File not found: \S*no-file\.ts/],
  ['parts', undefined, /parts is a directory\. Specify a file/],
  ['/bin/sh', undefined, /\/bin\/sh is not a maelstate node\. This command requires a module/],
] as const;

function write(name: string, text: string): void {
  const file = join(cli.folder, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

describe('loadNode', () => {
  let outcomes: Record<string, { size: number } | string>;
  beforeAll(() => {
    write('parts/size.ts', 'export const part: number = 2;');
    write('node_modules/measure/index.js', 'exports.factor = __dirname && 3;');
    write('one.txt', '1');
    const loadOncePreamble =
      "if (process.title === 'once') throw 1; process.title = 'once'; const size = 1;";
    const modules = [
      ...some(validModules, 1),
      ...invalidModules,
      ['once.ts', createNodeSource(loadOncePreamble)] as const,
    ];
    for (const [name, text] of modules) if (text !== undefined) write(name, text);
    // The bundler doesn't work in Jest's VM context, so run it in a child process.
    const loader = pathToFileURL(join(import.meta.dirname, '../../dist/typescript.js')).href;
    const script = join(import.meta.dirname, 'load-all.ts');
    const args = ['--import', loader, script, ...modules.map(([name]) => name)];
    outcomes = JSON.parse(String(execFileSync(process.execPath, args, { cwd: cli.folder })));
  });

  it.each(some(validModules, 1))('loads %s', (name, _, size) => {
    expect(outcomes[name]).toEqual({ size });
  });

  it('returns no second instance of a module that throws when it is loaded again', () => {
    expect(outcomes['once.ts']).toBeUndefined();
  });

  it.each(invalidModules)(
    'rejects %s with the reason and, if known, the source location',
    (...row) => {
      const [name, , reason] = row;
      expect(outcomes[name]).toMatch(reason);
      expect(outcomes[name]).not.toContain('\u001b');
    },
  );
});

it('reports the source file and line when a node process throws', async () => {
  const source = createNodeSource('const size = 1;').replace(
    'context: { size }',
    "\nentry: () => { throw new Error('oh'); }",
  );
  write('fails.ts', source);
  const { stdout } = await cli.run('test -w echo --node-count 1 --bin fails.ts'.split(' '));
  expect(stdout).toMatch(/Error: oh[^]*fails\.ts:6:/);
});

it.each([
  ['run', 'limits', '{ charg: {} }', 'Unknown actor "charg" in the limits export.'],
  ['run', 'renamed', "{ a: 'b' }", 'Unknown name "b" for "a" in renamed.'],
  ['build', 'createOn', "'POST'", 'Invalid createOn export "POST".'],
])('%s reports an invalid %s export without a stack trace', async (command, name, value, text) => {
  const source = `import { createMachine } from 'xstate';
export default createMachine({ id: 'order' });
export const ${name} = ${value};`;
  write(`${name}.ts`, source);
  const output = command === 'build' ? ['-o', 'built'] : [];
  const { status, stderr } = await cli.run([command, `${name}.ts`, ...output]);
  expect(status).not.toBe(0);
  expect(stderr).toContain(text);
  expect(stderr).not.toMatch(/^\s+at /m);
});
