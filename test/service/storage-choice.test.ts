import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
import locks from '../../machines/locks/locks.ts';
import { findFreePort } from '../support/free-port.ts';

const quiet = { log() {} };
const order = createMachine({ id: 'order' });
/** No test connects to this address. */
const onNats = { nats: 'nats://127.0.0.1:1', nodes: ['n0'] };

describe.each(Object.entries({ gossip: sharedMap(), Raft: locks, actors: order }))(
  'the storage of %s',
  (kind, service) => {
    describe.each(Object.entries({ alone: service, 'in a group': { service } }))(
      '%s',
      (_, source) => {
        const start = (options: object): Promise<any> =>
          serve(source as never, { ...quiet, ...options });

        test.each([{ dataDir: undefined }, { dataDir: '' }, { postgres: undefined }])(
          'is refused with %p, unless inMemory is set',
          async (options) => {
            await expect(start(options)).rejects.toThrow(/is undefined or empty.*set inMemory/);
            await (await start({ ...options, inMemory: true })).close();
          },
        );

        test("can't be both a directory and memory", async () => {
          await expect(start({ dataDir: 'unused', inMemory: true })).rejects.toThrow('combined');
        });
      },
    );

    if (kind === 'gossip') return;
    test('is needed in a cluster', async () => {
      await expect(serve(service as never, onNats)).rejects.toThrow('No storage is set');
    });
  },
);

test('maelstate run refuses to start without storage', () => {
  const bin = join(import.meta.dirname, '../../bin');
  const args = ['run', join(bin, 'locks'), '--port', '0'];
  const options = { encoding: 'utf8', timeout: 20_000 } as const;
  expect(spawnSync(join(bin, 'maelstate'), args, options).stderr).toMatch(
    /--data-dir.*--in-memory/,
  );
});

test('a group on NATS needs a cluster name, and the error names the one that keeps its data', async () => {
  await expect(serve({ flags: sharedMap() }, onNats)).rejects.toThrow("cluster: 'default'");
});

test.each([
  ['', sharedMap()],
  ['/flags', { flags: sharedMap(), order }],
])("without a token, a gossip service's port serves no data at '%s'", async (path, source) => {
  const port = await findFreePort();
  const served = await serve(source as typeof order, { port, ...quiet });
  const ask = async (route: string, init?: RequestInit) =>
    (await fetch(`http://127.0.0.1:${port}${route}`, init)).status;
  try {
    const open = ['/health', '/metrics', `${path}/health`, `${path}/metrics`];
    expect(await Promise.all(open.map((route) => ask(route)))).toEqual([200, 200, 200, 200]);
    expect(await ask(`${path}/entries`, { method: 'POST' })).toBe(403);
    expect(await ask('/order/status')).toBe(path ? 200 : 403);
  } finally {
    await served.close();
  }
});
