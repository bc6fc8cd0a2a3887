import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, jest, test } from '@jest/globals';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { findFreePort } from '../../support/free-port.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { isThorough, some } from '../../support/runs.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { type AppOptions, AppProcess } from './app-process.ts';
import { streamServices } from './stream-services.ts';

describeOnNats('a gossip service without disks, on JetStream', () => {
  const directory = mkdtempSync(join(tmpdir(), 'jetstream-'));
  const cleanups: (() => unknown)[] = [() => rmSync(directory, { recursive: true })];
  afterAll(async () => {
    for (const cleanUp of cleanups.toReversed()) await cleanUp();
  });

  async function startServer(config = '') {
    const file = join(mkdtempSync(join(directory, 'server-')), 'nats.conf');
    writeFileSync(file, config);
    const server = await NatsServer.start('-c', file);
    cleanups.push(() => server.stop());
    return server;
  }

  /** A list of one node starts without a wait for peers. */
  const alone = ({ url }: NatsServer) => ({ nats: url, cluster: 'app', nodes: ['n0'], log() {} });

  async function withStreams<T>({ url }: NatsServer, use: (streams: any) => Promise<T>) {
    const connection = await connect({ servers: url });
    return jetstreamManager(connection)
      .then(({ streams }) => use(streams))
      .finally(() => connection.close());
  }

  async function startThreeServers(config = '') {
    const routes = await Promise.all(
      [0, 1, 2].map(async () => `nats://127.0.0.1:${await findFreePort()}`),
    );
    const servers = await Promise.all(
      routes.map((route, index) => {
        const settings = `name: test, listen: "${new URL(route).host}", routes: ${JSON.stringify(routes)}`;
        return startServer(`server_name: s${index}\ncluster { ${settings} }\n${config}`);
      }),
    );
    await waitUntil(() => withStreams(servers[0]!, async () => true).catch(() => false));
    return servers;
  }

  const hasThreeReplicas = (server: NatsServer) =>
    withStreams<any>(server, (streams) => streams.info('maelstate-app')).then(
      ({ cluster }) => cluster.replicas?.filter(({ current }: any) => current).length === 2,
      () => false,
    );

  function createCluster(nats: string, options?: Partial<AppOptions>) {
    const all: AppProcess[] = [];
    async function start() {
      const app = await AppProcess.start({
        name: `p${all.length}`,
        nats,
        cluster: 'app',
        nodes: 'auto',
        ...options,
      });
      all.push(app);
      cleanups.push(() => app.stop('SIGKILL'));
      await app.waitUntilReady();
      await app.waitUntilWriting();
      return app;
    }
    const listAcknowledged = () => all.flatMap(({ keys }) => keys.put);
    const listMissing = async (app: AppProcess, acknowledged: string[]) => {
      const keys = await app.readKeys();
      return acknowledged.filter((key) => !keys.has(key));
    };
    return { start, listAcknowledged, listMissing };
  }

  test('keeps each type of value while it scales to zero, also above max_payload', async () => {
    const options = alone(await startServer('max_payload: 2048'));
    const items = ['a', 'b'.repeat(5000), 'c'];
    for (const item of items) {
      const group = await serve(streamServices, options);
      await group.map.set('last', item);
      await group.map.set(item[0]!, item);
      await group.map.delete('a');
      await Promise.all([group.set.add({ item }), group.counter.add({ item: 2 })]);
      await group.close();
    }
    const group = await serve(streamServices, options);
    cleanups.push(() => group.close());
    expect([await group.map.entries(), await group.set.read(), await group.counter.read()]).toEqual(
      [Object.entries({ b: items[1], c: 'c', last: 'c' }), { value: items }, { value: 6 }],
    );
  });

  test('stores its data again after a purge, and starts empty only if told to', async () => {
    const server = await startServer();
    const readAfterStart = async (options = {}) => {
      const map = await serve(sharedMap(), { ...alone(server), ...options });
      return map.get('key').finally(map.close);
    };
    const map = await serve(sharedMap(), alone(server));
    await map.set('key', 'value');
    await withStreams(server, (streams) => streams.purge('maelstate-app'));
    await map.close();
    expect(await readAfterStart({ jetstream: false })).toBeUndefined();
    expect(await readAfterStart()).toBe('value');
    await expect(serve(sharedCounters(), alone(server))).rejects.toThrow(
      'nats stream rm maelstate-app',
    );
    await withStreams(server, (streams) => streams.delete('maelstate-app'));
    expect(await readAfterStart()).toBeUndefined();
  });

  test('compacts the stream although each process runs only briefly', async () => {
    const server = await startServer();
    for (let run = 0; run < 16; run++) {
      const map = await serve(sharedMap(), alone(server));
      await map.set('key', `${run}`.padEnd(200_000)).finally(map.close);
    }
    const { state } = await withStreams<any>(server, (streams) => streams.info('maelstate-app'));
    expect(state.bytes).toBeLessThan(4e6);
  });

  const memberships: Partial<AppOptions>[] = [{ id: 'n1', nodes: ['n0', 'n1'] }, { nodes: 'auto' }];
  test.each(some(memberships, 1))(
    'loses no write if its only process is killed: %j',
    async (options) => {
      const { url } = await startServer();
      const { start, listAcknowledged, listMissing } = createCluster(url, options);
      const first = await start();
      await waitUntil(() => first.keys.put.length > 40);
      await first.stop('SIGKILL');
      const acknowledged = listAcknowledged();
      expect(await listMissing(await start(), acknowledged)).toEqual([]);
    },
  );

  if (isThorough)
    test('loses no write while three servers and the processes restart, and it scales to zero', async () => {
      const servers = await startThreeServers();
      const { start, listAcknowledged, listMissing } = createCluster(
        servers.map(({ url }) => url).join(),
      );
      const apps = [await start(), await start(), await start()];
      for (const [index, server] of servers.entries()) {
        await waitUntil(() => hasThreeReplicas(servers[0]!));
        await server.kill();
        const old = apps[index]!;
        apps[index] = await start();
        expect(await old.stop('SIGTERM')).toBe(0);
        await server.restart();
      }
      await waitUntil(() => hasThreeReplicas(servers[0]!));
      expect(await Promise.all(apps.map((app) => app.stop('SIGTERM')))).toEqual([0, 0, 0]);
      const acknowledged = listAcknowledged();
      expect(await listMissing(await start(), acknowledged)).toEqual([]);
    }, 300_000);

  if (isThorough)
    test('adds the replicas of a stream that was created while a server was down', async () => {
      const limited = `{ user: limited, password: p, permissions: { publish: { deny: "$JS.API.STREAM.UPDATE.*" } } }`;
      const servers = await startThreeServers(
        `no_auth_user: all\nauthorization { users: [{ user: all, password: p }, ${limited}] }`,
      );
      const lines: string[] = [];
      const grep = (text: string) => lines.filter((line) => line.includes(text));
      const start = async (nats: string) => {
        const log = (line: string) => void lines.push(line);
        const map = await serve(sharedMap(), { ...alone(servers[0]!), nats, log });
        cleanups.push(() => map.close());
        return map;
      };
      // Unlike a kill, this immediately tells the other servers that it is offline.
      await servers[2]!.kill('SIGINT');
      const env = { ...process.env, NATS_USER: 'limited', NATS_PASSWORD: 'p' };
      const credentials = jest.replaceProperty(process, 'env', env);
      const denied = await start(servers[0]!.url).finally(() => credentials.restore());
      await waitUntil(() => grep('no permission for $JS.API.STREAM.UPDATE').length === 1);
      await denied.set('first', 1);
      await denied.close();

      const map = await start(servers[0]!.url);
      await waitUntil(() => grep('has only one replica').length === 2);
      await map.set('second', 2);
      const { cluster } = await withStreams<any>(servers[0]!, (streams) =>
        streams.info('maelstate-app'),
      );
      await servers[2]!.restart();
      await waitUntil(() => hasThreeReplicas(servers[0]!));
      await map.close();
      expect([grep('only one replica').length, grep('now has three').length]).toEqual([2, 1]);

      await servers[Number(cluster.leader.slice(1))]!.kill();
      expect(await (await start(servers[2]!.url)).entries()).toEqual([
        ['first', 1],
        ['second', 2],
      ]);
    }, 300_000);

  test('erases a deleted value from every file of three servers, with compression', async () => {
    const servers = await startThreeServers();
    const subjects = ['maelstate.app.all.stored.>'];
    // Servers before 2.10 ignore the compression, for which the JetStream client would throw.
    const config = {
      name: 'maelstate-app',
      subjects,
      discard: 'new',
      num_replicas: 3,
      compression: 's2',
    };
    const connection = await connect({ servers: servers[0]!.url });
    const create = () =>
      connection.request('$JS.API.STREAM.CREATE.maelstate-app', JSON.stringify(config));
    await waitUntil(() =>
      create().then(
        (reply) => !reply.json<any>().error,
        () => false,
      ),
    );
    await connection.close();
    // A text without repetition stays readable in a compressed file.
    const secret = randomUUID();
    const countServers = () =>
      servers.filter(({ folder }) => spawnSync('grep', ['-rqs', secret, folder]).status === 0)
        .length;
    const map = await serve(sharedMap(), alone(servers[0]!));
    await map.set('key', secret);
    await map.set('kept', 1);
    await map.delete('key').finally(map.close);
    await waitUntil(() => countServers() === 3);

    const { now } = Date;
    const clock = jest.spyOn(Date, 'now').mockImplementation(() => now() + 55 * 60_000);
    const later = await serve(sharedMap(), alone(servers[0]!));
    await waitUntil(() => countServers() === 0).finally(() => clock.mockRestore());
    expect(await later.entries().finally(later.close)).toEqual([['kept', 1]]);
    await Promise.all(servers.map((server) => server.kill()));
  });

  test("erases a deleted and an expired value from the server's files within an hour", async () => {
    const server = await startServer();
    const services = { users: sharedMap(), sessions: sharedMap({ ttlMs: 60_000 }) };
    const listStored = () => {
      const files = readdirSync(server.folder, { recursive: true, encoding: 'utf8' });
      const blocks = files.filter((name) => name.endsWith('.blk'));
      const text = blocks.map((name) => readFileSync(join(server.folder, name), 'latin1')).join();
      return ['deleted-secret', 'expired-secret', 'kept-value'].filter((each) =>
        text.includes(each),
      );
    };
    const before = await serve(services, alone(server));
    await before.users.set('ann', 'deleted-secret');
    await before.users.set('bob', 'kept-value');
    await before.sessions.set('ann', 'expired-secret');
    await before.users.delete('ann');
    await before.close();
    await waitUntil(() => listStored().length === 3);

    const { now } = Date;
    const clock = jest.spyOn(Date, 'now').mockImplementation(() => now() + 55 * 60_000);
    cleanups.push(() => clock.mockRestore());
    const after = await serve(services, alone(server));
    await waitUntil(() => listStored().join() === 'kept-value');
    await after.close();
    const restarted = await serve(services, alone(server));
    cleanups.push(() => restarted.close());
    expect(await restarted.users.entries()).toEqual([['bob', 'kept-value']]);
  });
});
