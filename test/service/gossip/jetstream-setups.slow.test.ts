import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, jest, test } from '@jest/globals';
import { connect } from '@nats-io/transport-node';
import { sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { findFreePort } from '../../support/free-port.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { AppProcess } from './app-process.ts';

describeOnNats('a gossip service without a disk', () => {
  const directory = mkdtempSync(join(tmpdir(), 'setups-'));
  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanUp of cleanups.splice(0).toReversed()) await cleanUp();
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  async function startServer(config: string, ...args: string[]) {
    const file = join(mkdtempSync(join(directory, 'server-')), 'nats.conf');
    writeFileSync(file, config);
    const server = await NatsServer.start('-c', file, ...args);
    cleanups.push(() => server.stop());
    const connection = await connect({ servers: server.url });
    cleanups.push(() => connection.close());
    const call = async (subject: string) => (await connection.request(subject)).json<any>();
    const options = { nats: server.url, cluster: 'app', nodes: ['n0'], log() {} };
    return { connection, call, options };
  }

  const withAccount = (settings: string, permissions = '{}') =>
    `accounts { APP { ${settings}\nusers: [{ user: app, password: app, permissions: ${permissions} }] } }\nno_auth_user: app`;

  /** Starts a hub with the domain `hub`, and a leaf server that reaches it. */
  async function startHubAndLeaf(leafConfig: string, ...leafArgs: string[]) {
    const address = `127.0.0.1:${await findFreePort()}`;
    const hub = await startServer(`jetstream { domain: hub }\nleafnodes { listen: "${address}" }`);
    const remotes = `leafnodes { remotes: [{ url: "nats://${address}" }] }`;
    const leaf = await startServer(`server_name: edge\n${remotes}\n${leafConfig}`, ...leafArgs);
    await waitUntil(() => leaf.call('$JS.hub.API.INFO').catch(() => false));
    return { hub, leaf };
  }

  function useDomain(domain: string) {
    mkdirSync(join(directory, 'nats/context'), { recursive: true });
    const context = JSON.stringify({ jetstream_domain: domain });
    writeFileSync(join(directory, 'nats/context/app.json'), context);
    const env = { ...process.env, XDG_CONFIG_HOME: directory, NATS_CONTEXT: 'app' };
    const replaced = jest.replaceProperty(process, 'env', env);
    cleanups.push(() => replaced.restore());
  }

  /** Writes a value in one process, and returns the value that the next process reads. */
  async function restart(options: object, value: string, laterOptions = options) {
    const first = await serve(sharedMap(), options);
    await first.set('key', value).finally(first.close);
    const second = await serve(sharedMap(), laterOptions);
    return second.get('key').finally(second.close);
  }

  const deny = (subject: string) =>
    withAccount('jetstream: enabled', `{ publish: { deny: "${subject}" } }`);
  test.each([
    ['the NATS server has no JetStream', '', '--js=false'],
    ['this NATS account has no JetStream', withAccount('')],
    ['insufficient storage', withAccount('jetstream { max_file: 0, max_mem: 1M }')],
    ...['INFO', 'CREATE', 'MSG.GET', 'PURGE']
      .map((operation) => `$JS.API.STREAM.${operation}.maelstate-app`)
      .concat('$JS.API.INFO')
      .map((subject) => [subject, deny(subject)]),
  ])('fails to start, and names the remedies: %s', async (...[reason, config, ...args]) => {
    const { options } = await startServer(config!, ...args);
    const { message } = await serve(sharedMap(), options).catch((error) => error);
    for (const text of [reason, 'dataDir', 'jetstream: false']) expect(message).toContain(text);
    const dataDir = mkdtempSync(join(directory, 'data-'));
    expect(await restart({ ...options, dataDir }, 'value')).toBe('value');
  });

  test('stores several services in an account that requires max_bytes, and raises that size', async () => {
    const limits = 'jetstream { max_file: 32M, max_bytes_required: true }';
    const { options } = await startServer(withAccount(limits));
    const services = Object.fromEntries([...'abcdef'].map((key) => [key, sharedMap()]));
    const first = await serve(services, options);
    for (let index = 0; index < 30; index++) await first.a!.set(`${index}`, 'x'.repeat(100_000));
    await first.close();
    const second = await serve(services, options);
    expect(await second.a!.entries().finally(second.close)).toHaveLength(30);
  });

  test("uses the hub's JetStream if the NATS context names its domain", async () => {
    const { hub, leaf } = await startHubAndLeaf('', '--js=false');
    await expect(serve(sharedMap(), leaf.options)).rejects.toThrow('jetstream_domain');
    useDomain('hub');
    expect(await restart(leaf.options, 'value', hub.options)).toBe('value');
  });

  test('refuses to use a second stream in another domain', async () => {
    const { hub, leaf } = await startHubAndLeaf('jetstream { domain: edge }');
    await restart(hub.options, 'first');
    await expect(serve(sharedMap(), leaf.options)).rejects.toThrow('Another JetStream domain');

    const config = { name: 'maelstate-app', subjects: ['maelstate.app.all.stored.>'] };
    await leaf.connection.request('$JS.API.STREAM.CREATE.maelstate-app', JSON.stringify(config));
    await expect(serve(sharedMap(), leaf.options)).rejects.toThrow('Another JetStream domain');

    await leaf.call('$JS.API.STREAM.DELETE.maelstate-app');
    useDomain('hub');
    expect(await restart(leaf.options, 'second')).toBe('second');
  });

  test("doesn't promise three replicas on a standalone leaf server", async () => {
    const { leaf } = await startHubAndLeaf('jetstream { domain: edge }');
    const lines: string[] = [];
    const log = (line: string) => void lines.push(line);
    expect(await restart({ ...leaf.options, log }, 'value')).toBe('value');
    expect(lines.filter((line) => line.includes('replica'))).toEqual([]);
  });

  test('waits if its server has no JetStream, but belongs to a cluster', async () => {
    const cluster = `cluster { name: test, listen: "127.0.0.1:${await findFreePort()}" }`;
    const { options } = await startServer(cluster, '--js=false');
    const app = await AppProcess.start({
      name: 'app',
      nats: options.nats,
      cluster: 'app',
      nodes: ['n0'],
    });
    cleanups.push(() => app.stop('SIGKILL'));
    await waitUntil(() => app.stderr.includes('Cannot use the JetStream stream'));
    expect(app.keys.put).toEqual([]);
  });
});
