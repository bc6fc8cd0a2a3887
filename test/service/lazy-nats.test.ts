import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';

const root = join(import.meta.dirname, '../..');

/** Returns the source of a module and of all its transitive static imports, by path. */
function collectStaticImports(
  file: string,
  loaded = new Map<string, string>(),
): Map<string, string> {
  if (loaded.has(file)) return loaded;
  const text = readFileSync(file, 'utf8');
  loaded.set(file, text);
  for (const [, path] of text.matchAll(/^(?:import|export)\b[^'"\n]*["'](\.[^"']+)["']/gm)) {
    collectStaticImports(join(dirname(file), path as string), loaded);
  }
  return loaded;
}

test.each(['dist/maelstate.js', 'dist/client.js', 'dist/raft.js', 'dist/gossip.js', 'bin/locks'])(
  '%s does not import the NATS library statically',
  (file) => {
    const isLibrary = (text: string) => text.includes('node_modules/@nats-io/');
    const loaded = collectStaticImports(join(root, file));
    expect([...loaded].filter(([, text]) => isLibrary(text)).map(([name]) => name)).toEqual([]);
  },
);

// tsx replaces the result of such an import with its default export.
test('no built file imports a bundled CommonJS module dynamically', () => {
  const files = readdirSync(join(root, 'dist'), { recursive: true, encoding: 'utf8' });
  const hasImport = (file: string) =>
    /\bimport\([^)]*\)\.then\(.*__toESM/.test(readFileSync(join(root, 'dist', file), 'utf8'));
  expect(files.filter((file) => file.endsWith('.js') && hasImport(file))).toEqual([]);
});
