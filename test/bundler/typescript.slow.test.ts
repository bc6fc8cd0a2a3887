import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';

const directory = mkdtempSync(join(tmpdir(), 'typescript-'));
afterAll(() => rmSync(directory, { recursive: true }));

const order = `
export interface Item { name: string }
export enum Size { Small = 'small', Large = 'large' }
`;

const shop = `import { Item, Size } from './order.js';
import { shelf } from './shelf.cjs';
class Parcel { constructor(private item: Item) {} get name() { return this.item.name } }
console.log(Size.Large, new Parcel({ name: 'lamp' }).name, 'from', shelf);

console.log(new Error('here').stack!.split('\\n')[1]);
`;

const shelf = `enum Shelf { Top = 3 }
exports.shelf = Shelf.Top as number;
`;

const packages = { module: '{"type":"module"}', commonjs: '{"type":"commonjs"}', 'no type': '{}' };
const loader = join(import.meta.dirname, '../../dist/typescript.js');
const run = (file: string) =>
  execFileSync(process.execPath, ['--import', loader, file], { encoding: 'utf8', stdio: 'pipe' });

function write(name: string, files: Record<string, string>): string {
  mkdirSync(join(directory, name), { recursive: true });
  for (const [file, text] of Object.entries(files))
    writeFileSync(join(directory, name, file), text);
  return join(directory, name);
}

/** Covers syntax that the built-in type stripping of Node.js 22.18 and later rejects. */
describe(`maelstate/typescript on Node.js ${process.versions.node}`, () => {
  it.each(['module', 'no type'] as const)(
    'runs enums, type imports, and parameter properties with package type: %s',
    (type) => {
      const files = { 'order.ts': order, 'shop.ts': shop, 'shelf.cts': shelf };
      const path = write(type, { ...files, 'package.json': packages[type] });
      const output = run(join(path, 'shop.ts'));
      expect(output).toMatch(/^large lamp from 3\n.*shop\.ts:6:/);
    },
  );

  it.each(['commonjs', 'no type'] as const)(
    'runs a script that calls require() with package type: %s',
    (type) => {
      const script = "const { sep } = require('node:path') as { sep: string };\nconsole.log(sep);";
      const path = write(`requires, ${type}`, { 'a.ts': script, 'package.json': packages[type] });
      expect(run(join(path, 'a.ts'))).toBe('/\n');
    },
  );

  it('returns the same URLs as Node.js from import.meta.resolve', () => {
    const specifiers = ['.', './', '..', './lib', './lib/', './lib/a', './index', './missing.txt'];
    const path = write('urls/src', {
      'index.ts': '',
      'main.mjs': `for (const specifier of ${JSON.stringify(specifiers)}) console.log(import.meta.resolve(specifier));`,
    });
    write('urls', { 'index.ts': '' });
    write('urls/src/lib', { 'index.ts': '', 'a.ts': '' });
    const file = join(path, 'main.mjs');
    expect(run(file)).toBe(execFileSync(process.execPath, [file], { encoding: 'utf8' }));
  });

  it('imports a file without its extension in a module that calls import.meta.resolve', () => {
    const path = write('both', {
      'main.mts': "import { a } from './a'; console.log(a, import.meta.resolve('.'));",
      'a.ts': 'export const a = 1;',
      'index.ts': '',
    });
    expect(run(join(path, 'main.mts'))).toMatch(/^1 .*\/both\/\n$/);
  });

  it('names the file that has a syntax error', () => {
    const path = write('wrong', { 'wrong.mts': 'enum { A }' });
    expect(() => run(join(path, 'wrong.mts'))).toThrow(
      /SyntaxError.*wrong\.mts: \[PARSE_ERROR\] Unexpected/,
    );
  });
});
