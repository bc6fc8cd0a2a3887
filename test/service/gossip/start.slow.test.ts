import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from '@nats-io/transport-node';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { findStoredClusters } from '../../../src/cli/commands/service/stored-services.ts';
import { NatsSession } from '../../../src/transport/nats/nats-session.ts';
import { NatsTransport } from '../../../src/transport/nats/nats-transport.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { AppProcess } from './app-process.ts';

describeOnNats('a new process of a gossip service', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  afterAll(async () => {
    for (const cleanUp of cleanups.toReversed()) await cleanUp();
  });

  async function startServer(...args: string[]) {
    const server = await NatsServer.start(...args);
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

  test.concurrent('starts beside the clusters whose names begin with its own', async () => {
    const { url: nats } = await startServer();
    const options = (cluster: string) => ({ nats, cluster, nodes: ['n0'], log() {} });
    await (await serve(sharedMap(), options('app-staging'))).close();
    await (await serve({ a: sharedMap() }, options('app-test'))).close();
    const session = await NatsSession.connect(nats, 'app', 'test', () => {});
    cleanups.push(() => session.close());
    const find = (name: string) => findStoredClusters(new NatsTransport(session, name));
    expect([await find('app'), await find('app-test')]).toEqual([[], ['app-test-a']]);
    await (await serve(sharedMap(), options('app'))).close();

    // The last release's streams have no description.
    const { connection } = session;
    const config = { name: 'maelstate-old-a', subjects: ['maelstate.old-a.all.stored.>'] };
    const call = (operation: string, body: object) =>
      connection.request(`$JS.API.STREAM.${operation}.${config.name}`, JSON.stringify(body));
    await call('CREATE', config);
    const message = await serve(sharedMap(), options('old')).then(String, String);
    const [, description] = /edit maelstate-old-a --description "(.+)"/.exec(message)!;
    await call('UPDATE', { ...config, description });
    await (await serve(sharedMap(), options('old'))).close();
  });

  test.concurrent("doesn't wait for status reports that NATS denies", async () => {
    const rule = '{ publish: { deny: "maelstate.*.all.report" } }';
    const directory = mkdtempSync(join(tmpdir(), 'nats-config-'));
    cleanups.push(() => rm(directory, { recursive: true }));
    writeFileSync(
      join(directory, 'nats.conf'),
      `no_auth_user: u\nauthorization { users: [{ user: u, password: p, permissions: ${rule} }] }`,
    );
    const { url: nats } = await startServer('-c', join(directory, 'nats.conf'));
    const start = (id: string, nodes: string[]) =>
      serve(sharedMap(), { nats, cluster: `of${nodes.length}`, id, nodes, log() {} });
    const ready = await start('n0', ['n0', 'n1', 'n2']);
    cleanups.push(() => ready.close());
    const refused = start('n1', ['n0', 'n1', 'n2']).then(String, String);
    const first = await start('n0', ['n0', 'n1']);
    cleanups.push(() => first.close());
    await first.set('key', 1);
    const second = await start('n1', ['n0', 'n1']);
    cleanups.push(() => second.close());
    expect(await second.get('key')).toBe(1);
    expect(await refused).toContain('maelstate.of3.all.report');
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
