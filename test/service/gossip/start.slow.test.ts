import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { AppProcess } from './app-process.ts';

describeOnNats('a new process of a gossip service', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  afterAll(async () => {
    for (const cleanUp of cleanups.toReversed()) await cleanUp();
  });

  async function startServer() {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    return server;
  }

  test.concurrent('waits for a peer that is too busy to send its report in time', async () => {
    const location = { nats: (await startServer()).url, cluster: 'busy', nodes: 'auto' } as const;
    const start = async (name: string) => {
      const app = await AppProcess.start({ name, ...location });
      cleanups.push(() => app.stop('SIGKILL'));
      return app;
    };
    const busy = await start('busy');
    await busy.waitUntilWriting();
    await busy.loadHistory();
    busy.signal('SIGSTOP');
    const app = await start('new');
    const getState = async () => (await app.getStatus().catch(() => {}))?.state;
    await waitUntil(async () => ![undefined, 'connecting'].includes(await getState()));
    await delay(1000);
    expect(await getState()).toBe('claiming');
    busy.signal('SIGCONT');
    await app.waitUntilReady();
    expect(await app.readKeys()).toContain('large0');
  });

  test.concurrent('stays unready through an outage, and its watcher then sees the data', async () => {
    const server = await startServer();
    const start = async (id: string, nodes: string[]) => {
      const service = await serve(flags, { nats: server.url, id, nodes, log() {} });
      cleanups.push(() => service.close());
      return service;
    };
    const first = await start('n1', ['n0', 'n1', 'n2']);
    await first.turn({ flag: 'dark', on: true });
    // This hub responds to lookups, but refuses gossip from n2, which therefore stays behind for now.
    await start('n0', ['n0']);
    const service = await start('n2', ['n0', 'n1', 'n2']);
    await server.kill();
    const getReady = () => service.fetch(new Request('http://localhost/ready'));
    const response = await getReady();
    expect([response.status, await response.json()]).toMatchObject([
      503,
      { gossip: { isBehind: true } },
    ]);

    const watcher = service.watch({ type: 'flags' });
    expect((await watcher.next()).value).toEqual({ flags: {} });
    await server.restart();
    expect((await watcher.next()).value).toEqual({ flags: { dark: true } });
    await service.caughtUp();
    expect((await getReady()).status).toBe(200);
  });
});
