import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from '@nats-io/transport-node';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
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
    await expect(app.readKeys()).rejects.toThrow(/"code":11/);
    busy.signal('SIGCONT');
    await app.waitUntilReady();
    expect(await app.readKeys()).toContain('large0');
  });

  test.concurrent('waits for a paused peer, but not for a monitoring tool', async () => {
    const { url: nats } = await startServer();
    const monitor = await connect({ servers: nats });
    cleanups.push(() => monitor.close());
    monitor.subscribe('>');
    await monitor.flush();
    const location = { nats, cluster: 'paused', nodes: 'auto', jetstream: false } as const;
    const paused = await AppProcess.start({ name: 'paused', ...location });
    cleanups.push(() => paused.stop('SIGKILL'));
    await paused.waitUntilWriting();
    paused.signal('SIGSTOP');
    const app = await AppProcess.start({ name: 'new', ...location });
    cleanups.push(() => app.stop('SIGKILL'));
    await waitUntil(async () => (await app.getStatus().catch(() => {}))?.gossip);
    await delay(4000);
    expect((await app.getStatus()).ready).toBe(false);
    paused.signal('SIGCONT');
    await app.waitUntilReady();
    expect(await app.readKeys()).toContain('paused/0');
  });

  test.concurrent("doesn't overlook the stream of a group or of a single service", async () => {
    const { url: nats } = await startServer();
    const options = (cluster: string) => ({ nats, cluster, nodes: ['n0'], log() {} });
    await (await serve(sharedMap(), options('single'))).close();
    await (await serve({ a: sharedMap() }, options('group'))).close();
    await expect(serve(sharedMap(), options('group'))).rejects.toThrow('name to "group-a"');
    const both = { a: sharedMap(), b: sharedMap() };
    await expect(serve(both, options('single'))).rejects.toThrow('a single service');
    await (await serve(both, options('group'))).close();
  });

  test.concurrent('rejects close(), and reports it in ended, if its signal ends the wait', async () => {
    const server = await startServer();
    const options = { nats: server.url, cluster: 'app', nodes: ['n0'], log() {} };
    const group = await serve({ a: sharedMap(), b: sharedMap() }, options);
    await server.kill();
    await group.b.set('key', 1);
    const closed = group.close();
    await expect(group.close({ signal: AbortSignal.timeout(100) })).rejects.toThrow('1 write');
    await expect(closed).rejects.toThrow('1 write');
    expect(await group.ended).toContain('No peer has confirmed');
  });
});
