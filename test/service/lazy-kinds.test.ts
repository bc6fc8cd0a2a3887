// Which source files an application of the built package evaluates.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';

const root = join(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'lazy-kinds-'));
afterAll(() => rmSync(folder, { recursive: true }));

const KINDS = {
  actors: /^src\/actors\//,
  gossip: /^src\/(service|replication)\/gossip\//,
  raft: /^src\/(service|replication)\/raft\//,
};

/** Runs a program, and returns the kinds whose source files are in the chunks that V8 compiled. */
function listEvaluatedKinds(program: string): string[] {
  const list = join(folder, 'scripts.json');
  const report = `
    const session = new (await import('node:inspector')).Session();
    const urls = [];
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
    session.post('Debugger.enable');
    (await import('node:fs')).writeFileSync(${JSON.stringify(list)}, JSON.stringify(urls));`;
  writeFileSync(list, '');
  const code = `import { serve } from 'maelstate/service'; ${program}; ${report}`;
  execFileSync(process.execPath, ['--input-type=module', '-e', code], { cwd: root });
  const sources = (JSON.parse(readFileSync(list, 'utf8')) as string[])
    .filter((url) => /^file:.*\/dist\//.test(url))
    .flatMap((url) => readFileSync(new URL(url), 'utf8').match(/(?<=^\/\/ )src\/.*/gm) ?? []);
  return Object.entries(KINDS).flatMap(([kind, pattern]) =>
    sources.some((source) => pattern.test(source)) ? [kind] : [],
  );
}

test.each([
  [
    'a sharedMap',
    ['gossip'],
    `import { sharedMap } from 'maelstate/gossip';
     const options = { dataDir: ${JSON.stringify(folder)}, port: 0, log() {} };
     const { map, fetch, close } = await serve({ map: sharedMap() }, options);
     await map.set('key', 1);
     await fetch(new Request('http://localhost/map/metrics'), () => true);
     await close()`,
  ],
  [
    'a Raft service',
    ['raft'],
    `import { defineService } from 'maelstate/raft';
     await (await serve(defineService({ requests: {}, initial: 0, apply: {} }), { log() {} })).close()`,
  ],
  [
    'a machine',
    ['actors', 'raft'],
    `import { createMachine } from 'xstate';
     await (await serve(createMachine({}), { log() {} })).close()`,
  ],
])('an application with %s evaluates only the modules of %j', (_, kinds, program) => {
  expect(listEvaluatedKinds(program)).toEqual(kinds);
});
