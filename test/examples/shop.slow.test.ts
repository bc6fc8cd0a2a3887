import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { findFreePort } from '../support/free-port.ts';
import { eventually } from '../support/wait-until.ts';

const root = join(import.meta.dirname, '../..');
const dataDir = mkdtempSync(join(tmpdir(), 'shop-'));
const shops: ChildProcess[] = [];
afterAll(() => {
  for (const shop of shops) shop.kill('SIGKILL');
  rmSync(dataDir, { recursive: true });
});

/**
 * Starts an example application. Returns its process and a function that sends a POST request to
 * it.
 */
async function start(file: string, variables: Record<string, string> = {}) {
  const port = Number(variables['PORT'] ?? (await findFreePort()));
  const args = [
    '--import',
    join(root, 'dist/typescript.js'),
    join(root, 'test/examples/shop', file),
  ];
  const env = { ...process.env, ...variables, PORT: String(port), DATA_DIR: join(dataDir, file) };
  const shop = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  shops.push(shop);
  let stderr = '';
  shop.stderr.setEncoding('utf8').on('data', (text) => (stderr += text));
  const post = async (path: string, event?: object, headers = {}): Promise<string> => {
    const init = { method: 'POST', headers, ...(event && { body: JSON.stringify(event) }) };
    for (;;) {
      try {
        return await (await fetch(`http://127.0.0.1:${port}${path}`, init)).text();
      } catch (error) {
        if (shop.exitCode !== null) throw new Error(stderr, { cause: error });
        await delay(50);
      }
    }
  };
  return { shop, post, port };
}

test.each(['hono.ts', 'express.ts'])(
  'the shop in %s keeps its orders after SIGKILL and locks its data directory',
  async (file) => {
    const first = await start(file);
    expect(await first.post(`/cart/${file}/tea`)).toBe('Your cart has tea.\n');
    const duplicate = await start(file);
    await expect(duplicate.post('/cart/1/tea')).rejects.toThrow(
      `is locked by process ${first.shop.pid}`,
    );
    first.shop.kill('SIGKILL');
    await once(first.shop, 'exit');
    const { post } = await start(file);
    expect(JSON.parse(await post(`/orders/${file}`, { type: 'add', item: 'milk' }))).toMatchObject({
      context: { items: ['tea', 'milk'] },
    });
  },
);

test('the shop in hono.ts exits on SIGTERM, and a watcher continues with the next process', async () => {
  for (const shop of shops) shop.kill('SIGKILL');
  const first = await start('hono.ts');
  await first.post('/cart/watched/tea');
  const client = await connect('order', { address: `http://127.0.0.1:${first.port}/orders` });
  try {
    const actor = await client.actor('watched');
    actor.subscribe(() => {});
    await first.post('/cart/watched/milk');
    first.shop.kill('SIGTERM');
    expect(await once(first.shop, 'exit')).toEqual([0, null]);
    const { post } = await start('hono.ts', { PORT: String(first.port) });
    await post('/cart/watched/jam');
    await eventually(async () =>
      expect(actor.getSnapshot().context).toMatchObject({ items: ['tea', 'milk', 'jam'] }),
    );
  } finally {
    await client.close();
  }
});

test('the shop in login.ts limits a user to their own orders and events, and lets the admin access all orders', async () => {
  const { post } = await start('login.ts', { ANN: 'tea', ADMIN: 'milk' });
  const postAs = (user: string, path: string, event: object = { type: 'add', item: 'tea' }) => {
    const authorization = `Basic ${btoa(user)}`;
    const headers = { authorization, 'content-type': 'application/json' };
    return post(path, event, headers);
  };
  const denied = 'Access denied to actor';
  expect(await postAs('ann:tea', '/orders/ann:1')).toContain('"items":["tea"]');
  expect(await postAs('ann:tea', '/orders/bob:1')).toContain(`${denied} \\"bob:1\\"`);
  expect(await postAs('ann:tea', '/orders/anna:1')).toContain(`${denied} \\"anna:1\\"`);
  expect(await postAs('admin:milk', '/orders/bob:1')).toContain('"items":["tea"]');
  const confirmation = { type: 'paymentConfirmed' };
  expect(await postAs('ann:tea', '/orders/ann:1', { type: 'checkout' })).toContain('"paying"');
  expect(await postAs('ann:tea', '/orders/ann:1', confirmation)).toContain(denied);
  expect(await postAs('admin:milk', '/orders/ann:1', confirmation)).toContain('"paid"');
  expect(await postAs('ann:milk', '/orders/ann:1')).toBe('Unauthorized');
  const authorization = `Basic ${btoa('ann:tea')}`;
  // The Node.js client and the CLI send neither `Origin` nor a JSON content type.
  const event = { type: 'add', item: 'tea' };
  expect(await post('/orders/ann:2', event, { authorization })).toContain('"items":["tea"]');
  const crossOriginHeaders = {
    authorization,
    origin: 'http://evil.example',
    'content-type': 'text/plain',
  };
  expect(await post('/orders/ann:1', { type: 'checkout' }, crossOriginHeaders)).toBe('Forbidden');
});
