import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { describeOnNats } from '../../support/nats/nats-server.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { LiveCluster } from './cluster.ts';
import { findLinearizabilityViolations, MAX_PAUSE_MS, startRegisterLoad } from './load.ts';

const source = join(import.meta.dirname, 'kv.ts');

describeOnNats('a cluster under load', () => {
  const cli = createCliRunner();
  let cluster: LiveCluster;
  afterAll(() => cluster.end());

  test('stays linearizable through an upgrade and membership changes, and its backup restores a new cluster', async () => {
    // Otherwise, each of the 12 processes would bundle the module.
    const service = join(cli.folder, 'kv');
    expect(await cli.run(['build', source, '-o', service])).toMatchObject({ status: 0 });
    cluster = await LiveCluster.begin('years');
    const clusterArgs = ['--nats', cluster.server.url, '--cluster', cluster.name];
    const run = async (...args: string[]) => {
      const { status, stdout, stderr } = await cli.run([...args, ...clusterArgs]);
      // The command may print progress to stderr.
      expect([args, status, stderr]).toEqual([args, 0, expect.any(String)]);
      return stdout;
    };
    const start = (id: string, ids: string[]) => cluster.start(service, id, ids).ready();
    const stopNode = (id: string) => {
      const node = cluster.nodes.get(id);
      cluster.nodes.delete(id);
      return node?.end('SIGTERM');
    };

    const initialMembers = ['n0', 'n1', 'n2'];
    const startNonMember = (id: string) =>
      cluster
        .start(service, id, [...initialMembers, id])
        .waitForLog(`${id} is not a member of the cluster`);
    await Promise.all(initialMembers.map((id) => start(id, initialMembers)));
    await cluster.waitUntilStable(3);
    const stop = startRegisterLoad(cluster.server.url, cluster.name);

    cluster.env = { KV_VERSION: '2' };
    for (const id of initialMembers) {
      await stopNode(id);
      await start(id, initialMembers);
      await cluster.waitUntilStable(3);
    }
    expect(JSON.parse(await run('request', 'count')).keys).toBeGreaterThan(0);

    for (const [id, count] of [
      ['n3', 4],
      ['n4', 5],
    ] as const) {
      await startNonMember(id);
      await run('member', 'add', id);
      await cluster.waitUntilStable(count);
    }
    // Replace a node that has crashed.
    await cluster.nodes.get('n0')?.end('SIGKILL');
    await startNonMember('n5');
    await run('member', 'replace', 'n0', 'n5');
    await cluster.waitUntilStable(5);
    await run('member', 'remove', 'n4');
    await stopNode('n4');
    await cluster.waitUntilStable(4);

    await run('backup', '--out', 'saved');
    const { keys } = JSON.parse(await run('request', 'count'));
    const loadResult = await stop();
    process.stderr.write(
      `${loadResult.operations.length} operations; the longest pause was ${Math.round(loadResult.longestPauseMs)} ms, until ${loadResult.endedAt}\n`,
    );
    expect(findLinearizabilityViolations(loadResult)).toEqual([]);
    expect(loadResult.longestPauseMs).toBeLessThan(MAX_PAUSE_MS);

    const fresh = ['m0', 'm1', 'm2'];
    clusterArgs[3] = 'fresh';
    const saved = join(cli.folder, 'saved');
    const nodes = fresh.map((id) => {
      return cluster.start(service, id, fresh, '--cluster', 'fresh', '--restore', saved);
    });
    await Promise.all(nodes.map((node) => node.ready()));
    const restored = JSON.parse(await run('request', 'count'));
    expect(restored.keys).toBeGreaterThan(0);
    expect(restored.keys).toBeLessThanOrEqual(keys);
  }, 600_000);
});
