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

  test("returns the owner's rejection through a standby, although it takes over two seconds", async () => {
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
    await postgres.query(`
      CREATE FUNCTION @.reject() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        PERFORM pg_sleep(1.6);
        RAISE check_violation USING MESSAGE = 'impolite';
      END $$;
      CREATE TRIGGER reject BEFORE UPDATE ON @.actors FOR EACH ROW EXECUTE FUNCTION @.reject()`);
    proxy.delayMs = DELAY_MS;
    await expect(standby.send('note', { type: 'write', text: 'rude' })).rejects.toThrow('impolite');
    proxy.delayMs = 0;
  }, 120_000);
});
