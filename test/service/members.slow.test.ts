import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import locks from '../../machines/locks/locks.ts';
import { connect } from '../../src/client.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const bin = join(import.meta.dirname, '../../bin/locks');

describeOnNats('maelstate member', () => {
  const cli = createCliRunner();
  const nodes: ServiceProcess[] = [];
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterEach(() => Promise.all(nodes.map((node) => node.end())));
  afterAll(() => server.stop());

  test('adds and removes members while the cluster keeps its data', async () => {
    const natsArgs = ['--nats', server.url];
    const start = (id: string, ids: string) => {
      const node = new ServiceProcess(bin, [...natsArgs, '--id', id, '--nodes', ids]);
      nodes.push(node);
      return node;
    };
    const runMemberCommand = async (...args: string[]) => {
      const { status, stdout, stderr } = await cli.run(['member', ...args, ...natsArgs]);
      return [status, stdout + stderr];
    };

    await start('n0', 'n0').ready();
    const client = await connect(locks, { nats: server.url, log: () => {} });
    await client.acquire({ lock: 'a', owner: 'me' });

    const misconfigured = start('n1', 'n1');
    expect(await misconfigured.waitForExit()).toBe(1);
    expect(misconfigured.stderr).toContain('includes none of its other members. Use --nodes n0,n1');

    const second = start('n1', 'n0,n1');
    await second.waitForLog(
      'n1 is not a member of the cluster (members: n0). Add it with "maelstate member add n1"',
    );
    expect(await runMemberCommand('add', 'n1')).toEqual([0, 'Members: n0, n1\n']);
    await second.ready();
    expect(await runMemberCommand('add', 'n2', '--timeout', '1')).toEqual([
      1,
      expect.stringContaining('n2 is not connected yet. Start it if'),
    ]);
    expect(await runMemberCommand('remove', 'n1', '--cluster', 'other')).toEqual([
      1,
      expect.stringContaining(`No node of cluster "other" is connected to NATS at ${server.url}`),
    ]);
    const { stdout } = await cli.run(['status', ...natsArgs]);
    expect(stdout).toMatch(/n0 +leader .*\nn1 +follower .*\nn2 +joining/);

    const third = start('n2', 'n0,n2');
    await third.ready();
    expect(await runMemberCommand('add', 'n2')).toEqual([0, 'Members: n0, n1, n2\n']);
    await third.end();
    const [status, text] = await runMemberCommand('remove', 'n0', '--timeout', '2');
    expect(text).toContain(
      'n0 will be removed when a majority of the other members respond (not responding: n2). The',
    );
    expect([status, text]).toEqual([
      1,
      expect.stringContaining('To cancel it, run maelstate member add n0'),
    ]);
    await start('n2', 'n0,n2').ready();
    expect(await runMemberCommand('remove', 'n0')).toEqual([0, 'Members: n1, n2\n']);
    expect(await runMemberCommand('replace', 'n1')).toEqual([
      254,
      expect.stringContaining('takes two nodes'),
    ]);
    expect(await client.holders()).toEqual({ holders: { a: 'me' } });
    await client.close();
  });

  test('rejects a new node that has data from another cluster', async () => {
    const natsArgs = ['--nats', server.url, '--cluster', 'anew'];
    const start = (id: string, ids: string, data: string) => {
      const args = [...natsArgs, '--id', id, '--nodes', ids, '--data-dir', join(cli.folder, data)];
      const node = new ServiceProcess(bin, args);
      nodes.push(node);
      return node;
    };
    const former = start('n1', 'n1', 'old');
    await former.ready();
    await former.end('SIGTERM');
    await start('n0', 'n0', 'new').ready();
    // With its old data, n1 is the leader of a separate single-node cluster.
    await start('n1', 'n0,n1', 'old').ready();
    expect(await cli.run(['member', 'add', 'n1', ...natsArgs])).toMatchObject({
      status: 254,
      stdout: '',
      stderr: expect.stringContaining('n1 cannot join because it has data from another cluster'),
    });
  });
});
