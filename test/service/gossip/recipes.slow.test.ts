import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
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
    expect(logs.filter((text) => /NATS|JetStream stream \S+:|No peer/.test(text))).toEqual([]);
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
