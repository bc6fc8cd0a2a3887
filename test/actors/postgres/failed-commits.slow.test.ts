import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import pg from 'pg';
import { assign, createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { call } from '../../support/postgres/call.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

/** Returns a machine whose promises the test settles. `charges` has one entry per start. */
function createOrders() {
  const charges: ((receipt: string) => void)[] = [];
  const setName: any = assign({ name: ({ event }: any) => event.name ?? event.output });
  const machine = createMachine({
    id: 'order',
    context: { name: '' },
    initial: 'cart',
    states: {
      cart: { on: { name: { actions: setName }, pay: 'paying', hold: 'held' } },
      held: { after: { 100: { actions: assign({ name: 'bad' }) } } },
      paying: {
        invoke: {
          src: fromPromise(() => new Promise((resolve) => charges.push(resolve))),
          onDone: { target: 'paid', actions: setName },
        },
      },
      paid: {},
    },
  });
  return { machine, charges };
}

const rename = (name: string) => ({ type: 'name', name });

describeOnPostgres('when PostgreSQL rejects a commit', () => {
  const postgres = usePostgres();
  const { start, query, holdOpen, onCleanup } = postgres;
  const expectReady = (service: any, status: number) =>
    eventually(async () => expect((await call(service, 'GET', '/ready')).status).toBe(status));

  test('a constraint that rejects a stopped actor keeps the actor running', async () => {
    const accounts = await start(account);
    await query(`ALTER TABLE @.actors ADD CHECK (status = 'active' OR context->>'balance' = '0')`);
    await accounts.send('a', { type: 'deposit' });
    expect((await call(accounts, 'DELETE', '/account/a')).status).toBe(409);
    expect(await accounts.get('a')).toMatchObject({ status: 'active', context: { balance: 1 } });
  });

  test.each([1001, 'timeout', 'temporarily-unavailable'] as const)(
    'a retry gets the original result although the machine would now throw error %s',
    async (code) => {
      const withdraw = assign(({ context }: any) => {
        if (context.balance === 0) throw new RpcError(code, 'Insufficient funds');
        return { balance: 0 };
      });
      const config = {
        id: 'purse',
        context: { balance: 1 },
        on: { withdraw: { actions: withdraw } },
      };
      const purses = await start(createMachine(config as never));
      for (const _ of ['first', 'retry'])
        expect(await purses.send('a', { type: 'withdraw' }, { key: 'k' })).toMatchObject({
          taken: true,
        });
    },
  );

  test.each([
    [
      'a constraint',
      `ALTER TABLE @.actors ADD CONSTRAINT no_bad CHECK (context->>'name' <> 'bad')`,
    ],
    [
      'a deferred trigger',
      `CREATE FUNCTION @.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no_bad'; END $$;
       CREATE CONSTRAINT TRIGGER fail AFTER INSERT OR UPDATE ON @.actors INITIALLY DEFERRED
       FOR EACH ROW WHEN (NEW.context->>'name' = 'bad') EXECUTE FUNCTION @.fail()`,
    ],
  ])('a row that %s rejects fails only its own request or actor', async (_, sql) => {
    const { machine, charges } = createOrders();
    const orders = await start(machine);
    await query(sql);
    for (const id of ['paying', 'result']) await orders.send(id, { type: 'pay' });
    const names = ['a', 'b', 'bad', 'c', 'd'];
    const responses = await Promise.all(
      names.map((name) => call(orders, 'POST', `/order/${name}`, rename(name))),
    );
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 409, 200, 200]);
    expect(responses[2]?.body.text).toContain('no_bad');

    charges[1]?.('bad');
    await orders.send('timer', { type: 'hold' });
    for (const id of ['result', 'timer']) {
      const failed = { status: 'error', error: expect.stringContaining('no_bad') };
      await eventually(async () => expect(await orders.get(id)).toMatchObject(failed));
      await orders.end(id);
      expect(await query('SELECT FROM @.actors WHERE id = $1', [id])).toEqual([]);
    }
    expect(charges).toHaveLength(2);
  });

  test('a repeated key or a rejected row leaves no gap in the numbers that a receiver stores', async () => {
    const service = await start(account);
    await query(`ALTER TABLE @.actors ADD CHECK (id <> 'rejected')`);
    const transfer = { type: 'transfer', to: 'shop' };
    for (const key of ['a', 'a', 'b', 'a', 'c']) {
      expect((await call(service, 'POST', '/account/rejected', transfer)).status).toBe(409);
      await service.send('ann', transfer, { key });
    }
    await eventually(async () => expect((await service.get('shop')).context.balance).toBe(3));
    const streams = `SELECT data::json->2->'numbers' AS numbers FROM @.entries WHERE key LIKE 'arrived %'`;
    expect(await query(streams)).toEqual([{ numbers: [[1, 3]] }]);
  });

  test('a policy rejects only its row, but a missing privilege is an outage', async () => {
    const accounts = await start(account);
    await query(`ALTER TABLE @.actors ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
      CREATE POLICY named ON @.actors USING (true) WITH CHECK (id <> 'bad')`);
    const deposit = async (id: string) =>
      (await call(accounts, 'POST', `/account/${id}`, { type: 'deposit' })).status;
    expect([await deposit('bad'), await deposit('good')]).toEqual([409, 200]);
    await query(`REVOKE INSERT ON @.actors FROM app`);
    expect(await deposit('good')).toBe(503);
  });

  test.each([
    ['a trigger', '', ''],
    ['a deferred trigger', 'INITIALLY DEFERRED', ''],
    ['a trigger that runs as another role', '', 'SECURITY DEFINER'],
  ])(
    'a policy behind %s rejects only its row, but a missing privilege is an outage',
    async (_, timing, security) => {
      const accounts = await start(account);
      const role = security ? 'pg_monitor' : 'app';
      await query(`CREATE TABLE @.audit (id text);
      GRANT USAGE ON SCHEMA ${postgres.schema} TO ${role};
      GRANT INSERT ON @.audit TO ${role};
      ALTER TABLE @.audit ENABLE ROW LEVEL SECURITY;
      CREATE POLICY named ON @.audit WITH CHECK (id <> 'bad');
      CREATE FUNCTION @.copy() RETURNS trigger LANGUAGE plpgsql ${security}
        AS $$ BEGIN INSERT INTO @.audit VALUES (NEW.id); RETURN NEW; END $$;
      ALTER FUNCTION @.copy OWNER TO ${role};
      CREATE CONSTRAINT TRIGGER copy AFTER INSERT OR UPDATE ON @.actors ${timing}
        FOR EACH ROW EXECUTE FUNCTION @.copy()`);
      const deposit = async (id: string) =>
        (await call(accounts, 'POST', `/account/${id}`, { type: 'deposit' })).status;
      expect(await Promise.all(['a', 'bad', 'b'].map(deposit))).toEqual([200, 409, 200]);
      await expect(accounts.send('bad', { type: 'deposit' }, { key: 'k' })).rejects.toMatchObject({
        reason: 'abort',
      });
      expect((await call(accounts, 'GET', '/ready')).status).toBe(200);
      expect(await query('SELECT id FROM @.audit ORDER BY id')).toEqual([{ id: 'a' }, { id: 'b' }]);
      await query(`REVOKE INSERT ON @.audit FROM ${role}`);
      expect(await deposit('a')).toBe(503);
    },
  );

  test.each([
    ["a promise's result", 3],
    ['other events', 150],
  ])('events that queue behind %s on a locked row get 503 and have no effect', async (_, count) => {
    const { machine, charges } = createOrders();
    const orders = await start(machine);
    const isPaying = count === 3;
    await orders.send('a', isPaying ? { type: 'pay' } : rename('first'));
    const unlock = await holdOpen(`SELECT FROM @.actors WHERE id = 'a' FOR UPDATE`);
    charges[0]?.('first');
    const responses = await Promise.all(
      Array.from({ length: count }, () => call(orders, 'POST', '/order/a', rename('late'))),
    );
    await unlock();
    expect(new Set(responses.map(({ status }) => status))).toEqual(new Set([503]));
    await eventually(async () =>
      expect(await orders.get('a')).toMatchObject({ context: { name: 'first' } }),
    );
  });

  test('a locked row delays only its own actor', async () => {
    const orders = await start(createOrders().machine);
    await orders.send('locked', rename('a'));
    const release = await holdOpen('SELECT FROM @.actors FOR UPDATE');
    const waiting = orders.send('locked', rename('b'));
    for (let round = 0; round < 10; round++, await delay(200)) {
      expect((await call(orders, 'POST', '/order/other', rename(`${round}`))).status).toBe(200);
      expect((await call(orders, 'GET', '/ready')).status).toBe(200);
    }
    await release();
    expect((await waiting).context.name).toBe('b');
  });

  test.each<[string, string, () => Promise<() => Promise<unknown>>]>([
    ['a table is locked', 'lock', () => holdOpen('LOCK @.actors IN SHARE MODE')],
    [
      'the database is read-only',
      'read-only',
      async () => {
        const set = async (value: string) => {
          await query(`ALTER SYSTEM SET default_transaction_read_only = ${value}`);
          await query('SELECT pg_reload_conf()');
        };
        onCleanup(() => set('off'));
        await set('on');
        return () => set('off');
      },
    ],
    [
      'transaction IDs are exhausted',
      'wraparound',
      async () => {
        // The server reports this with the same SQLSTATE as an index entry that is too large.
        await query(`CREATE FUNCTION @.fail() RETURNS trigger LANGUAGE plpgsql
          AS $$ BEGIN RAISE program_limit_exceeded USING MESSAGE = 'wraparound'; END $$;
          CREATE TRIGGER fail BEFORE INSERT ON @.actors EXECUTE FUNCTION @.fail();
          CREATE TRIGGER fail BEFORE UPDATE ON @.machines EXECUTE FUNCTION @.fail()`);
        return () => query('DROP FUNCTION @.fail CASCADE');
      },
    ],
    [
      'the disk is full',
      'No space left',
      async () => {
        await query(`CREATE FUNCTION @.fail() RETURNS trigger LANGUAGE plpgsql
          AS $$ BEGIN RAISE disk_full USING MESSAGE = 'No space left'; END $$;
          CREATE TRIGGER fail BEFORE INSERT ON @.history FOR EACH ROW EXECUTE FUNCTION @.fail()`);
        return () => query('DROP TRIGGER fail ON @.history');
      },
    ],
  ])('while %s, no process is ready and promises keep running', async (_, cause, interrupt) => {
    const { machine, charges } = createOrders();
    const owner = await start(machine);
    const standby = await start(machine);
    for (const id of ['early', 'late']) await owner.send(id, { type: 'pay' });
    const resume = await interrupt();
    await eventually(async () => {
      const { status, body } = await call(owner, 'POST', '/order/new', rename('a'));
      expect([status, body.text]).toEqual([503, expect.stringContaining(cause)]);
    });
    charges[0]?.('receipt');
    await delay(3500); // Longer than the lease.
    for (const service of [owner, standby]) await expectReady(service, 503);
    expect(postgres.logs.join()).toContain(cause);
    expect((await call(owner, 'GET', '/order/late')).body.value).toBe('paying');

    await resume();
    for (const service of [owner, standby]) await expectReady(service, 200);
    expect((await standby.waitFor('early', 'paid')).context.name).toBe('receipt');
    expect(charges).toHaveLength(2);
  });

  test("commits don't wait for an application that has filled its pool", async () => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl(), max: 4 });
    onCleanup(() => pool.end());
    const service = await start(account, { postgres: pool });
    const held = await pool.connect();
    const waiting = pool.connect();
    await service.send('a', { type: 'deposit' });
    expect((await call(service, 'GET', '/account')).body.actors).toHaveLength(1);
    expect(pool.waitingCount).toBe(1);
    held.release();
    (await waiting).release();
  });

  test.each([1, 2, 3])('an application can still use a pool of %i connections', async (max) => {
    const pool = new pg.Pool({ connectionString: postgres.server.getUrl(), max });
    onCleanup(() => pool.end());
    const service = await start(account, { postgres: pool });
    expect((await pool.query('SELECT 1 AS one')).rows).toEqual([{ one: 1 }]);
    expect((await service.send('a', { type: 'deposit' })).context.balance).toBe(1);
  });

  test.each([
    [30_000, true],
    [0, false],
  ])(
    'with a stall timeout of %i ms, a blocked owner has its lease: %s',
    async (stallTimeout, isHeld) => {
      const service = await start(account, { stallTimeout });
      await service.send('a', { type: 'deposit' });
      const observer = new pg.Client(postgres.server.getUrl());
      await observer.connect();
      onCleanup(() => observer.end());
      const observed = observer.query(
        `SELECT pg_sleep(4); SELECT lease_until > clock_timestamp() AS held FROM ${postgres.schema}.machines`,
      );
      await delay(50);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5000);
      expect(((await observed) as any)[1].rows).toEqual([{ held: isHeld }]);
    },
  );
});
