import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { RpcError } from '../../../src/node/api/rpc-error.ts';
import { brandClass } from '../../../src/node/wire/brand-class.ts';

/** Creates classes whose source code has the same length, as a bundler's renamed classes do. */
const createClass = (name: string) =>
  Object.defineProperty(class extends Error {}, 'name', { value: name });
const { length } = String(createClass(''));

async function loadWithExports(exported: object) {
  jest.resetModules(); // A process scans only a few times, so other tests must not use them up.
  const classes = await import('../../../src/actors/values/error-classes.ts');
  classes.registerExportedErrors(exported);
  return (lineage: string, sourceLength = length) =>
    classes.findErrorPrototype({ lineage, sourceLength });
}

test.each([
  ['Late$1', 'Late', length],
  ['Lost', 'Lost$1', length],
  ['Torn$2', 'Torn$1', length + 2],
])('an error stored as %s keeps its class, which is now %s', async (stored, name, storedLength) => {
  const Renamed = createClass(name);
  const find = await loadWithExports({ Renamed });
  expect(find(`${stored}<Error`, storedLength)).toBe(Renamed.prototype);
});

test('a suffix still distinguishes two classes of one name', async () => {
  const [First, Second] = [createClass('Missing'), createClass('Missing$1')];
  const find = await loadWithExports({ First, Second });
  expect(find('Missing<Error')).toBe(First.prototype);
  expect(find('Missing$1<Error')).toBe(Second.prototype);
  expect(find('Missing$1<Error', length + 1)).toBe(Second.prototype);
  expect(find('Missing$2<Error')).toBe(Error.prototype);
});

test('every error class of the package that can reach an actor is known without a heap scan', async () => {
  jest.resetModules();
  const classes = await import('../../../src/actors/values/error-classes.ts');
  const { toServiceDefinition } = await import('../../../src/service/kinds.ts');
  const { createMachine } = await import('xstate');
  await toServiceDefinition(createMachine({}), 'order');
  const root = join(import.meta.dirname, '../../../src');
  // The PostgreSQL back end, the HTTP server, and the JetStream client handle their own errors.
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /^(node|replication|(actors|service)(?!.(postgres|http|gossip.stream)\b))\b.*\.ts$/.test(file),
  );
  const isKnown: Record<string, boolean> = {};
  for (const path of files.map((file) => join(root, file))) {
    for (const [, name = ''] of readFileSync(path, 'utf8').matchAll(
      /class (\w+) extends \w*Error\b/g,
    )) {
      const Class = (await import(path))[name];
      const names: string[] = [];
      for (let next = Class; next?.name; next = Object.getPrototypeOf(next)) names.push(next.name);
      const id = { lineage: names.join('<'), sourceLength: String(Class).length };
      isKnown[name] = Boolean(classes.getKnownErrorPrototype(id));
    }
  }
  expect(isKnown).toHaveProperty('ValueError');
  expect(Object.keys(isKnown).filter((name) => !isKnown[name])).toEqual([]);
});

test("a built file's copy of RpcError is stored as the host's class, unlike its subclass", async () => {
  const { registerErrorPrototype } = await import('../../../src/actors/values/error-classes.ts');
  const Copy = createClass('RpcError');
  brandClass(Copy, 'rpcError');
  class Declined extends Copy {}
  expect(registerErrorPrototype(Copy.prototype)).toEqual({
    lineage: 'RpcError<Error',
    sourceLength: String(RpcError).length,
  });
  expect(registerErrorPrototype(Declined.prototype).lineage).toBe('Declined<RpcError<Error');
});
