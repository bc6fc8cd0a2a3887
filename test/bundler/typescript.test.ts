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

  it('resolves the URL of a directory that has an index file to the directory', () => {
    const path = write('directory', {
      'index.mts': "console.log(import.meta.resolve('./'));",
      'index.ts': '',
    });
    expect(run(join(path, 'index.mts'))).toMatch(/\/directory\/\n$/);
  });

  it('names the file that has a syntax error', () => {
    const path = write('wrong', { 'wrong.mts': 'enum { A }' });
    expect(() => run(join(path, 'wrong.mts'))).toThrow(
      /SyntaxError.*wrong\.mts: \[PARSE_ERROR\] Unexpected/,
    );
  });
});
