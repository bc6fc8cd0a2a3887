import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import type { NodeDefinition } from 'maelstate';
import { lastWriterWins } from 'maelstate/gossip';
import { loadBuiltNode } from '../../../src/bundler/load-node.ts';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import * as scripted from '../../support/gossip/scripted-handlers.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';
import { runs } from '../../support/runs.ts';

const directory = mkdtempSync(join(tmpdir(), 'handler-results-'));
afterAll(() => rmSync(directory, { recursive: true }));

const factories = { map: scripted.defineMap, set: scripted.defineSet };
type Kind = keyof typeof factories;

function bundle(kind: Kind): NodeDefinition {
  const file = join(directory, `${kind}.mjs`);
  const source = join(import.meta.dirname, '../../support/gossip/scripted-handlers.ts');
  const { name } = factories[kind];
  writeFileSync(
    file,
    `import { ${name} } from ${JSON.stringify(source)}; export default ${name}();`,
  );
  return loadBuiltNode(buildOnce(file));
}

const isMistake = (name: string) => name.startsWith('!');

/** Most requests have at most one mistake, so that no check hides behind another. */
function anyName(table: object) {
  const names = Object.keys(table);
  return fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom(...names.filter((name) => !isMistake(name))) },
    { weight: 1, arbitrary: fc.constantFrom(...names.filter(isMistake)) },
  );
}

const anyRequest = fc.record({
  node: fc.constantFrom(0, 1),
  type: fc.constantFrom('write', 'write', 'write', 'read'),
  key: fc.constantFrom('a', 'b', '__proto__'),
  payload: anyName(scripted.payloads),
  edit: anyName(scripted.edits),
  ending: anyName(scripted.endings),
  restarts: fc.constantFrom(false, false, false, true),
});

const property = (kind: Kind, service: NodeDefinition) =>
  fc.property(fc.array(anyRequest, { minLength: 15, maxLength: 25 }), (requests) => {
    const cluster = new GossipCluster(service, { nodeCount: 2, hasDisks: true, isService: true });
    const expected = new Map<string, string>();
    const store = (key: string, value: unknown) => {
      const line = scripted.show([kind === 'map' ? key : '', JSON.parse(JSON.stringify(value))]);
      expected.set(kind === 'map' ? key : line, line);
    };
    const send = (node: number, body: object) => {
      let reply: any;
      cluster.ask(node, body, (received) => (reply = received));
      cluster.run(1000);
      return reply;
    };
    const check = () => {
      for (const node of [0, 1])
        expect(cluster.ask(node, { type: 'show' }).lines).toEqual(
          [...expected.values()].toSorted(),
        );
    };
    for (const node of [0, 1]) cluster.start(node);
    send(0, { type: 'setUp' });
    store('stored', { isStored: true, items: [2, 1] });
    for (const [id, { node, restarts, ...script }] of requests.entries()) {
      const { type, key, payload, edit, ending } = script;
      const hasChange = ending !== 'noChange';
      const isWrong =
        isMistake(edit) ||
        isMistake(ending) ||
        (hasChange && (type === 'read' || isMistake(payload)));
      const outcome = isWrong ? { type: 'error', code: 14 } : { type: `${type}_ok` };
      expect(send(node, { ...script, id })).toMatchObject(outcome);
      if (!isWrong && hasChange) store(key, scripted.payloads[payload]!(id));
      check();
      if (restarts) cluster.start(node);
    }
    for (const node of [0, 1]) cluster.start(node);
    check();
  });

it.each([
  ['map', 'source'],
  ['map', 'a bundle'],
  ['set', 'source'],
  ['set', 'a bundle'],
] as const)(
  'each request to a %s from %s fails and changes nothing, or is the same on every node and after a restart',
  (kind, form) => {
    const service = form === 'source' ? factories[kind]() : bundle(kind);
    expect(() => fc.assert(property(kind, service), { numRuns: runs(15, 1000) })).not.toThrow();
  },
);

const map = lastWriterWins();

it.each<[string, Partial<typeof map>]>([
  ['a map that ignores assignments', { valueOf: (log) => ({ ...map.valueOf(log) }) }],
  [
    'a map that stores the JSON of anything',
    { entryOf: (log, change, by) => JSON.parse(JSON.stringify(map.entryOf(log, change, by))) },
  ],
])('the generated test detects %s', (_, bug) => {
  const service = scripted.defineMap({ ...map, ...bug });
  expect(fc.check(property('map', service), { numRuns: 50, endOnFailure: true }).failed).toBe(true);
});
