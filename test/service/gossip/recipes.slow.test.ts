import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import flags from '../../../machines/flags/flags.ts';
import hits from '../../../machines/g-counter/g-counter.ts';
import { original, readsBoth, writesNew } from '../../examples/value-shapes.ts';
import { parseCodeBlocks, readPage } from '../../support/markdown.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { CURRENT_RELEASE } from '../../support/releases.ts';
import { eventually, waitUntil } from '../../support/wait-until.ts';

const findBlock = (page: string, pattern: RegExp) =>
  parseCodeBlocks(readPage(`docs/how-to/operations/${page}`)).find(({ text }) =>
    pattern.test(text),
  )!.text;

describeOnNats("the manual's recipes for gossip services", () => {
  const directory = mkdtempSync(join(tmpdir(), 'recipes-'));
  const originalEnv = { ...process.env };
  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanups.splice(0).toReversed()) await cleanUp();
    process.env = { ...originalEnv };
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  async function startServer(...args: string[]) {
    const server = await NatsServer.start(...args);
    cleanups.push(() => server.stop());
    return server.url;
  }

  test('give a group all the NATS permissions that it needs', async () => {
    const config = join(directory, 'server.conf');
    writeFileSync(config, findBlock('secure.md', /site-flags/));
    const nats = await startServer('-c', config);
    Object.assign(process.env, { NATS_USER: 'site', NATS_PASSWORD: 'SECRET' });
    const logs: string[] = [];
    async function start() {
      const log = (text: string) => logs.push(text);
      const site = await serve({ flags, hits }, { nats, cluster: 'site', nodes: 'auto', log });
      cleanups.push(() => site.close());
      return site;
    }
    const first = await start();
    await first.flags.turn({ flag: 'dark', on: true });
    const second = await start();
    await first.hits.add({ delta: 2 });
    await first.close();
    expect([await second.flags.flags(), await second.hits.read()]).toEqual([
      { flags: { dark: true } },
      { value: 2 },
    ]);
    await second.close();
    expect(await (await start()).hits.read()).toEqual({ value: 2 });
    expect(logs.filter((text) => /NATS|JetStream stream \S+:|are lost/.test(text))).toEqual([]);
  });

  const runCli = (...args: string[]) =>
    new Promise<{ status: unknown; text: string }>((resolve) => {
      const bin = join(CURRENT_RELEASE, 'bin/maelstate');
      execFile(bin, args, { cwd: directory }, (error, stdout, stderr) =>
        resolve({ status: error?.code ?? 0, text: stdout + stderr }),
      );
    });

  async function removeStreams(nats: string, ...names: string[]) {
    const connection = await connect({ servers: nats });
    const { streams } = await jetstreamManager(connection);
    for (const name of names) await streams.delete(name);
    await connection.close();
  }

  test('back up, wipe, and restore a cluster that has scaled to zero', async () => {
    const nats = await startServer();
    const findArgs = (pattern: RegExp) =>
      findBlock('gossip.md', pattern)
        .trim()
        .replace(/nats:\S+/, nats)
        .split(' ')
        .slice(2);
    const restore = findArgs(/--restore flags.backup/).slice(2);
    /** Starts a process, sends it one request, and stops it. */
    async function ask(args: string[], type: string, body = {}) {
      const node = new ServiceProcess(join(CURRENT_RELEASE, 'bin/flags'), [...args, '--port', '0']);
      cleanups.push(() => node.end());
      const address = await node.address();
      await waitUntil(async () => (await fetch(`${address}/ready`)).ok);
      const response = await fetch(`${address}/${type}`, {
        method: 'POST',
        body: JSON.stringify(body),
      });
      return response.json().finally(() => node.end('SIGTERM'));
    }
    const plain = restore.slice(0, -2);
    await ask(plain, 'turn', { flag: 'saved', on: true });
    expect(await runCli(...findArgs(/--out flags.backup/))).toEqual({
      status: 0,
      text: 'Saved a backup of flags to flags.backup\n',
    });
    await ask(plain, 'turn', { flag: 'saved', on: false });
    await removeStreams(
      nats,
      /nats stream rm (.+?)`/.exec(readPage('docs/how-to/operations/gossip.md'))![1]!,
    );
    for (const args of [[...plain, '--restore', join(directory, 'flags.backup')], plain])
      expect(await ask(args, 'flags')).toMatchObject({ flags: { saved: true } });
  });

  test("list and back up a group's services, and reject a wrong backup", async () => {
    const nats = await startServer();
    const options = { nats, cluster: 'site', nodes: ['n0'], log() {} };
    const [services, where] = [{ hits, users: sharedMap() }, ['--nats', nats, '--cluster', 'site']];
    const large = 'x'.repeat(1_200_000);
    const site = await serve(services, options);
    await Promise.all([site.hits.add({ delta: 2 }), site.users.set('ann', large)]);
    const { status, text } = await runCli('status', ...where).finally(site.close);
    expect([status, text.trim().split(/\s+/).join(' ')]).toEqual([
      0,
      'CLUSTER PROCESSES READY site-hits 1 1 site-users 1 1',
    ]);
    const restore = join(directory, 'site.backup');
    expect((await runCli('backup', ...where, '--out', restore, '--check', restore)).text).toContain(
      'is a complete backup of site-hits, site-users',
    );
    await removeStreams(nats, 'maelstate-site-hits', 'maelstate-site-users');
    // A repeated restore doesn't count twice.
    for (const extra of [{ restore }, {}, { restore }]) {
      const restored = await serve(services, { ...options, ...extra });
      const data = [await restored.hits.read(), (await restored.users.get('ann')) === large];
      await restored.close();
      expect(data).toEqual([{ value: 2 }, true]);
    }

    const start = (cluster: string) =>
      serve(hits, { ...options, cluster, jetstream: false, restore });
    await expect(start('other')).rejects.toThrow('has no data of cluster "other"');
    await expect(start('site-users')).rejects.toThrow(/Cannot restore .* holds the map/);
    writeFileSync(restore, readFileSync(restore).subarray(0, -100));
    await expect(start('site-hits')).rejects.toThrow('is incomplete or damaged');
  });

  test('keep the data without JetStream if every process is killed, and the one with a disk starts last', async () => {
    const nats = await startServer('--js=false');
    const command = findBlock('gossip.md', /--nodes auto --data-dir data$/m).trim();
    const args = command
      .replace(/nats:\S+/, nats)
      .replace(/data$/, directory)
      .split(' ')
      .slice(4);
    function start(ownArgs: string[]) {
      const node = new ServiceProcess(join(CURRENT_RELEASE, 'bin/flags'), ownArgs);
      cleanups.push(() => node.end());
      return node;
    }
    async function startServers() {
      const nodes = [0, 1].map(() =>
        start([...args.slice(0, -2), '--no-jetstream', '--port', '0']),
      );
      const addresses = await Promise.all(nodes.map((node) => node.address()));
      const post = async (index: number, type: string, body = {}) =>
        (
          await fetch(`${addresses[index]}/${type}`, { method: 'POST', body: JSON.stringify(body) })
        ).json();
      return { nodes, post };
    }

    const [keeper, before] = [start(args), await startServers()];
    await keeper.ready();
    await before.post(0, 'turn', { flag: 'dark', on: true });
    await waitUntil(() => readFileSync(join(directory, 'n0/log'), 'latin1').includes('dark'));
    await Promise.all([keeper, ...before.nodes].map((node) => node.end('SIGKILL')));

    const after = await startServers();
    await after.post(1, 'turn', { flag: 'later', on: true });
    expect(await after.post(1, 'flags')).toMatchObject({ flags: { later: true } });
    start(args);
    await eventually(async () => {
      for (const index of [0, 1])
        expect(await after.post(index, 'flags')).toMatchObject({
          flags: { dark: true, later: true },
        });
    });
  });

  /** Replaces two processes with each version in turn. Returns every color that a process has read. */
  async function deploy(versions: (typeof original)[]) {
    const options = { nats: await startServer(), nodes: 'auto', log() {} } as const;
    const running: Awaited<ReturnType<typeof start>>[] = [];
    const users: string[] = [];
    const colors = new Set<string>();
    async function start(version: typeof original) {
      const service = await serve(version, options);
      cleanups.push(() => service.close());
      return service;
    }
    for (const version of versions.flatMap((each) => [each, each])) {
      running.push(await start(version));
      for (const service of running) {
        users.push(`user${users.length}`);
        await service.set({ user: users.at(-1)!, color: 'red' });
      }
      for (const service of running)
        for (const user of users)
          colors.add(
            JSON.stringify(await waitUntil(async () => (await service.get({ user })).color)),
          );
      if (running.length > 2) await running.shift()!.close();
    }
    return [...colors];
  }

  test('change the shape of values in two deployments, and roll the second one back', async () => {
    expect(await deploy([original, readsBoth, writesNew, readsBoth])).toEqual(['"red"']);
  });

  test('need the first of those deployments', async () => {
    expect(await deploy([original, writesNew])).toContain('{"color":"red","fontSize":16}');
  });
});
