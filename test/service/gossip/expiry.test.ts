import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from '@jest/globals';

const dataDir = mkdtempSync(join(tmpdir(), 'expiry-'));
afterAll(() => rmSync(dataDir, { recursive: true }));

/** Runs a program that serves an expiring map, and adds a key. Returns its output. */
async function run(ttlMs: number, options: object, ending: string): Promise<string> {
  const source = `
    import { defineReplicated, Json, lastWriterWins, request } from 'maelstate/gossip';
    import { serve } from 'maelstate/service';
    const map = await serve(
      defineReplicated({
        requests: { put: request(), list: request({}, { keys: Json }) },
        isRead: ({ type }) => type === 'list',
        value: lastWriterWins({ ttlMs: ${ttlMs} }),
        answer: {
          put: () => ({ change: { a: 1 }, reply: {} }),
          list: (values) => ({ reply: { keys: Object.keys(values) } }),
        },
      }),
      ${JSON.stringify(options)},
    );
    await map.put();
    ${ending}`;
  const args = ['--input-type=module', '--eval', source];
  const settings = { cwd: import.meta.dirname, timeout: 25_000 };
  return (await promisify(execFile)(process.execPath, args, settings)).stdout;
}

it('a pending expiry does not keep a process running that never calls close()', async () => {
  expect(await run(3_600_000, {}, `console.log('done');`)).toBe('done\n');
}, 30_000);

it('close() waits for the writes of an expiring map', async () => {
  const ending = `const write = map.put(); await map.close(); console.log(await write);`;
  expect(await run(3_600_000, { dataDir }, ending)).toBe('{}\n');
}, 30_000);

it('a watcher keeps its process running until it has reported an expiry', async () => {
  const watch = `for await (const { keys } of map.watch({ type: 'list' })) console.log(keys);`;
  expect(await run(1000, {}, `void (async () => { ${watch} })();`)).toMatch(/\[\]\n$/);
}, 30_000);
