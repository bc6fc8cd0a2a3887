import { cpSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import locks from '../../machines/locks/locks.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

const bin = join(import.meta.dirname, '../../bin/locks');
const ids = ['n0', 'n1', 'n2'];

describeOnNats('a cluster that has lost two of three disks', () => {
  const directory = mkdtempSync(join(tmpdir(), 'lost-'));
  const cli = createCliRunner();
  const nodes: ServiceProcess[] = [];
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(async () => {
    await Promise.all(nodes.map((node) => node.end()));
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  const start = (extraArgs: string[] = [], started = ids) =>
    started.map((id) => {
      const args = ['--nats', server.url, '--nodes', ids.join(','), '--id', id];
      const node = new ServiceProcess(bin, [...args, '--data-dir', directory, ...extraArgs]);
      nodes.push(node);
      return node;
    });

  test('logs recovery instructions and can be restored from a backup or from the surviving log', async () => {
    const first = start();
    await Promise.all(first.map((node) => node.ready()));
    const client = await connect(locks, { nats: server.url, log: () => {} });
    await client.acquire({ lock: 'a', owner: 'ann' });
    await cli.run(['backup', '--out', 'saved', '--nats', server.url]);
    const backup = ['--restore', join(cli.folder, 'saved')];
    await first[2]?.end('SIGTERM');
    // N2 is down, so the quorum for this write includes n0.
    await client.acquire({ lock: 'b', owner: 'ann' });
    await Promise.all(first.map((node) => node.end()));
    const [survivor, lost] = ['survivor', 'lost'].map((name) => join(cli.folder, name)) as [
      string,
      string,
    ];
    cpSync(join(directory, 'n0/log'), survivor);
    renameSync(join(directory, 'n2'), lost);
    rmSync(join(directory, 'n1'), { recursive: true });

    const second = start(backup);
    for (const node of second) {
      await node.waitForLog(
        'Cannot elect a leader because too many nodes lost their data and cannot vote: n1, n2',
      );
      expect(node.stderr).not.toMatch(/ is (listening on|ready)/);
    }
    expect(second[1]?.stderr).toContain('n1 is discarding the backup it was started with');
    await Promise.all(second.map((node) => node.end('SIGTERM')));

    const restoreFrom = async (file: string) => {
      await Promise.all(nodes.map((node) => node.end()));
      for (const id of ids) rmSync(join(directory, id), { recursive: true });
      const restoredNodes = start(['--restore', file]);
      await Promise.all(restoredNodes.map((node) => node.ready()));
      return restoredNodes;
    };
    await restoreFrom(join(cli.folder, 'saved'));
    expect(await client.holders()).toEqual({ holders: { a: 'ann' } });
    const last = await restoreFrom(survivor);
    expect(await client.holders()).toEqual({ holders: { a: 'ann', b: 'ann' } });

    // A node returns with its old disk, which has the ID of the previous cluster.
    await last[2]?.end();
    rmSync(join(directory, 'n2'), { recursive: true });
    renameSync(lost, join(directory, 'n2'));
    const [old] = start([], ['n2']);
    await old?.waitForLog('Cluster ID mismatch: n0 has data from cluster');
    await client.acquire({ lock: 'c', owner: 'ann' });
    expect(await client.holders()).toEqual({ holders: { a: 'ann', b: 'ann', c: 'ann' } });
    await client.close();
  });
});
