import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import pg from 'pg';
import { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

const READY_FOR_QUERY = 'Z\0\0\0\x05I';
const FIELDS = 'SFATAL\0C57P01\0Mterminating connection due to administrator command\0\0';
const SHUTDOWN_ERROR = Buffer.from(`E\0\0\0${String.fromCharCode(FIELDS.length + 4)}${FIELDS}`);

describeOnPostgres('a PostgreSQL shutdown that arrives together with the handshake', () => {
  const postgres = usePostgres();

  /** Starts a proxy that ends the next `faults.remaining` connections in that way. */
  async function startProxy(faults: { remaining: number }) {
    const proxy = createServer({ noDelay: true }, (client) => {
      const server = connect({ port: postgres.server.port, host: '127.0.0.1', noDelay: true });
      for (const socket of [client, server]) socket.on('error', () => {});
      client.pipe(server);
      if (faults.remaining === 0) return void server.pipe(client);
      faults.remaining--;
      server.on('data', (chunk: Buffer) => {
        if (chunk.includes(READY_FOR_QUERY)) client.end(Buffer.concat([chunk, SHUTDOWN_ERROR]));
        else client.write(chunk);
      });
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const url = postgres.server.getUrl(undefined, (proxy.address() as AddressInfo).port);
    const pool = new pg.Pool({ connectionString: url });
    postgres.onCleanup(() => pool.end().finally(() => proxy.close()));
    return { url, pool };
  }

  test.each(['url', 'pool'] as const)('is retried at startup, with a %s', async (target) => {
    const proxy = await startProxy({ remaining: 5 });
    const service = await postgres.start(account, { postgres: proxy[target] });
    expect(await service.send('a', { type: 'deposit' })).toMatchObject({ context: { balance: 1 } });
    expect(postgres.logs).toContainEqual(expect.stringContaining('not queryable (retrying)'));
  });

  test("fails only the query on a client of the application's own", async () => {
    const faults = { remaining: 0 };
    const { pool } = await startProxy(faults);
    const service = await postgres.start(account, { postgres: pool });
    while (pool.idleCount > 0) (await pool.connect()).release(true);
    faults.remaining = 1;
    const client = await pool.connect();
    await expect(client.query('SELECT').finally(client.release)).rejects.toThrow('not queryable');
    await service.close();
    expect(pool.eventNames()).toEqual([]);
  });
});
