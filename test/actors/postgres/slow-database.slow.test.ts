import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { TcpProxy } from '../../support/postgres/tcp-proxy.ts';

const DELAY_MS = 100;
const ITEMS = [1, 2, 3];
const IDS = Array.from({ length: 20 }, (_, index) => `user-${index}`);

describeOnPostgres('a database that is slower than the first timeout of a client', () => {
  const postgres = usePostgres();

  test.each([
    ['without shards', {}],
    ['with shards', { shards: 2 }],
  ])(
    'applies every acknowledged command exactly once, %s',
    async (_, options) => {
      let steps = 0;
      const add = assign(({ context, event }: any) => {
        steps++;
        return { items: [...context.items, event.item] };
      });
      const cart = createMachine({
        id: 'cart',
        context: { items: [] },
        on: { add: { actions: add } },
      } as never);
      const proxy = await TcpProxy.start(postgres.server.port);
      postgres.onCleanup(() => proxy.stop());
      const url = postgres.server.getUrl(undefined, proxy.port);
      // Every first attempt times out.
      const carts = await postgres.start(cart, {
        ...options,
        postgres: url,
        timeoutMs: DELAY_MS / 2,
      });
      await Promise.all(IDS.map((id) => carts.start(id)));
      proxy.delayMs = DELAY_MS;
      await Promise.all(
        IDS.map(async (id, index) => {
          await delay(index * 10);
          for (const item of ITEMS)
            expect(await carts.send(id, { type: 'add', item })).toMatchObject({
              taken: true,
              context: { items: ITEMS.slice(0, item) },
            });
          await carts.end(id);
        }),
      );
      proxy.delayMs = 0;
      await carts.close();
      // A retry that runs its step again repeats a batch. Only one that arrives after the commit has to.
      expect(steps).toBeLessThan(2 * IDS.length * ITEMS.length);
      const restarted = await postgres.start(cart, options);
      for (const id of IDS)
        expect(await restarted.get(id)).toMatchObject({
          status: 'stopped',
          context: { items: ITEMS },
        });
    },
    120_000,
  );

  /** Starts an owner and a standby, and then slows the database down. Returns the standby. */
  async function startStandby(triggerSql: string) {
    const notes = createMachine({
      id: 'notes',
      context: { text: '' },
      on: { write: { actions: assign(({ event }: any) => ({ text: event.text })) } },
    } as never);
    const proxy = await TcpProxy.start(postgres.server.port);
    postgres.onCleanup(() => proxy.stop());
    const options = { postgres: postgres.server.getUrl(undefined, proxy.port), timeoutMs: 10_000 };
    await (await postgres.start(notes, options)).start('note');
    const standby = await postgres.start(notes, options);
    await postgres.query(triggerSql);
    proxy.delayMs = DELAY_MS;
    postgres.onCleanup(() => (proxy.delayMs = 0));
    return standby;
  }

  test("returns the owner's rejection through a standby, although it takes over two seconds", async () => {
    const standby = await startStandby(`
      CREATE FUNCTION @.reject() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        PERFORM pg_sleep(1.6);
        RAISE check_violation USING MESSAGE = 'impolite';
      END $$;
      CREATE TRIGGER reject BEFORE UPDATE ON @.actors FOR EACH ROW EXECUTE FUNCTION @.reject()`);
    await expect(standby.send('note', { type: 'write', text: 'rude' })).rejects.toThrow('impolite');
  }, 120_000);

  test('repeats a forwarded HTTP request whose message was lost', async () => {
    const standby = await startStandby(`
      CREATE SEQUENCE @.attempts;
      CREATE FUNCTION @.lose() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
        RETURN CASE WHEN nextval('@.attempts') > 1 THEN NEW END;
      END $$;
      CREATE TRIGGER lose BEFORE INSERT ON @.messages FOR EACH ROW
        WHEN (NEW.body LIKE '%unlucky%passedOn%') EXECUTE FUNCTION @.lose()`);
    await delay(2500); // The heartbeats measure the delay.
    const body = JSON.stringify({ type: 'write', text: 'unlucky' });
    const request = new Request('http://localhost/notes/note', { method: 'POST', body });
    expect((await standby.fetch(request, () => true)).status).toBe(200);
    expect(await postgres.query('SELECT last_value FROM @.attempts')).toEqual([
      { last_value: '2' },
    ]);
  }, 120_000);
});
