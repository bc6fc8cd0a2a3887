import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync, mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, emit, fromPromise, setup } from 'xstate';
import type { ActorHistory } from '../../../src/actors/api/follow-actor.ts';
import { waitUntil } from '../../support/wait-until.ts';

const directory = mkdtempSync(join(tmpdir(), 'history-'));
afterAll(() => rmSync(directory, { recursive: true }));

const order = setup({
  types: {
    context: {} as { items: string[]; card?: string },
    events: {} as { type: 'add'; item: string; at?: Date } | { type: 'pay'; card: string },
    emitted: {} as { type: 'added' },
  },
  actors: { charge: fromPromise(() => Promise.reject(new Error('the bank is closed'))) },
  guards: { isEmpty: ({ context }) => context.items.length === 0 },
}).createMachine({
  id: 'order',
  context: { items: [] },
  initial: 'cart',
  states: {
    cart: {
      on: {
        add: {
          actions: [
            assign({ items: ({ context, event }) => [...context.items, event.item] }),
            emit({ type: 'added' }),
          ],
        },
        pay: { target: 'checking', actions: assign({ card: ({ event }) => event.card }) },
      },
    },
    checking: { always: [{ guard: 'isEmpty', target: 'cart' }, 'paying'] },
    paying: { invoke: { src: 'charge' } },
  },
});

const start = (dataDir?: string, options: object = {}) => {
  const logged: string[] = [];
  const log = (text: string) => void logged.push(text);
  const module = { default: order, redact: ['card'] };
  return serve(module, { ...(dataDir && { dataDir }), log, ...options }).then((orders) => {
    const getHistory = async (id: string, query = ''): Promise<ActorHistory> => {
      const response = await orders.fetch(
        new Request(`http://a.example/order/${id}/history${query}`),
        () => true,
      );
      return response.json() as Promise<ActorHistory>;
    };
    return { orders, getHistory, logged };
  });
};

/**
 * Summarizes each history entry as its event types, transitions, state, and number of emitted
 * events.
 */
const summarize = ({ entries }: ActorHistory) =>
  entries.map(({ events, transitions, value, emitted = [] }) => [
    events.map(({ type }) => type).join(' '),
    transitions
      .map(
        ({ source, targets, guard }) => `${source}→${targets.join()}${guard ? ` [${guard}]` : ''}`,
      )
      .join(' '),
    value,
    emitted.length,
  ]);

test('query parameters cannot override the actor ID or the request type of the history route', async () => {
  const { orders, getHistory } = await start();
  await orders.send('1', { type: 'add', item: 'tea' });
  await orders.start('2');
  const expected = [expect.objectContaining({ context: { items: ['tea'] } })];
  expect((await getHistory('1', '?id=2')).entries).toEqual(expected);
  expect((await getHistory('1', '?type=end')).entries).toEqual(expected);
  expect((await orders.get('1')).status).toBe('active');
  await orders.close();
});

test('the history records the events, transitions, and outcome of each step, with fields redacted', async () => {
  const { orders, getHistory } = await start();
  await orders.send('1', { type: 'pay', card: '4111' });
  await orders.send('1', { type: 'add', item: 'tea', at: new Date(0) });
  await orders.send('1', { type: 'pay', card: '4222' });
  for await (const { status } of orders.watch('1')) if (status !== 'active') break;
  const history = await getHistory('1');
  expect(history.isWhole).toBe(true);
  expect(summarize(history)).toEqual([
    ['xstate.init pay', 'cart→checking checking→cart [isEmpty]', 'cart', 0],
    ['add', 'cart→', 'cart', 1],
    ['pay', 'cart→checking checking→paying', 'paying', 0],
    ['xstate.error.actor.0.order.paying', '', 'paying', 0],
  ]);
  const [, added, paying, failed] = history.entries;
  expect(added?.events).toEqual([{ type: 'add', item: 'tea', at: '1970-01-01T00:00:00.000Z' }]);
  expect(paying).toMatchObject({ context: { items: ['tea'] }, running: [{ times: 1 }] });
  expect(failed).toMatchObject({ status: 'error', error: 'the bank is closed' });
  expect(JSON.stringify(history)).not.toMatch(/4111|4222/);
  const { version } = await orders.get('1');
  expect(failed?.version).toBe(version);
  expect(await getHistory('1', `?since=${paying?.version}`)).toEqual({
    isWhole: true,
    entries: [failed],
  });
  await orders.close();
});

test('history survives a restart without duplicates and is erased from disk when the actor is deleted', async () => {
  const dataDir = join(directory, 'restarted');
  const first = await start(dataDir, { history: 3 });
  for (const item of ['a', 'b', 'c']) await first.orders.send('1', { type: 'add', item });
  await first.orders.send('2', { type: 'add', item: 'secret' });
  const before = await first.getHistory('1');
  expect([before.isWhole, before.entries.length]).toEqual([true, 3]);
  await first.orders.close();

  const second = await start(dataDir, { history: 3 });
  expect(await second.getHistory('1')).toEqual(before);
  await second.orders.send('1', { type: 'add', item: 'd' });
  const after = await second.getHistory('1');
  expect(after).toEqual({
    isWhole: false,
    entries: [...before.entries.slice(1), expect.anything()],
  });
  while (!(await second.orders.end('2')).isGone);
  expect(await second.getHistory('2')).toMatchObject({
    type: 'error',
    text: expect.stringContaining('Actor "2" not found'),
  });
  await second.orders.send('2', { type: 'add', item: 'new' });
  expect(summarize(await second.getHistory('2'))).toEqual([
    ['xstate.init add', 'cart→', 'cart', 1],
  ]);
  const readHistoryFiles = () =>
    readdirSync(join(dataDir, 'n0/history'))
      .map((name) => readFileSync(join(dataDir, 'n0/history', name), 'utf8'))
      .join('');
  for (
    let attemptsLeft = 50;
    attemptsLeft > 0 && readHistoryFiles().includes('secret');
    attemptsLeft--
  )
    await delay(100);
  expect(readHistoryFiles()).not.toContain('secret');
  await second.orders.close();
});

test('a failure to write the history is logged once and does not stop the service', async () => {
  const dataDir = join(directory, 'unwritable');
  mkdirSync(join(dataDir, 'n0'), { recursive: true });
  writeFileSync(join(dataDir, 'n0/history'), 'no folder');
  const { orders, getHistory, logged } = await start(dataDir);
  await orders.send('1', { type: 'add', item: 'a' });
  expect((await getHistory('1')).entries).toEqual([]);
  await orders.send('1', { type: 'add', item: 'b' });
  await getHistory('1');
  expect(logged.filter((text) => text.includes('history'))).toEqual([
    expect.stringContaining('The service continues to run'),
  ]);
  await orders.close();
});

test('no history is stored if the history option is 0', async () => {
  const dataDir = join(directory, 'none');
  const { orders, getHistory } = await start(dataDir, { history: 0 });
  await orders.send('1', { type: 'add', item: 'a' });
  expect(await getHistory('1')).toEqual({ isWhole: false, entries: [] });
  expect(readdirSync(join(dataDir, 'n0'))).not.toContain('history');
  await orders.close();
});

function readStoredHistory(dataDir: string): string {
  const folder = join(dataDir, 'n0/history');
  const shards = readdirSync(folder).filter((name) => /^\d+$/.test(name));
  return shards.map((name) => readFileSync(join(folder, name), 'utf8')).join('');
}

test('a graceful shutdown writes the buffered history', async () => {
  const dataDir = join(directory, 'closed');
  const { orders } = await start(dataDir);
  await orders.send('1', { type: 'add', item: 'green tea' });
  await orders.close();
  expect(readStoredHistory(dataDir)).toContain('green tea');
  expect(readdirSync(join(dataDir, 'n0/history'))).toContain('written-until');
});

test('with the history option 0, an erasure still removes deleted actors from a stored history', async () => {
  const dataDir = join(directory, 'disabled');
  const { orders: recording } = await start(dataDir);
  for (const id of ['deleted', 'living']) await recording.send(id, { type: 'add', item: 'tea' });
  await recording.close();
  expect(readStoredHistory(dataDir)).toContain('deleted');
  const { orders } = await start(dataDir, { history: 0 });
  await orders.start('unrecorded');
  while (!(await orders.end('deleted')).isGone);
  await orders.fetch(new Request('http://localhost/erase', { method: 'POST' }), () => true);
  await waitUntil(() => !readStoredHistory(dataDir).includes('deleted'));
  await orders.close();
  expect(readStoredHistory(dataDir)).toContain('living');
  expect(readStoredHistory(dataDir)).not.toContain('unrecorded');
});
