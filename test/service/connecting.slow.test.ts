import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, expect, test } from '@jest/globals';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner, cliBin } from '../support/processes/cli-runner.ts';

const bin = join(import.meta.dirname, '../../bin/locks');

describeOnNats('a node that connects to NATS', () => {
  const directory = mkdtempSync(join(tmpdir(), 'connecting-'));
  const cli = createCliRunner();
  const cleanups: (() => unknown)[] = [() => rmSync(directory, { recursive: true })];
  afterAll(async () => {
    for (const cleanup of cleanups.toReversed()) await cleanup();
  });

  function start(server: NatsServer, cluster: string, env = {}): ServiceProcess {
    const args = ['--nats', server.url, '--cluster', cluster, '--nodes', 'n0'];
    const node = new ServiceProcess(bin, args, env);
    cleanups.push(() => node.end());
    return node;
  }

  test('waits for an unavailable server and logs the reason once', async () => {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    await server.kill();
    const node = start(server, 'prod');
    await node.waitForLog('Waiting for the NATS server');
    await server.restart();
    await node.ready();
    expect(node.stderr.match(/Cannot connect to NATS/g)).toHaveLength(1);
  });

  test('logs the connection error again when the reason changes', async () => {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    await server.kill();
    const node = start(server, 'prod');
    await node.waitForLog('connection refused');
    // Occupy the port with a server that accepts connections but never responds.
    const silent = createServer().listen(Number(new URL(server.url).port), '127.0.0.1');
    cleanups.push(() => silent.close());
    await node.waitForLog(
      'timeout. The server may be unreachable, overloaded, or at its max_connections',
    );
    expect(node.stderr.match(/Cannot connect to NATS/g)).toHaveLength(2);
    await node.end();
  });

  test('fails to start if NATS rejects its last subscription', async () => {
    const config = join(directory, 'limit.conf');
    writeFileSync(config, 'max_subscriptions: 5');
    const server = await NatsServer.start('--config', config);
    cleanups.push(() => server.stop());
    const node = start(server, 'prod');
    expect(await node.waitForExit()).toBe(1);
    expect(node.stderr).toContain('Raise max_subscriptions');
    expect(node.stderr).not.toContain('is listening');
  });

  test('logs once that it is waiting for the other nodes', async () => {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    const args = ['--nats', server.url, '--nodes', 'n0,n1,n2'];
    const node = new ServiceProcess(bin, args);
    cleanups.push(() => node.end());
    await node.waitForLog('n0 is waiting for n1, n2. A majority of nodes must be running');
    expect(node.stderr.match(/is waiting for/g)).toHaveLength(1);
  });

  test('rejects a data directory from another cluster and names both clusters', async () => {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    const disk = { LOCKS_DATA_DIR: join(directory, 'data') };
    const trial = start(server, 'trial', disk);
    await trial.ready();
    await trial.end('SIGTERM');
    const live = start(server, 'live', disk);
    expect(await live.waitForExit()).toBe(1);
    expect(live.stderr).toMatch(/belongs to cluster "trial".*configured for cluster "live"/);
  });

  test('needs permissions only for the cluster subjects, and exits with a short error without them', async () => {
    const subjects = '["maelstate.prod", "maelstate.prod.>"]';
    const user = `user: ann, password: x, permissions: { publish: ${subjects}, subscribe: ${subjects} }`;
    const config = join(directory, 'server.conf');
    writeFileSync(config, `authorization { users: [{ ${user} }] }`);
    const server = await NatsServer.start('--config', config);
    cleanups.push(() => server.stop());
    const ann = { NATS_USER: 'ann', NATS_PASSWORD: 'x' };
    const node = start(server, 'prod', ann);
    await node.ready();
    const command = `request acquire '{"lock":"a","owner":"ann"}' --nats ${server.url} --cluster prod`;
    const result = await cli.runShell(`NATS_USER=ann NATS_PASSWORD=x ${cliBin} ${command}`);
    expect(result).toMatchObject({ status: 0, stdout: '{}\n', stderr: '' });

    const unauthorized = start(server, 'other', ann);
    expect(await once(unauthorized.child, 'exit')).toEqual([1, null]);
    expect(unauthorized.stderr).toMatch(/permissions violation/i);
    expect(unauthorized.stderr.split('\n').length).toBeLessThan(20);
  });
});
