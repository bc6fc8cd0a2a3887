import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { createMachine, fromCallback } from 'xstate';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { TcpProxy } from '../../support/postgres/tcp-proxy.ts';
import { waitUntil } from '../../support/wait-until.ts';

describeOnPostgres('a database outage', () => {
  const postgres = usePostgres();

  test('no process takes the lease or is ready while the actors table is locked', async () => {
    const cart = createMachine({ id: 'cart', on: { add: {} } });
    const owner = await postgres.start(cart);
    await owner.start('ann');
    const standbys = [await postgres.start(cart), await postgres.start(cart)];
    const getStatuses = () =>
      Promise.all(
        standbys.map(
          async (service) => (await service.fetch(new Request('http://localhost/ready'))).status,
        ),
      );
    const unlock = await postgres.holdOpen('LOCK TABLE @.actors IN SHARE MODE');
    await owner.close();
    await waitUntil(async () => !(await getStatuses()).includes(200));
    for (let round = 0; round < 50; round++) {
      expect(await getStatuses()).toEqual([503, 503]);
      await delay(100);
    }
    await unlock();
    expect(await standbys[0].send('ann', { type: 'add' })).toMatchObject({ status: 'active' });
  });

  test('a pause that is too short to lose the lease does not count as a crash', async () => {
    let running = 0;
    const src = fromCallback(() => (running++, () => running--));
    const proxy = await TcpProxy.start(postgres.server.port);
    postgres.onCleanup(() => proxy.stop());
    const feeds = await postgres.start(createMachine({ id: 'feed', invoke: { src } }), {
      postgres: postgres.server.getUrl(undefined, proxy.port),
      leaseTimeout: 3000,
    });
    for (let user = 0; user < 8; user++) await feeds.start(`user-${user}`);
    for (let outage = 0; outage < 4; outage++) {
      proxy.isRefusing = true;
      proxy.reset();
      await delay(200);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
      await waitUntil(() => running === 0);
      proxy.isRefusing = false;
      await waitUntil(() => running === 8);
    }
    expect(postgres.logs.filter((text) => text.includes('Restart delayed'))).toEqual([]);
  });
});
