import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, jest, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { type Served, serve, type ServeOptions } from 'maelstate/service';
import { assign, createActor, createMachine, sendTo, StateNode } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import { ActorHistoryStore } from '../../../src/actors/history/history-store.ts';
import { createOriginalMasker } from '../../../src/actors/masking/mask-originals.ts';
import { maskText } from '../../../src/actors/masking/mask-text.ts';
import { listActors } from '../../../src/actors/queries/list-actors.ts';
import { registerExportedErrors } from '../../../src/actors/values/error-classes.ts';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { generateKey } from '../../../src/service/common/unique-id.ts';
import { toHttpResponse } from '../../../src/service/http/responses.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { createCaller, order, post } from './shop.ts';

const running: Served[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  for (const service of running.splice(0)) await service.close();
});

async function start(machine: object = order, options?: ServeOptions) {
  const settings = { path: '/api', log: () => {}, totalTimeoutMs: 30_000, ...options };
  const service: any = await serve(machine as never, settings);
  running.push(service);
  const call = createCaller(service, '/api');
  return { service, call, get: (route: string) => call({ method: 'GET', route }) };
}

class SendError extends Error {
  send() {}
}
registerExportedErrors({ SendError });

const actorMembers = { _parent: null, sessionId: 's', id: 1n };
const snapshotMembers = { machine: { __xstatenode: true }, value: 'missing', historyValue: {} };

test.each([
  ['an array', Object.assign([7], actorMembers), [7]],
  ['an error', Object.assign(new Error('text'), actorMembers), 'text'],
  ['an error with a send method', Object.assign(new SendError('text'), actorMembers), 'text'],
  ['an object', { ...snapshotMembers, at: 1n }, { ...snapshotMembers, at: '1' }],
])('%s that imitates an actor or a snapshot is stored as data', async (_, item, shown) => {
  const { service, get } = await start();
  await service.send('a', { type: 'add', item });
  expect((await get('/order?with=context')).body.actors[0].context.items).toEqual([shown]);
});

test('an event whose type is not a string cannot be forwarded to another actor', async () => {
  const { service } = await start();
  await expect(service.send('a', { type: 'forward', item: { type: 1n } })).rejects.toMatchObject({
    reason: 'abort',
  });
  expect(await service.send('a', { type: 'add', item: 1 })).toMatchObject({ taken: true });
});

test('an actor ID that other nodes would decode as a number is rejected', async () => {
  const { call } = await start();
  expect((await call(post('start', { id: '\uE000number:5' }))).status).toBe(400);
});

test('a request with the reserved number prefix in any string is rejected', async () => {
  const { call } = await start();
  expect(await call(post('start', { id: 'a', key: '\uE000number:5' }))).toMatchObject({
    status: 400,
    text: expect.stringContaining('reserved'),
  });
  expect((await call(post('start', { id: 'a', key: '\uE000 icon' }))).status).toBe(200);
});

test('an event for an address with the reserved number prefix becomes a dead letter', async () => {
  const { service, call } = await start(
    createMachine({
      id: 'sender',
      on: { go: { actions: sendTo(actorRef('warehouse', '\uE000number:5'), { type: 'reserve' }) } },
    }),
  );
  await service.send('a', { type: 'go' });
  const getProblem = async () => (await call(post('undelivered', {}))).body.events[0]?.problem;
  await waitUntil(async () => (await getProblem()) !== undefined);
  expect(await getProblem()).toMatch('reserved');
});

test('a packed buffer cannot claim a length that it does not contain', () => {
  const text = '[["Named",1],[2,5,6],{"buffer":3},{"length":4},1000,{},"Buffer"]';
  expect(() => unpack(text)).toThrow('Invalid buffer');
});

test.each([
  [16, true],
  [17, false],
])('an error whose chain has %i classes keeps its class: %s', (count, isKept) => {
  let Deep: any = Error;
  for (let depth = 1; depth < count; depth++) Deep = class Level extends Deep {};
  const error = unpack(pack(new Deep('text')));
  expect([error instanceof Deep, error.message]).toEqual([isKept, 'text']);
});

test('a watch with a negative version waits for a change', async () => {
  const { service, call } = await start();
  const watched = call(post('watch', { id: 'a', since: -1 }));
  await delay(20);
  await service.start('a');
  expect((await watched).body.changes).toHaveLength(1);
});

test.each([
  '[["Entries",1],["Object",2],"text"]',
  '[["Entries",1],[2],"text"]',
  '[["Entries",1],["Set",2],[3,3],"key"]',
])('packed properties must be a list of pairs: %s', (text) => {
  expect(() => unpack(text)).toThrow('Invalid list of properties');
});

test('at the state limit, the events that an actor sends count as growth', async () => {
  const { service, call } = await start(order, { maxState: 1 });
  await service.start('a');
  await service.send('large', { type: 'add', item: 'x'.repeat(1_100_000) });
  for (let id = 0; (await call(post('start', { id: `${id}` }))).status === 200; id++)
    await delay(50);
  const forward = (length: number) =>
    service.send('a', { type: 'forward', item: { type: 'note', text: 'x'.repeat(length) } });
  await expect(forward(2000)).rejects.toMatchObject({ reason: 'abort' });
  expect(await forward(100)).toMatchObject({ taken: true });
});

test.each([
  [1000, 1000, 200],
  [1001, 1, 409],
  [1, 1001, 409],
])('a machine name of %i and a type of %i characters get HTTP %i', async (name, type, status) => {
  const reply = sendTo(
    ({ event }: any) => event.from,
    ({ event }: any) => event.answer,
  );
  const { call } = await start(createMachine({ id: 'm', on: { ask: { actions: reply } } }));
  const event = {
    type: 'ask',
    from: { machine: 'x'.repeat(name), id: 'b' },
    answer: { type: 'x'.repeat(type) },
  };
  expect((await call(post('send', { id: 'a', event }))).status).toBe(status);
});

test('a response that cannot be encoded becomes an indefinite error', async () => {
  const response = toHttpResponse({ type: 'send_ok', context: 1n as never }, true);
  expect([response.status, await response.json()]).toMatchObject([500, { code: 13 }]);
});

const unreadable = { version: 1, status: 'active', value: 'cart', text: '["tea"' };

test('a list includes the other actors if one cannot be read', async () => {
  const snapshot = { status: 'active', value: 'cart', context: { item: 'tea' } };
  const readable = { ...unreadable, text: JSON.stringify({ snapshot, timers: [] }) };
  const actors = Object.entries({ a: unreadable, b: readable });
  expect(await listActors(order, actors, { with: 'context' }, 0)).toMatchObject({
    actors: [
      { id: 'a', error: expect.any(String) },
      { id: 'b', context: { item: 'tea' } },
    ],
  });
  expect(await listActors(order, actors, { context: { item: 'tea' } }, 0)).toMatchObject({
    actors: [{ id: 'b' }],
  });
});

test('a history entry that cannot be encoded is skipped with a warning', async () => {
  const log = jest.fn();
  const history = new ActorHistoryStore(order, ['card'], { events: 5, bytes: 1e6 }, {
    log,
  } as never);
  history.add(1, { id: 'a', actor: unreadable, happened: '{"events":[]}' });
  expect(await history.of('a')).toEqual([]);
  expect(log.mock.calls).toEqual([[expect.stringContaining('"a"'), 'warning']]);
});

test('a state that a request names does not enter the cache of states', async () => {
  const nested = createMachine({
    id: 'nested',
    initial: 'a',
    states: { a: { initial: 'b', states: { b: {} } } },
  });
  const { service, call } = await start(nested);
  // The cache key of the real state value is this string.
  expect((await call(post('watch', { id: 'x', state: '{"a":"b"}' }))).status).toBe(400);
  expect(await service.start('x')).toMatchObject({ status: 'active' });
});

test("event types that a wildcard matches do not enter the caches of the application's machine", async () => {
  const { service } = await start();
  const next = jest.spyOn(StateNode.prototype as any, 'next');
  await service.send('a', { type: 'note.1' });
  expect((await service.history('a')).entries[0].transitions).toHaveLength(1);
  expect(next.mock.contexts.includes(order.root)).toBe(false);
  // The control: XState's own interpreter does call the method that fills the cache.
  createActor(order).start().send({ type: 'note.2' });
  expect(next.mock.contexts.includes(order.root)).toBe(true);
  await expect(service.send('a', { type: 'note.'.padEnd(1001, 'x') })).rejects.toMatchObject({
    reason: 'malformed-request',
  });
});

test('a packed error cannot register a long symbol', () => {
  const countSymbols = (name: string) => {
    const text = pack(Object.assign(new Error(), { [`maelstate.symbol:${name}`]: true }));
    return Object.getOwnPropertySymbols(unpack(text)).length;
  };
  expect([countSymbols('brand'), countSymbols('x'.repeat(201))]).toEqual([1, 0]);
});

test.each(['maelstate.child', 'maelstate.delayed'])(
  'the event property %s does not change the history',
  async (marker) => {
    const { service, get } = await start();
    await service.send('a', { type: 'add', item: 'tea', [marker]: 'clerk' });
    const [{ events, transitions }] = (await service.history('a')).entries;
    expect(events.at(-1)).toEqual({ type: 'add', item: 'tea' });
    expect(transitions).toHaveLength(1);
    expect((await get('/a/history?as=test')).text).toContain('actors.send("a", {type:"add"');
  },
);

test.each(['maelstate', 'xstate'])(
  'the event type %s is accepted only if it is declared',
  async (type) => {
    const getStatus = async (descriptor: string) => {
      const { call } = await start(
        createMachine({ id: 'm', on: { [descriptor]: { actions: () => {} } } }),
      );
      return (await call({ method: 'POST', route: '/a', body: { type } })).status;
    };
    expect([await getStatus(`${type}.*`), await getStatus('*'), await getStatus(type)]).toEqual([
      400, 400, 200,
    ]);
  },
);

test('a generated test masks the recorded values in a context, and no others', () => {
  const recorded = ['GET /a failed. Cookie: 1', 'sent { card: "2" } twice'];
  const mask = createOriginalMasker(
    recorded.map((text) => maskText(text, ['card'])),
    ['card'],
  );
  expect([`Sorry: ${recorded[0]}`, `${recorded[1]}!`, 'A fortune cookie: yes'].map(mask)).toEqual([
    'Sorry: GET /a failed. Cookie: (hidden)',
    'sent { card: "(hidden)" } twice!',
    'A fortune cookie: yes',
  ]);
});

// Quadratic work on these inputs would take far longer than the test's timeout.
test('a test is generated for an actor with many strings that look masked', async () => {
  const { service, get } = await start();
  const item = Array.from({ length: 50_000 }, (_, index) => `${index}(hidden)`);
  await service.send('a', { type: 'add', item });
  expect((await get('/a/history?as=test')).text).toContain('"49999(hidden)"');
});

test('the test for an actor without history fails instead of checking nothing', async () => {
  const { service, get } = await start(order, { history: 0 });
  await service.start('a');
  expect((await get('/a/history?as=test')).text).toContain('assert.fail(');
});

test('a test is generated for a payload with a property named __proto__', async () => {
  const { service, get } = await start();
  await service.send('a', { type: 'add', item: JSON.parse('{"__proto__":1}') });
  expect(await get('/a/history?as=test')).toMatchObject({
    status: 200,
    text: expect.stringContaining('__proto__'),
  });
});

test.each([
  [10_000, 200],
  [10_001, 400],
])('a bigint of %i digits gets HTTP %i', async (digits, status) => {
  const { call } = await start();
  const packed = pack({ type: 'add', item: BigInt('9'.repeat(digits)) });
  expect(await call(post('send', { id: 'a', packed }))).toMatchObject({ status });
});

test('a long line with many credentials is masked', () => {
  expect(maskText('cookie:{\\r\\n'.repeat(500_000))).toBe('cookie:(hidden)\\r\\n'.repeat(500_000));
});

test.each([
  '?state=cart&state=paid',
  '?context.a=1&context.a=2',
  '?count=state&count=x',
  '/a/history?since=1&since=2',
])('a query parameter with different values is rejected: %s', async (route) => {
  const { get } = await start();
  expect((await get(`/order${route}`)).body).toMatchObject({
    code: 12,
    text: expect.stringContaining('repeated'),
  });
  expect((await get('/order?state=cart&state=cart')).status).toBe(200);
});

const MAX_RETRIES = 40;

/** Retries an unhandled event until the state is full, and frees it again. Returns the number of stored keys. */
async function fillStateWithKeys(options?: ServeOptions) {
  const counter = createMachine({
    id: 'counter',
    initial: 'idle',
    on: { touch: { actions: assign({}) } },
    states: { idle: {}, other: { on: { ignored: 'idle' } } },
  });
  const { service, call, get } = await start(counter, { maxState: 1, ...options });
  const [existing, missing] = ['a', 'b'].map((prefix) => prefix.padEnd(100_000, 'x'));
  await service.start('short');
  await service.send(existing, { type: 'touch' });
  while ((await get('/counter?count=state')).status !== 200);
  const retry = async (id: unknown, key: number) => {
    const event = { type: 'ignored' };
    return (await call(post('send', { id, event, key: `${key}`, repeated_after_ms: 1 }))).status;
  };
  let stored = 0;
  while (stored < MAX_RETRIES && (await retry(missing, stored)) === 200) stored++;
  expect(stored).toBeGreaterThan(0);
  expect([await retry(existing, 0), await retry('short', 0)]).toEqual([409, 200]);
  await expect(service.send(existing, { type: 'touch' })).rejects.toMatchObject({
    reason: 'abort',
  });
  await service.end(existing);
  expect(await service.end(existing)).toEqual({ isGone: true });
  await call(post('erase', {}));
  // The size of the state is measured in the background.
  await waitUntil(async () => (await call(post('start', { id: 'new' }))).status === 200);
  return stored;
}

test('the keys of unhandled events count toward the state limit', async () => {
  expect(await fillStateWithKeys()).toBeLessThan(MAX_RETRIES);
});

describeOnPostgres('on PostgreSQL', () => {
  const postgres = usePostgres();

  test('the keys of unhandled events count toward the state limit', async () => {
    expect(await fillStateWithKeys({ postgres: postgres.server.getUrl() })).toBeLessThan(
      MAX_RETRIES,
    );
  });

  test('a full state stops retaining the keys of retries, and still takes first attempts', async () => {
    const machine = createMachine({
      id: 'switch',
      on: { touch: { actions: assign({}) }, ignored: { guard: () => false } },
    });
    const options = { postgres: postgres.server.getUrl(), postgresSchema: 'retries', maxState: 1 };
    const { service, call } = await start(machine, options);
    const ids = Array.from({ length: 50 }, (_, index) => `${index}`.padEnd(900, 'x'));
    for (const id of ids) await service.start(id);
    const retry = (id: string) =>
      call(
        post('send', { id, event: { type: 'ignored' }, key: generateKey(), repeated_after_ms: 1 }),
      );
    let storedLength = 0;
    // The manual's limit is 5 MB.
    while ((await Promise.all(ids.map(retry))).every(({ status }) => status === 200))
      expect((storedLength += ids.join('').length)).toBeLessThan(5_000_000);
    expect(storedLength).toBeGreaterThan(4_000_000);
    const [id = ''] = ids;
    expect((await retry(id)).text).toContain('--key-retention');
    await expect(service.send(id, { type: 'touch' }, { key: 'k' })).rejects.toThrow(
      '--key-retention',
    );
    expect(await service.send(id, { type: 'touch' })).toMatchObject({ taken: true });
  }, 120_000);
});
