import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { ActorCache } from '../../../src/actors/postgres/owner/state/actor-cache.ts';
import fc from '../../support/fast-check.ts';
import { account } from '../../support/postgres/account.ts';
import { REMOVE_ADDITIONS } from '../../support/postgres/copy-actors.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { call } from '../../support/postgres/call.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { runs } from '../../support/runs.ts';

const deposit = { type: 'deposit' } as const;

/** A machine with nested, parallel, tagged, final, and failed states. */
const parcel = createMachine({
  id: 'parcel',
  context: { data: null as unknown },
  initial: 'open',
  on: { set: { actions: assign({ data: ({ event }) => event.data }) }, finish: '.done' },
  states: {
    open: { tags: 'early', on: { next: 'moving' } },
    moving: {
      type: 'parallel',
      on: { back: 'open' },
      states: {
        truck: {
          initial: 'near',
          states: { near: { tags: 'early', on: { next: 'far' } }, far: {} },
        },
        "it's $1": { tags: 'late' },
      },
    },
    done: { type: 'final', tags: 'late' },
  },
});

const texts = ['ann', '1', '1.5', 'true', 'null', '', `"\\'$q$ $1`, 'nul\0', '\uD800'];
const leaf = fc.constantFrom<unknown>(...texts, 1, 1.5, true, null);
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    leaf,
    fc.array(tie('data'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom('a', 'b"'), tie('data'), { noNullPrototype: true }),
  ),
}));
const event = fc.oneof(
  fc.record({ type: fc.constantFrom('next', 'next', 'back', 'finish') }),
  fc.record({ type: fc.constant('set'), data }),
);
const request = fc.record({
  id: fc.constantFrom('a', 'b', 'c', 'd', 'e'),
  method: fc.constantFrom('POST', 'POST', 'POST', 'POST', 'PUT', 'DELETE'),
  event,
  key: fc.option(fc.constantFrom('k1', 'k2'), { nil: undefined, freq: 2 }),
});
const filter = fc.oneof(
  fc.record({
    state: fc.constantFrom('open', 'moving', 'moving.truck.far', "moving.it's $1", 'x'),
  }),
  fc.record({ tag: fc.constantFrom('early', 'late', 'x') }),
  fc.record({ status: fc.constantFrom('active', 'done', 'stopped', 'stuck') }),
  fc.dictionary(
    fc.constantFrom('data', 'data.a', 'data.*', '*', 'data.*.b"').map((path) => `context.${path}`),
    fc.constantFrom(...texts),
    { maxKeys: 1 },
  ),
  fc.record({ limit: fc.constant('2'), after: fc.constantFrom('a', 'c') }),
);

test('the actor cache evicts the least recently used actors by size, but never a held one', async () => {
  const evicted: string[] = [];
  const read = async (ids: string[]) =>
    new Map(ids.map((id) => [id, { actor: {} as never, bytes: 100_000 }]));
  const cache = new ActorCache(700_000, read, (id) => evicted.push(id));
  await cache.hold(['held'], async () => {
    for (const id of ['a', 'b', 'a', 'c', 'd']) await cache.hold([id], async () => {});
    expect(cache.get('held')).toBeDefined();
  });
  expect(evicted).toEqual(['b', 'a', 'c']);
  expect(() => cache.get('a')).toThrow('before it was loaded');
});

describeOnPostgres('actors that are loaded on demand', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;
  const countRows = async (table: string) =>
    Number((await query(`SELECT count(*) FROM @.${table}`))[0]?.['count']);

  const removeAdditions = () => query(REMOVE_ADDITIONS);

  test('respond to random requests, lists, and counts like actors in memory', async () => {
    const reference = await serve(parcel, { log: () => {} });
    postgres.onCleanup(() => reference.close());
    await reference.undelivered(); // Waits for a leader.
    let service = await start(parcel, { cacheSize: 0 });
    const expectSame = async (...args: [string, string, object?, string?]) => {
      const expected = await call(reference, ...args);
      expect({ args, ...(await call(service, ...args)) }).toEqual({ args, ...expected });
      return expected.body;
    };
    const rounds = fc.tuple(
      fc.array(request, { minLength: 4 }),
      fc.array(filter, { minLength: 8 }),
    );
    let matchCount = 0;
    for (const [index, [requests, filters]] of fc.sample(rounds, runs(20)).entries()) {
      for (const { method, id, event: body, key } of requests) {
        await expectSame(
          method,
          `/parcel/${id}`,
          method === 'POST' ? body : undefined,
          key && `${key}${index >> 2}`,
        );
      }
      if (index % 7 === 6) {
        await service.close();
        service = await start(parcel, { cacheSize: index % 2 });
      }
      await expectSame('GET', '/parcel?count=state');
      for (const parameters of filters) {
        const { actors = [] } = await expectSame(
          'GET',
          `/parcel?${new URLSearchParams(parameters)}`,
        );
        matchCount += actors.length;
      }
    }
    expect(matchCount).toBeGreaterThan(50);
  }, 600_000);

  test('are not read by a count or by a list whose filter excludes them', async () => {
    const first = await start(parcel);
    await first.send('a', { type: 'set', data: 'ann' });
    await first.close();
    await query(`UPDATE @.actors SET data = 'unreadable'`);
    const service = await start(parcel);
    for (const parameter of ['state=moving', 'tag=late', 'status=done', 'context.data=bob'])
      expect((await call(service, 'GET', `/parcel?${parameter}`)).body).toEqual({ actors: [] });
    expect((await call(service, 'GET', '/parcel?count=state')).body.states).toEqual({ open: 1 });
    await query('DELETE FROM @.actors');
    expect((await call(service, 'GET', '/parcel?count=state')).body.states).toEqual({ open: 1 });
  });

  test.each([
    ['this release', async () => {}],
    ['an earlier release', removeAdditions],
  ])('fire timers and resume promises that %s stored, without a request', async (_, prepare) => {
    let isReady = false;
    const work = fromPromise(() => (isReady ? Promise.resolve() : new Promise<void>(() => {})));
    const machine = createMachine({
      id: 'job',
      initial: 'new',
      states: {
        new: { on: { sleep: 'sleeping', work: 'working' } },
        sleeping: { after: { 3_600_000: 'almost' } },
        working: { invoke: { src: work, onDone: 'almost' } },
        almost: { after: { 2200: 'over' } },
        over: {},
      },
    });
    const first = await start(machine);
    const ids = ['nul\0', ...Array.from({ length: 600 }, (_unused, index) => `${index}`)];
    await Promise.all(
      ids.map((id, index) => first.send(id, { type: index % 20 === 1 ? 'work' : 'sleep' })),
    );
    await first.close();
    await prepare();
    await query('UPDATE @.machines SET clock = clock + 3600000');
    isReady = true;
    await start(machine, { cacheSize: 0 });
    await eventually(async () =>
      expect(await countRows(`actors WHERE value = '"over"'`)).toBe(601),
    );
    await eventually(async () => expect(await countRows('wakeups')).toBe(0));
  });

  test('count downtime after the clock of the database was ahead', async () => {
    const offer = createMachine({
      id: 'offer',
      initial: 'open',
      states: {
        open: { after: { 60_000: 'expired' }, on: { accept: 'accepted' } },
        expired: {},
        accepted: {},
      },
    });
    const hours = (count: number) => count * 3_600_000;
    await (await start(offer)).close();
    await query(`UPDATE @.machines SET clock = clock + ${hours(24)}`);
    const first = await start(offer);
    await first.start('a');
    await first.close();
    // The owner gets the time from this function, so an hour passes.
    await query(`ALTER ROLE app SET search_path = ${postgres.schema}, pg_catalog;
      CREATE FUNCTION @.clock_timestamp() RETURNS timestamptz LANGUAGE sql
      AS $$ SELECT pg_catalog.clock_timestamp() + interval '${hours(1)} ms' $$`);
    postgres.onCleanup(() => query('ALTER ROLE app RESET search_path'));
    expect((await (await start(offer)).send('a', { type: 'accept' })).value).toBe('expired');
  });

  test('move the idempotency keys out of entries, and keep them until they expire', async () => {
    const first = await start(account);
    await first.send('a', deposit, { key: 'oldest' });
    await first.close();
    await removeAdditions();
    await query(`INSERT INTO @.entries SELECT 'account', 'keys ' || key, '["keys",' || to_json(key) || ',true]'
      FROM generate_series(1, 49999) AS n, format('["a","%s"]', n) AS key`);
    const second = await start(account);
    await second.send('a', deposit, { key: 'oldest' });
    await eventually(async () => expect(await countRows('entries')).toBe(0));
    for (const key of ['new', 'newest', '49999']) await second.send('a', deposit, { key });
    expect((await second.send('a', deposit, { key: 'oldest' })).context.balance).toBe(3);
    expect(await countRows('entries')).toBe(0);
    await second.close();

    await query(`INSERT INTO @.idempotency_keys SELECT 'account', 'filler ' || n, 'a', '', clock - 90000000 + n
      FROM generate_series(1, 60010) AS n, @.machines`);
    await start(account);
    await eventually(async () => expect(await countRows('idempotency_keys')).toBe(110_001));
    expect(await countRows(`idempotency_keys WHERE key !~ '^filler'`)).toBe(50_002);
  });

  test("keep only digests of a deleted actor's keys after the second erasure", async () => {
    const first = await start(account, { cacheSize: 0 });
    for (const id of ['gone', 'kept']) await first.send(id, deposit, { key: 'k' });
    for (const _ of ['stop', 'delete']) await call(first, 'DELETE', '/account/gone');
    await eventually(async () =>
      expect(await countRows(`machines WHERE header ~ 'erasedAt'`)).toBe(1),
    );
    expect((await call(first, 'POST', '/account/gone', deposit, 'k')).status).toBe(404);
    await first.close();
    await query('UPDATE @.machines SET clock = clock + 8 * 3600000');
    const second = await start(account);
    await eventually(async () =>
      expect(await query('SELECT id FROM @.idempotency_keys ORDER BY id')).toEqual([
        { id: '' },
        { id: 'kept' },
      ]),
    );
    expect((await call(second, 'POST', '/account/gone', deposit, 'k')).status).toBe(404);
    expect((await second.send('kept', deposit, { key: 'k' })).context.balance).toBe(1);
  });

  test('keep the machine versions that idle actors use, and discard the others', async () => {
    const createVersion = (extra: string) =>
      createMachine({ id: 'job', initial: 'new', states: { new: {}, [extra]: {} } });
    const deploy = async (version: string) => {
      const service = await start(createVersion(version), { cacheSize: 0 });
      await eventually(async () =>
        expect(await countRows(`machines WHERE header ~ 'migratedTo'`)).toBe(1),
      );
      if (version === 'v1') await service.start('idle');
      await service.close();
    };
    for (const version of ['v1', 'v2', 'v3']) await deploy(version);
    const [{ header } = {}] = await query('SELECT header FROM @.machines');
    expect(Object.keys(JSON.parse(header).members.charts.all)).toEqual(['1', '3']);
  });

  test('evict history from the actors that have the most, and keep it across a restart', async () => {
    const first = await start(account, { historySize: 0.1 });
    await first.send('quiet', deposit);
    const annotate = (size: number) =>
      first.send('loud', { type: 'annotate', note: 'x'.repeat(size) });
    for (let count = 0; count < 4; count++) await annotate(10_000);
    await first.close();
    const second = await start(account, { historySize: 0.1 });
    await call(second, 'GET', '/account'); // A list follows the first trim on the same connection.
    await delay(100);
    expect(await countRows('history')).toBe(5);
    for (let count = 0; count < 6; count++)
      await second.send('loud', { type: 'annotate', note: `${count}`.repeat(10_000) });
    await eventually(async () => expect(await countRows('history')).toBeLessThan(7));
    expect((await second.history('quiet')).entries).toHaveLength(1);
  });

  test('have no size limit unless one is set, and that limit has no maximum', async () => {
    const getLimit = async (maxState?: number) => {
      const service = await start(account, maxState === undefined ? {} : { maxState });
      const { body } = await call(service, 'GET', '/status');
      await service.close();
      return body.service.maxStateLength;
    };
    expect([await getLimit(), await getLimit(9000)]).toEqual([undefined, 9e9]);
  });

  test('start after an administrator has run the SQL that a limited role prints', async () => {
    await (await start(account)).close();
    await removeAdditions();
    await query(`CREATE ROLE limited LOGIN PASSWORD 'secret'; GRANT USAGE ON SCHEMA ${postgres.schema} TO limited;
      GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ${postgres.schema} TO limited`);
    const options = { postgres: postgres.server.getUrl('limited:secret') };
    const { message } = await start(account, options).catch((error) => error);
    await query(message.slice(message.indexOf('BEGIN;')));
    expect((await (await start(account, options)).send('a', deposit)).context.balance).toBe(1);
  });
});
