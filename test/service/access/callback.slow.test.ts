import { afterAll, expect, test } from '@jest/globals';
import { type Authorize, type AuthorizeRequest, serve } from 'maelstate/service';
import locks from '../../../machines/locks/locks.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import { createCaller, type HttpCall, ledger, order, post } from './shop.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

const options = { path: '/api', log: () => {}, totalTimeoutMs: 30_000 };
const shop = await serve({ order, ledger, locks }, options);
afterAll(() => shop.close());

const callOrders = (authorize?: Authorize) => createCaller(shop.order, '/api/order', authorize);
const ann = callOrders((id) => id?.startsWith('ann:'));

/** Returns the arguments that the callback receives for a call. The callback denies the call. */
async function observe(call: HttpCall, key: 'order' | 'locks' = 'order') {
  const seen: [string | undefined, AuthorizeRequest][] = [];
  const deny: Authorize = (id, request) => void seen.push([id, request]);
  const { status } = await createCaller(shop[key], `/api/${key}`, deny)(call);
  return { status, seen };
}

const add = { type: 'add', item: 'tea' };
const dated = { type: 'add', item: new Date(0) };
const id = 'ann:1';

test.each<[HttpCall, object]>([
  [
    { method: 'POST', route: '/ann:1', body: add },
    { type: 'send', event: add },
  ],
  [post('send', { id, event: add, input: 1, hops: 2 }), { type: 'send', event: add }],
  [post('send', { id, event: add, packed: pack(dated) }), { type: 'send', event: dated }],
  [
    { method: 'PUT', route: '/ann:1', body: { price: 1 } },
    { type: 'start', input: { price: 1 } },
  ],
  [post('start', { id, input: 1, packed: pack(2n) }), { type: 'start', input: 2n }],
  [post('start', { id, event: add }), { type: 'start' }],
  [{ method: 'DELETE', route: '/ann:1' }, { type: 'end' }],
  [post('end', { id, event: add, type: 'get' }), { type: 'end' }],
  [post('drop', { id, event: add }), { type: 'drop' }],
  [
    { method: 'GET', route: '/ann:1/history?as=test&event=add' },
    { type: 'history', as: 'test' },
  ],
])(
  'the callback receives the request that the service would serve for %j',
  async (call, request) => {
    expect(await observe(call)).toEqual({ status: 403, seen: [[id, { id, ...request }]] });
  },
);

test.each([
  {},
  { input: add },
  { event: 'add' },
  { event: { type: ['add'] } },
  { event: add, packed: 1 },
  { event: add, packed: '[' },
  { event: add, packed: pack(null) },
  { packed: pack({ type: 'add', item: Array.from({ length: 100 }).fill('x'.repeat(100_000)) }) },
])('the callback never receives a send request with an invalid event (%#)', async (fields) => {
  expect(await observe(post('send', { id, ...fields }))).toEqual({ status: 400, seen: [] });
});

test('the callback of a replicated service receives the type and the fields', async () => {
  const fields = { lock: 'a', owner: 'ann' };
  const observeLocks = async (call: HttpCall) => (await observe(call, 'locks')).seen;
  expect(await observeLocks(post('acquire', fields))).toEqual([
    [undefined, { type: 'acquire', ...fields }],
  ]);
  expect(await observeLocks(post('members.add', { node: 'n1', type: 'acquire' }))).toEqual([
    [undefined, { type: 'members.add', node: 'n1' }],
  ]);
  expect(await observeLocks({ method: 'GET', route: '/backup' })).toEqual([
    [undefined, { type: 'backup' }],
  ]);
});

test('a field named __proto__ does not supply the fields of a replicated service', async () => {
  const fields = JSON.parse('{"__proto__":{"lock":"a","owner":"ann"}}');
  expect(await createCaller(shop.locks, '/api/locks')(post('acquire', fields))).toMatchObject({
    status: 400,
  });
});

test('a one-parameter callback can be wrapped and called with only an ID', () => {
  const isAnn: Authorize = (user) => user === 'ann';
  const wrapped: Authorize = (...args) => isAnn(...args);
  expect(['ann', 'bob'].filter(wrapped)).toEqual(['ann']);
  expect(wrapped('ann')).toBe(true);
});

test('a field for tests needs both service-wide access and access to the ID', async () => {
  const call = post('start', { id: 'bob:journal', hasJournal: true });
  const getStatus = async (authorize: Authorize) => (await callOrders(authorize)(call)).status;
  expect(await getStatus((actorId) => actorId === undefined)).toBe(403);
  expect(await getStatus((actorId) => actorId !== undefined)).toBe(403);
  expect(await getStatus(() => true)).toBe(200);
});

test('a caller without a callback can use the fields for tests', async () => {
  const at = pack({ value: 'paid', context: { items: [], checkouts: 0 } });
  const { body } = await callOrders()(post('start', { id: 'seeded', at }));
  expect(body).toMatchObject({ value: 'paid' });
});

test.each(['resend', 'drop'])(
  '%s rejects a misspelled selector instead of ignoring it',
  async (type) => {
    expect((await ann(post(type, { id }))).body).toMatchObject({ events: 0 });
    expect((await ann(post(type, { id, deliveri: 'key' }))).status).toBe(400);
  },
);

test('polls without IDs get an empty response and leave the request slots to others', async () => {
  await shop.order.start('ann:slots');
  const stranger = callOrders(() => false);
  const polls = Array.from({ length: 10_001 }, () => stranger(post('latest', { since: [] })));
  await new Promise(setImmediate);
  expect((await ann({ method: 'GET', route: '/ann:slots' })).status).toBe(200);
  const texts = new Set((await Promise.all(polls)).map(({ text }) => text));
  expect([...texts]).toEqual(['{"type":"latest_ok","changes":[],"gone":[]}\n']);
});

test('concurrent requests with the same client ID and number each get their own response', async () => {
  const ids = ['ann:a', 'ann:b', 'ann:c'];
  const send = (item: string) => ann(post('send', { id: item, event: { type: 'add', item } }));
  const responses = await Promise.all(ids.map(send));
  expect(responses.map(({ body }) => body.context.items)).toEqual(ids.map((item) => [item]));
});

test('concurrent retries with an idempotency key are applied once', async () => {
  const retry = post('send', { id: 'ann:retry', event: add, key: 'k' });
  const responses = await Promise.all([ann(retry), ann(retry)]);
  expect(responses.map(({ body }) => body.context.items)).toEqual([['tea'], ['tea']]);
});

test('concurrent retries of a drop request share one result', async () => {
  await shop.order.send('ann:drop', { type: 'forward', item: { type: 'unknown' } });
  const retry = post('drop', { id: 'ann:drop' });
  const responses = await Promise.all([ann(retry), ann(retry)]);
  expect(responses.map(({ body }) => body.events)).toEqual([1, 1]);
});

test('a request with in_reply_to gets a response', async () => {
  const body = { lock: 'b', owner: 'ann', in_reply_to: 1 };
  const call = post('acquire', body);
  expect((await createCaller(shop.locks, '/api/locks')(call)).status).toBe(200);
});
