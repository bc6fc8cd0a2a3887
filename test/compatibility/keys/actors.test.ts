import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { serve, type Served } from 'maelstate/service';
import { waitUntil } from '../../support/wait-until.ts';
import { listen } from '../../../src/transport/http/listen.ts';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { callerOf, compactLog, runOrderScenario, serveWarehouse } from '../order-scenario.ts';
import { KeyRecorder } from './key-recorder.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

const { folder } = createCommandLine();
const disk = new KeyRecorder();
const http = new KeyRecorder();
const deliveries = new KeyRecorder();
const cleanups: (() => unknown)[] = [];

/** Records the history files, in which each line has tab-separated columns. */
async function recordHistory(dataDir: string): Promise<void> {
  const directory = join(dataDir, 'n0/history');
  await waitUntil(() => readdirSync(directory).includes('written-until'));
  for (const file of readdirSync(directory)) {
    if (!/^\d+$/.test(file)) continue;
    for (const line of readFileSync(join(directory, file), 'utf8').split('\n')) {
      const [, head = '', events = '', text = ''] = line.split('\t');
      for (const column of [head, events, text]) disk.recordText('history', column);
    }
  }
}

/** Starts an HTTP proxy to `service` that records deliveries and their responses. Returns its address. */
async function startProxy(service: Served): Promise<string> {
  const server = await listen(
    async (request: Request) => {
      const body = await request.text();
      const { method, headers, url } = request;
      const response = await service.fetch(
        new Request(url, { method, headers, ...(method === 'POST' && { body }) }),
        () => true,
      );
      if (method !== 'POST') return response;
      deliveries.add(`POST ${new URL(url).pathname}`);
      for (const [name] of headers) if (name.startsWith('maelstate')) deliveries.add(name);
      deliveries.record('request', JSON.parse(body));
      deliveries.record('response', await response.clone().json());
      return response;
    },
    { port: 0 },
  );
  cleanups.push(() => server.close());
  return server.address;
}

/** Requests every route after the scenario has finished, so the responses don't depend on timing. */
async function recordResponses(orders: Served, warehouse: Served): Promise<void> {
  const request = (label: string, method: string, path: string, body?: object, service = orders) =>
    callerOf(service, (response) => http.record(label, response))(method, path, body);
  const get = (path: string, headers = {}) =>
    orders.fetch(new Request(`http://localhost${path}`, { headers }), () => true);

  await waitUntil(
    async () =>
      (await callerOf(orders)('GET', '/order/pending1')).undelivered[0].problem !== undefined,
  );
  const { actors } = await request('list', 'GET', '/order?with=context');
  for (const { id } of actors) {
    await request('actor', 'GET', `/order/${id}`);
    await request('history', 'GET', `/order/${id}/history`);
  }
  await request('history', 'GET', '/warehouse/w1/history', undefined, warehouse);
  await request('count', 'GET', '/warehouse?count=state', undefined, warehouse);
  await request('count', 'GET', '/order?count=state');
  await request('list', 'GET', '/order?with=excerpt&limit=1');
  await request('error', 'GET', '/order/unknown1');
  for (const page of ['health', 'ready', 'status', 'backup'])
    await request(page, 'GET', `/${page}`);
  for (const type of ['undelivered', 'chart', 'events']) await request(type, 'POST', `/${type}`);
  await request('audit', 'POST', '/audit', { id: 'journal1' });
  await request('watch', 'POST', '/watch', { id: 'timer1' });
  await request('latest', 'POST', '/latest', { since: [['timer1', 0]] });
  await request('start', 'PUT', '/order/new1');
  await request('send', 'POST', '/order/new1', { type: 'set', fields: {} });
  await request('end', 'DELETE', '/order/new1');
  await request('retry', 'POST', '/order/failed1/retry');
  await request('history', 'GET', '/order/failed1/history'); // Also flushes the retry to disk.
  await request('resend', 'POST', '/resend', { id: 'rejected1' });
  await request('drop', 'POST', '/drop', { id: 'pending1' });

  const metrics = await (await get('/metrics')).text();
  for (const [, name] of metrics.matchAll(/^# TYPE (\S+)/gm)) http.add(`metric=${name}`);
  const page = await (await get('/', { accept: 'text/html' })).text();
  http.record('console', JSON.parse(/id="console-data">(.*?)<\/script>/.exec(page)?.[1] ?? ''));
}

beforeAll(async () => {
  const [orderDir, warehouseDir] = [join(folder, 'order'), join(folder, 'warehouse')];
  const warehouse = await serveWarehouse(serve, { dataDir: warehouseDir });
  cleanups.push(() => warehouse.close());
  const options = { dataDir: orderDir, remotes: `warehouse=${await startProxy(warehouse)}` };
  const orders = await runOrderScenario(serve, options, () => disk.recordLog(orderDir));
  cleanups.push(() => orders.close());
  disk.recordLog(warehouseDir);
  await compactLog(warehouse, warehouseDir);
  disk.recordLog(warehouseDir);
  await recordResponses(orders, warehouse);
  for (const dataDir of [orderDir, warehouseDir]) await recordHistory(dataDir);
});

afterAll(async () => {
  for (const cleanup of cleanups.toReversed()) await cleanup();
});

describe('the actor service keeps every known key', () => {
  it('in logs, snapshots, and history files', () =>
    expect(disk.compareWithList('actors-disk')).toBeUndefined());
  it('in HTTP responses', () => expect(http.compareWithList('actors-http')).toBeUndefined());
  it('in deliveries to another service', () =>
    expect(deliveries.compareWithList('actors-deliveries')).toBeUndefined());
});
