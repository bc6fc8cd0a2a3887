import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals';
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import { waitUntil } from '../support/wait-until.ts';
import { createCommandLine } from '../support/processes/command-line.ts';
import { createReceiver, HOUR_MS } from './order-machines.ts';
import { type Call, callerOf, serveOrders, serveWarehouse } from './order-scenario.ts';

/** A few seconds after the fixtures were written. */
const WRITTEN_AT = Date.parse('2026-12-26T02:58:31Z');

const { run, folder } = createCommandLine();
const data = join(folder, 'store');
const running: Served[] = [];

beforeEach(() => {
  const fixtures = join(import.meta.dirname, 'fixtures/49bed210');
  for (const file of readdirSync(fixtures, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.gz')) continue;
    const path = join(data, file.slice(0, -'.gz'.length));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, gunzipSync(readFileSync(join(fixtures, file))));
  }
});

afterEach(async () => {
  await Promise.all(running.splice(0).map((service) => service.close()));
  jest.restoreAllMocks();
  Reflect.deleteProperty(performance, 'timeOrigin');
  rmSync(data, { recursive: true });
});

/** Sets both clocks that a node reads to `hours` after the fixtures were written. The clocks keep running. */
function setClock(hours: number): void {
  const origin = WRITTEN_AT + hours * HOUR_MS - performance.now();
  Object.defineProperty(performance, 'timeOrigin', { value: origin, configurable: true });
  jest.spyOn(Date, 'now').mockImplementation(() => Math.floor(origin + performance.now()));
}

async function connect(starting: Promise<Served>): Promise<Call> {
  const service = await starting;
  running.push(service);
  return callerOf(service);
}

const openWarehouse = () => connect(serveWarehouse(serve, { dataDir: join(data, 'warehouse') }));

const waitFor = (call: Call, path: string, isDone: (body: any) => boolean) =>
  waitUntil(async () => {
    const body = await call('GET', path);
    return isDone(body) && body;
  });

const KEY_DOES_NOT_EXIST = 20;

describe.each<[string, ServeOptions]>([
  ['data directory', { dataDir: join(data, 'order') }],
  ['backup', { dataDir: join(data, 'restored'), restore: join(data, 'order.backup') }],
])('actors in a %s written by 49bed210', (_, options) => {
  function openOrders(hours = 0, version: '1' | '2' = '2', charge?: () => Promise<unknown>) {
    setClock(hours);
    return connect(serveOrders(serve, version, options, charge));
  }

  it('keep their state, status, and context', async () => {
    const call = await openOrders();
    const { actors } = await call('GET', '/order?with=context');
    const browsing = { value: { cart: 'browsing' }, status: 'active' };
    expect(Object.fromEntries(actors.map((actor: any) => [actor.id, actor]))).toMatchObject({
      dates1: { ...browsing, context: { day: '1970-01-01T00:00:00.000Z' } },
      failed1: { value: 'failing', status: 'error' },
      finished1: { value: 'finished', status: 'done' },
      history1: { value: 'paused', status: 'active' },
      large1: { ...browsing, context: { note: 'x'.repeat(2000), count: 2 } },
      packed1: { ...browsing, context: { labels: ['gift'], failure: 'too heavy', match: ['1'] } },
      timer1: { value: 'picking', status: 'active' },
      waiting1: { value: 'onHold', status: 'waiting' },
    });
    expect(actors).toHaveLength(15);
    expect(await call('GET', '/order/deleted1')).toMatchObject({ code: KEY_DOES_NOT_EXIST });
    expect(await call('GET', '/order/parent1')).toMatchObject({
      children: [{ id: 'picker', value: 'idle' }],
    });
  });

  it('resume from a history state', async () => {
    const call = await openOrders();
    expect(await call('POST', '/order/history1', { type: 'resume' })).toMatchObject({
      value: { cart: 'reviewing' },
    });
  });

  it('recognize an idempotency key that was already used', async () => {
    const call = await openOrders();
    const send = (key: string) => call('POST', '/order/journal1', { type: 'review' }, key);
    expect(await send('key1')).toMatchObject({ taken: true });
    expect(await send('unused')).toMatchObject({ taken: false });
  });

  it('restart a promise that was running', async () => {
    const call = await openOrders(0, '2', async () => {});
    const order = await waitFor(call, '/order/paying1', ({ value }) => value !== 'paying');
    expect(order.value).toBe('paid');
  });

  it('retry from the state before a failure', async () => {
    const call = await openOrders();
    expect(await call('POST', '/order/failed1/retry')).toMatchObject({ status: 'active' });
  });

  it('stop waiting when a machine version that has their state runs', async () => {
    const call = await openOrders(0, '1');
    expect(await call('POST', '/order/waiting1', { type: 'resume' })).toMatchObject({
      value: { cart: 'browsing' },
      status: 'active',
    });
  });

  it('keep timers and delayed deliveries that are not due yet', async () => {
    const call = await openOrders(0.9);
    expect(await call('GET', '/order/timer1')).toMatchObject({ value: 'picking', timers: [{}] });
    expect(await call('GET', '/order/delayed1')).toMatchObject({ timers: [{ event: 'reserve' }] });
  });

  it('fire timers and send delayed deliveries that are due', async () => {
    const call = await openOrders(1.1);
    const warehouse = await openWarehouse();
    expect(await call('GET', '/order/timer1')).toMatchObject({ value: 'shipped' });
    const receiver = await waitFor(warehouse, '/warehouse/w2', (body) => 'context' in body);
    expect(receiver.context).toEqual({ reserved: 1 });
  });

  it('send a pending delivery when its receiver starts, and keep a rejected delivery', async () => {
    const call = await openOrders();
    expect((await call('POST', '/undelivered')).events).toMatchObject([
      { from: 'rejected1', status: 'refused', to: { machine: 'warehouse', id: 'w1' } },
      { from: 'pending1', status: 'waiting', to: { machine: 'carrier', id: 'w1' } },
    ]);
    const carrier = await connect(serve(createReceiver('carrier'), { log: () => {} }));
    await waitFor(call, '/order/pending1', ({ undelivered }) => undelivered === undefined);
    expect(await carrier('GET', '/carrier/w1')).toMatchObject({ context: { reserved: 1 } });
    expect((await call('POST', '/undelivered')).events).toMatchObject([
      { from: 'rejected1', status: 'refused', event: { type: 'unknown' } },
    ]);
  });

  it('are retained until 24 hours after they finished', async () => {
    const call = await openOrders(23.9);
    await waitFor(call, '/order/timer1', ({ value }) => value === 'shipped');
    expect(await call('GET', '/order/finished1')).toMatchObject({ output: { total: 7 } });
  });

  it('are deleted 24 hours after they finished, unless they failed', async () => {
    const call = await openOrders(24.1);
    const response = await waitFor(call, '/order/finished1', ({ status }) => status !== 'done');
    expect(response).toMatchObject({ code: KEY_DOES_NOT_EXIST });
    expect(await call('GET', '/order/failed1')).toMatchObject({ status: 'error' });
  });
});

describe('history written by 49bed210', () => {
  it('lists stored entries followed by new entries', async () => {
    setClock(0);
    const call = await connect(serveOrders(serve, '2', { dataDir: join(data, 'order') }));
    await call('POST', '/order/history1', { type: 'resume' });
    expect(await call('GET', '/order/history1/history')).toMatchObject({
      isWhole: true,
      entries: [
        { value: { cart: 'reviewing' }, events: [{ type: 'xstate.init' }, { type: 'review' }] },
        { value: 'paused', events: [{ type: 'pause' }] },
        { value: { cart: 'reviewing' }, events: [{ type: 'resume' }] },
      ],
    });
  });

  it('names the sender of a delivery, and the receiver ignores a duplicate', async () => {
    setClock(0);
    const call = await openWarehouse();
    const { entries } = await call('GET', '/warehouse/w1/history');
    expect(entries).toMatchObject([{ from: { machine: 'order', id: 'delivered1' } }]);
    const { delivery: key, ...from } = entries[0].from;
    const [stream, number] = key.split('.');
    const packed = '[{"type":1},"reserve"]';
    const duplicate = { id: 'w1', key, from, packed, stream, number: Number(number), hops: 1 };
    expect(await call('POST', '/receive', duplicate)).toEqual({
      type: 'receive_ok',
      delivery: key,
    });
    expect(await call('GET', '/warehouse/w1')).toMatchObject({ context: { reserved: 1 } });
  });
});

describe('commands on files written by 49bed210', () => {
  it('backup --check accepts the backup', async () => {
    expect(await run('backup --check store/order.backup')).toMatchObject({ status: 0 });
  });

  it('check reaches the saved results from the saved history', async () => {
    const { status, stdout } = await run('check store/run --json');
    const { stats, workload } = JSON.parse(readFileSync(join(data, 'run/results.json'), 'utf8'));
    expect(status).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ 'valid?': true, stats, workload });
  });

  it('report builds the report of the saved run', async () => {
    symlinkSync('run', join(data, 'latest'));
    expect(await run('report')).toMatchObject({ status: 0, stderr: '' });
    expect(readFileSync(join(data, 'run/report.html'), 'utf8')).toMatch(/<title>broadcast/);
  });
});
