import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { afterAll, describe, expect, it } from '@jest/globals';
import { loadBuiltNode } from '../../src/bundler/load-node.ts';
import { parseNodeArguments } from '../../src/node/runtime/options/command-line.ts';

// Rolldown doesn't work in Jest's sandbox.
const { createRequire } = runInThisContext('process').getBuiltinModule('node:module');
const { bundleNode } = createRequire(import.meta.url)('../../dist/node-bundler.js');

const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'share-libraries-')));
afterAll(() => fs.rmSync(root, { recursive: true }));

fs.writeFileSync(join(root, 'state.ts'), 'export const value = new Map();');
fs.writeFileSync(join(root, 'state.cjs'), 'exports.value = new Map();');
fs.writeFileSync(join(root, 'actors.ts'), "export { createActor as value } from 'xstate';");

const IMPORT_ENGINE = "import { defineReplicated, growingSet } from 'maelstate/gossip';";

/** Loads three instances of a module, and counts the distinct copies of the engine and of `value`. */
async function countCopies(imports: string, mode: string) {
  const [file, built] = [join(root, 'node.ts'), join(root, 'node')];
  fs.writeFileSync(
    file,
    `${imports}
    globalThis.loads.push({ defineReplicated, value });
    export default defineReplicated({ requests: {}, value: growingSet, answer: {} });`,
  );
  fs.writeFileSync(built, (await bundleNode(file, 'node', mode)).code);
  const loads: { defineReplicated: unknown; value: unknown }[] = [];
  Reflect.set(globalThis, 'loads', loads);
  try {
    const program = parseNodeArguments(loadBuiltNode(built), []);
    expect([program.another!(), program.another!()]).not.toContain(undefined);
  } finally {
    Reflect.deleteProperty(globalThis, 'loads');
  }
  return {
    engines: new Set(loads.map(({ defineReplicated }) => defineReplicated)).size,
    values: new Set(loads.map(({ value }) => value)).size,
  };
}

describe.each(['run', 'debug'])('in a %s bundle, each instance has its own', (mode) => {
  it.each([
    ['variables', 1, `${IMPORT_ENGINE} const value = {};`],
    [
      'variable named __load',
      1,
      `${IMPORT_ENGINE} const value = {}; const __load = () => value; globalThis.loads.keep = __load;`,
    ],
    ['imported files', 1, `${IMPORT_ENGINE} import { value } from './state.ts';`],
    ['CommonJS files', 1, `${IMPORT_ENGINE} import { value } from './state.cjs';`],
    ['growingSet', 1, `${IMPORT_ENGINE} const value = growingSet;`],
    ['counter', 1, `${IMPORT_ENGINE} import { counter as value } from 'maelstate/gossip';`],
    ['view', 1, `${IMPORT_ENGINE} import { view as value } from 'maelstate/gossip';`],
    ...['linKv', 'seqKv', 'lwwKv', 'linTso'].map((name): [string, number, string] => [
      name,
      1,
      `${IMPORT_ENGINE} import { ${name} as value } from 'maelstate';`,
    ]),
    ['files before the engine', 1, `import { value } from './state.ts'; ${IMPORT_ENGINE}`],
    [
      'machines',
      1,
      `${IMPORT_ENGINE} import { type Actor, setup } from 'xstate'; const value = setup({});`,
    ],
    [
      'protocols',
      1,
      `${IMPORT_ENGINE} import { defineProtocol } from 'maelstate'; const value = defineProtocol({});`,
    ],
    [
      'XState namespace',
      3,
      `${IMPORT_ENGINE} import * as x from 'xstate'; const value = x.createActor;`,
    ],
    ['XState that it requires', 3, `${IMPORT_ENGINE} const value = require('xstate').createActor;`],
    ['XState', 3, `${IMPORT_ENGINE} import { createActor as value } from 'xstate';`],
    ['XState in another file', 3, `${IMPORT_ENGINE} import { value } from './actors.ts';`],
    ['TypeBox', 3, `${IMPORT_ENGINE} import { Settings as value } from 'typebox/system';`],
    ['Raft', 3, `${IMPORT_ENGINE} import { VersionedMap as value } from 'maelstate/raft';`],
  ])('%s, with %i copies of the engine', async (_, engines, imports) => {
    expect(await countCopies(imports, mode)).toEqual({ engines, values: 3 });
  });
});
