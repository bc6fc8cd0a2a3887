import { Agent, get } from 'node:http';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import locks from '../../../machines/locks/locks.ts';
import { ServiceGroupApp } from '../../../src/service/http/service-group.ts';
import cart from '../../support/actors/cart.ts';
import { findFreePort } from '../../support/free-port.ts';

const quiet = { log: () => {} };
const createRequest = (path: string) => new Request(`http://shop.example${path}`);

test('the group is ready only while every service is ready', async () => {
  const shop = await serve({ cart, locks }, { path: '/api', ...quiet });
  await Promise.all([shop.cart.start('1'), shop.locks.holders()]);
  for (const path of ['/health', '/ready', '/api/health', '/api/ready']) {
    expect([path, (await shop.fetch(createRequest(path))).status]).toEqual([path, 200]);
  }
  expect((await shop.fetch(createRequest('/api/ready'), () => false)).status).toBe(403);
  await shop.locks.close();
  const response = await shop.fetch(createRequest('/api/ready'));
  expect([response.status, await response.json()]).toEqual([
    503,
    { ready: false, services: { cart: true, locks: false } },
  ]);
  await shop.close();
});

test("the group's metrics have each service's samples under one header for each metric", async () => {
  const shop = await serve({ cart, locks, flags }, { path: '/api', ...quiet });
  await Promise.all([shop.cart.start('1'), shop.locks.holders(), shop.flags.flags()]);
  const fetchLines = async (path: string) =>
    (await (await shop.fetch(createRequest(path), () => true)).text()).trim().split('\n');
  const listSeries = (lines: string[]) =>
    lines.filter((line) => !line.startsWith('#')).map((line) => line.replace(/ \S+$/, ''));
  const lines = await fetchLines('/api/metrics');
  for (const key of ['cart', 'locks', 'flags']) {
    const labeled = listSeries(lines).filter((series) => series.includes(`{service="${key}"`));
    const unlabeled = labeled.map((series) =>
      series.replace(/service="\w+",?/, '').replace('{}', ''),
    );
    expect(unlabeled.toSorted()).toEqual(
      listSeries(await fetchLines(`/api/${key}/metrics`)).toSorted(),
    );
  }
  const headers = lines.filter((line) => line.startsWith('#'));
  expect(headers).toEqual([...new Set(headers)]);
  let name = '';
  const misplaced = lines.filter((line) =>
    line.startsWith('#') ? !(name = line.split(' ')[2]!) : !line.startsWith(name),
  );
  expect(misplaced).toEqual([]);
  expect(await fetchLines('/metrics')).toContain('maelstate_ready{service="flags"} 1');
  expect((await shop.fetch(createRequest('/metrics'), () => false)).status).toBe(403);
  await shop.close();
});

test("the group's metrics need the token, and yield to a service with that key", async () => {
  const [port, token] = [await findFreePort(), 'a'.repeat(16)];
  const shop = await serve({ flags }, { port, token, ...quiet });
  const fetchStatus = async (headers = {}) =>
    (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).status;
  expect([await fetchStatus(), await fetchStatus({ authorization: `Bearer ${token}` })]).toEqual([
    401, 200,
  ]);
  await shop.close();
  const named = await serve({ metrics: flags }, quiet);
  expect((await named.fetch(createRequest('/metrics'), () => true)).status).toBe(404);
  await named.close();
});

test.each(['/', '/api/'])('the group serves its routes under the path %s', async (path) => {
  const shop = await serve({ cart }, { path, ...quiet });
  await shop.cart.start('1');
  const fetchStatus = async (route: string) =>
    (await shop.fetch(createRequest(route), () => true)).status;
  const statuses = await Promise.all([`${path}cart/1`, `${path}ready`].map(fetchStatus));
  await shop.close();
  expect(statuses).toEqual([200, 200]);
});

test('the group is healthy but not ready while it starts, and unhealthy after a service fails', async () => {
  const app = new ServiceGroupApp(['cart'], '');
  const fetchStatus = async (path: string) => (await app.fetch(createRequest(path))).status;
  expect(await Promise.all(['/health', '/ready', '/cart/1'].map(fetchStatus))).toEqual([
    200, 503, 503,
  ]);
  const member = { fetch: async () => new Response(), ended: Promise.resolve('disk full') };
  app.open(new Map([['cart', member]]));
  expect(await fetchStatus('/health')).toBe(503);
});

test('close() fails the readiness probes and serves open connections before it closes the port', async () => {
  const port = await findFreePort();
  const shop = await serve({ cart, locks }, { port, ...quiet });
  await shop.cart.start('1');
  const agent = new Agent({ keepAlive: true });
  const httpGet = (path: string) =>
    new Promise<unknown>((resolve, reject) => {
      get(`http://127.0.0.1:${port}${path}`, { agent }, (response) => {
        response
          .resume()
          .on('end', () => resolve([response.statusCode, response.headers.connection]));
      }).on('error', reject);
    });
  const paths = ['/ready', '/cart/ready', '/cart/1'];
  await Promise.all(paths.map(httpGet)); // opens three connections
  const closed = shop.close();
  expect(await Promise.all(paths.map(httpGet))).toEqual([
    [503, 'close'],
    [503, 'close'],
    [200, 'close'],
  ]);
  await closed;
  await expect(httpGet('/health')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

test.each([{ cart }, { cart, locks, flags }])(
  "a group's `ended` resolves before its close() does (%#)",
  async (services) => {
    const shop = await serve(services as { cart: typeof cart }, quiet);
    const order: string[] = [];
    void shop.ended.then(() => order.push('ended'));
    await shop.close();
    expect(order).toEqual(['ended']);
    await (await serve({}, quiet)).close();
  },
);
