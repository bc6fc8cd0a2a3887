import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Served, serve as serveType, ServeOptions } from 'maelstate/service';
import { waitUntil } from '../support/wait-until.ts';
import { createOrder, createReceiver, renamed } from './order-machines.ts';

/** Sends an HTTP request to a service and returns the JSON response. */
export type Call = (method: string, path: string, body?: object, key?: string) => Promise<any>;

/** Creates a `Call` for an in-process service. `onResponse` receives every response body. */
export const callerOf =
  (service: Served, onResponse?: (body: unknown) => void): Call =>
  async (method, path, body, key) => {
    const response = await service.fetch(
      new Request(`http://localhost${path}`, {
        method,
        headers: key === undefined ? {} : { 'idempotency-key': key },
        ...(body && { body: JSON.stringify(body) }),
      }),
      () => true,
    );
    const json = await response.json();
    onResponse?.(json);
    return json;
  };

/** Makes a service compact its log into a snapshot, and waits until the new log is on disk. */
export async function compactLog(service: Served, dataDir: string): Promise<void> {
  await callerOf(service)('POST', '/erase');
  await waitUntil(async () =>
    (await readFile(join(dataDir, 'n0/log'), 'latin1')).includes('"snapshot":'),
  );
}

export const serveWarehouse = (serve: typeof serveType, options: ServeOptions) =>
  serve(createReceiver('warehouse'), { log: () => {}, ...options });

/** Serves the order machine. By default, payments never complete. */
export const serveOrders = (
  serve: typeof serveType,
  version: '1' | '2',
  options: ServeOptions,
  charge = () => new Promise<unknown>(() => {}),
) =>
  serve(
    { default: createOrder(version, charge), ...(version === '2' && { renamed }) },
    { log: () => {}, ...options },
  );

/**
 * Creates one order in each situation that has its own stored form, first with version 1 of the machine and then
 * with version 2. A warehouse service must be reachable. Every actor ID contains a digit, which tells the key
 * recorder that the ID is data.
 *
 * @param checkpoint is called before the log is compacted, and again at the end
 * @returns the service, still running version 2
 */
export async function runOrderScenario(
  serve: typeof serveType,
  options: ServeOptions & { dataDir: string },
  checkpoint = () => {},
) {
  let orders = await serveOrders(serve, '1', options);
  let call = callerOf(orders);
  const send = (id: string, type: string, fields?: object, key?: string) =>
    call('POST', `/order/${id}`, { type, ...fields }, key);
  const waitFor = (id: string, isDone: (actor: any) => boolean) =>
    waitUntil(async () => {
      const body = await call('GET', `/order/${id}`);
      return isDone(body) && body;
    });
  const flushHistory = async () => {
    const { actors } = await call('GET', '/order?with=context');
    for (const { id } of actors) await call('GET', `/order/${id}/history`);
  };

  await send('waiting1', 'hold');
  await send('timer1', 'pack');
  for (const type of ['review', 'pause']) await send('history1', type);
  await send('paying1', 'pay');
  await send('failed1', 'fail');
  await waitFor('failed1', ({ status }) => status === 'error');
  await send('finished1', 'finish', {}, 'key1');
  for (const type of ['hire', 'dismiss', 'remember']) await send('parent1', type);
  await orders.send('dates1', { type: 'set', fields: { day: new Date(0), missing: undefined } });
  await orders.send('packed1', {
    type: 'set',
    fields: {
      labels: new Set(['gift']),
      failure: new RangeError('too heavy'),
      match: /\d/.exec('a1'),
      unusual: JSON.parse('{"__proto__": 1}'),
    },
  });
  await call('POST', '/start', { id: 'journal1', input: 1, hasJournal: true });
  await send('journal1', 'review', {}, 'key1');
  await send('journal1', 'resume', {}, 'key2'); // No transition handles this event.

  for (const message of ['reserve', 'release']) {
    await send('delivered1', 'notify', { machine: 'warehouse', message });
  }
  await waitFor('delivered1', ({ undelivered }) => undelivered === undefined);
  await send('rejected1', 'notify', { machine: 'warehouse', message: 'unknown' });
  await waitFor('rejected1', ({ undelivered }) => undelivered[0].status === 'refused');
  await send('pending1', 'notify', { machine: 'carrier', message: 'reserve' });
  await send('delayed1', 'notifyLater');
  await flushHistory();
  await orders.close();

  orders = await serveOrders(serve, '2', options);
  call = callerOf(orders);
  await waitFor('waiting1', ({ waits }) => waits !== undefined);
  await waitFor('timer1', ({ value }) => value === 'picking');
  await waitFor('paying1', ({ running }) => running[0].times === 2);
  checkpoint();
  await compactLog(orders, options.dataDir);

  // The log records after the snapshot include a deletion and a write that is stored as a text diff.
  await send('large1', 'set', { fields: { note: 'x'.repeat(2000), count: 1 } });
  await send('large1', 'set', { fields: { count: 2 } });
  await send('deleted1', 'review', {}, 'key1');
  for (const key of ['key2', 'key3']) await call('DELETE', '/order/deleted1', undefined, key);
  await flushHistory();
  checkpoint();
  return orders;
}
