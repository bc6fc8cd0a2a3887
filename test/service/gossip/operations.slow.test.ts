import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { findFreePort } from '../../support/free-port.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { CURRENT_RELEASE, PREVIOUS_RELEASE, withReleases } from '../../support/releases.ts';
import { some } from '../../support/runs.ts';
import { eventually, waitUntil } from '../../support/wait-until.ts';
import { type AppOptions, AppProcess } from './app-process.ts';

const IDS = ['n0', 'n1', 'n2'];

describeOnNats('gossip processes under load', () => {
  const directory = mkdtempSync(join(tmpdir(), 'operations-'));
  const cleanups: (() => unknown)[] = [() => rmSync(directory, { recursive: true })];
  afterAll(async () => {
    for (const cleanUp of cleanups.toReversed()) await cleanUp();
  });

  async function startServer(...args: string[]) {
    const server = await NatsServer.start(...args);
    cleanups.push(() => server.stop());
    return server;
  }

  function createCluster(common: Omit<AppOptions, 'name'>) {
    const all: AppProcess[] = [];
    async function start(options?: Partial<AppOptions>) {
      const app = await AppProcess.start({ name: `p${all.length}`, ...common, ...options });
      all.push(app);
      cleanups.push(() => app.stop('SIGKILL'));
      await app.waitUntilReady();
      await app.waitUntilWriting();
      return app;
    }
    /** Waits until each of the processes has every key that any process has acknowledged so far. */
    async function waitUntilReplicated(running: AppProcess[]) {
      const acknowledged = all.flatMap(({ keys }) => keys.put);
      await eventually(async () => {
        for (const app of running) {
          const keys = await app.readKeys();
          const missing = acknowledged.filter((key) => !keys.has(key));
          expect({ missing, logs: missing.length > 0 && all.map(({ stderr }) => stderr) }).toEqual({
            missing: [],
            logs: false,
          });
        }
      });
    }
    return { start, waitUntilReplicated };
  }

  test.concurrent.each(some(['open', 'fixed'], 1))(
    'lose no write while three servers with TLS restart, and their password changes twice (%s)',
    async (cluster) => {
      const folder = join(directory, cluster);
      mkdirSync(join(folder, 'nats/context'), { recursive: true });
      const [key, ca, config] = [
        join(folder, 'key.pem'),
        join(folder, 'ca.pem'),
        join(folder, 'server.conf'),
      ];
      const request = `req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -keyout ${key} -out ${ca}`;
      execFileSync('openssl', request.split(' '), { stdio: 'ignore' });
      const setServerPassword = (password: string) =>
        writeFileSync(
          config,
          `tls { cert_file: "${ca}", key_file: "${key}" }\nauthorization { users: [{ user: app, password: ${password} }] }`,
        );
      const setClientPassword = (password: string) =>
        writeFileSync(
          join(folder, 'nats/context/app.json'),
          JSON.stringify({ user: 'app', password, ca }),
        );
      setServerPassword('first');
      setClientPassword('first');
      const routes = await Promise.all(
        IDS.map(async () => `nats://127.0.0.1:${await findFreePort()}`),
      );
      const servers = await Promise.all(
        routes.map((route, index) => {
          const file = join(folder, `${index}.conf`);
          const settings = `name: test, listen: "${new URL(route).host}", routes: ${JSON.stringify(routes)}`;
          writeFileSync(file, `include server.conf\ncluster { ${settings} }`);
          return startServer('--js=false', '-c', file);
        }),
      );

      const { start, waitUntilReplicated } = createCluster({
        nats: servers.map(({ url }) => url.replace('nats:', 'tls:')).join(),
        cluster,
        nodes: cluster === 'open' ? 'auto' : IDS,
        jetstream: false,
        env: { XDG_CONFIG_HOME: folder, NATS_CONTEXT: 'app' },
      });
      const apps: AppProcess[] = [];
      for (const id of IDS) apps.push(await start({ id }));
      for (const server of servers) {
        await server.kill();
        await waitUntilReplicated(apps);
        await server.restart();
      }
      for (const password of ['second', 'third']) {
        // After a reload of its users, a cluster of nats-server 2.9.10 loses messages between its servers.
        setServerPassword(password);
        const logLengths = apps.map(({ stderr }) => stderr.length);
        for (const server of servers) {
          await server.kill();
          await server.restart();
        }
        for (const [index, app] of apps.entries()) {
          await waitUntil(() => app.stderr.includes('Authorization Violation', logLengths[index]));
          await app.waitUntilCutOff();
        }
        setClientPassword(password);
        await waitUntilReplicated(apps);
      }
      expect(await Promise.all(apps.map((app) => app.stop('SIGTERM')))).toEqual([0, 0, 0]);
    },
  );

  withReleases()('in a rolling upgrade and a rollback', () => {
    const rows = [
      { cluster: 'open', disks: 'without' },
      { cluster: 'fixed', disks: 'with' },
      { cluster: 'open', disks: 'with' },
      { cluster: 'fixed', disks: 'without' },
    ];
    test.concurrent.each(some(rows, 1))(
      'lose no write $disks disks ($cluster)',
      async ({ cluster, disks }) => {
        const { url } = await startServer();
        const { start, waitUntilReplicated } = createCluster({
          nats: url,
          cluster,
          nodes: cluster === 'open' ? 'auto' : IDS,
          ...(disks === 'with' && { dataDir: join(directory, `${cluster}-data`) }),
        });
        const apps: AppProcess[] = [];
        for (const id of IDS) apps.push(await start({ id, release: PREVIOUS_RELEASE }));
        const startsFirst = cluster === 'open' && disks === 'without';
        for (const release of [CURRENT_RELEASE, PREVIOUS_RELEASE]) {
          for (const index of [1, 0, 2]) {
            const old = apps[index]!;
            if (startsFirst) apps[index] = await start({ release });
            expect([await old.stop('SIGTERM'), old.stderr]).toEqual([0, old.stderr]);
            if (!startsFirst) apps[index] = await start({ id: IDS[index]!, release });
            expect(apps[index]!.stderr).not.toContain('without having caught up');
          }
        }
        await waitUntilReplicated(apps);
      },
    );
  });
});
