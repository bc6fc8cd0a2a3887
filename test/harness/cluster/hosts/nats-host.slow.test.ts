import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from '@nats-io/transport-node';
import { describeOnNats, NatsServer } from '../../../support/nats/nats-server.ts';
import { ServiceProcess } from '../../../support/nats/service-process.ts';
import { createCommandLine } from '../../../support/processes/command-line.ts';
import { createCliRunner } from '../../../support/processes/cli-runner.ts';
import { isThorough } from '../../../support/runs.ts';
import { waitUntil } from '../../../support/wait-until.ts';

const bin = (name: string) => join(import.meta.dirname, '../../../../bin', name);

describeOnNats('maelstate test --nats', () => {
  const cli = createCliRunner();
  const commandLine = createCommandLine();
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterAll(() => server.stop());

  const startTest = (workload: string, cluster: string, extraArgs: string) =>
    cli.start(
      ['test', '-w', workload, '--nats', server.url, '--cluster', cluster, ...extraArgs.split(' ')],
      cluster,
    );

  test('checks a running cluster while the NATS server is killed and restarted', async () => {
    const ids = ['n0', 'n1', 'n2'];
    const options = ['--nats', server.url, '--cluster', 'running'];
    const nodes = await ServiceProcess.cluster(bin('broadcast'), options, ids);
    try {
      const run = startTest(
        'broadcast',
        'running',
        '--node-count 3 --time-limit 4 --rate 20 --quiet-time 2',
      );
      await cli.untilUnderWay('running');
      await delay(1000);
      await server.kill();
      await delay(500);
      await server.restart();
      const { status, stdout } = await run.end;
      expect(stdout).toMatch(/^VALID {2}broadcast: 3 nodes/m);
      expect(status).toBe(0);
      expect(nodes.map((node) => node.child.exitCode)).toEqual(ids.map(() => null));
    } finally {
      await Promise.all(nodes.map((node) => node.end()));
    }
  });

  test('refuses to start a node that is already running', async () => {
    const options = ['--nats', server.url, '--cluster', 'taken'];
    const nodes = await ServiceProcess.cluster(bin('echo'), options, ['n1']);
    try {
      const { status, stderr } = await commandLine.run(
        `test -w echo --bin ${bin('echo')} --node-count 2 --time-limit 1 ${options.join(' ')}`,
      );
      expect(stderr).toContain('Cluster "taken" is already running n1.');
      expect(status).toBe(254);
    } finally {
      await Promise.all(nodes.map((node) => node.end()));
    }
  });

  test("gives gossip nodes their own stream, which doesn't bridge a partition", async () => {
    const connection = await connect({ servers: server.url });
    const inspect = async () =>
      (await connection.request('$JS.API.STREAM.INFO.maelstate-cut')).json<any>().state;
    const faults = '--nemesis partition --nemesis-interval 100 --seed 1';
    const load = '--node-count 2 --time-limit 8 --rate 20 --quiet-time 3';
    const run = startTest('broadcast', 'cut', `--bin ${bin('broadcast')} ${load} ${faults}`);
    await waitUntil(async () => (await inspect())?.messages > 0, 'the stream has a write');
    const { stdout } = await run.end;
    const state = await inspect();
    await connection.close();
    expect(stdout).toMatch(/^VALID/m);
    // A node reads the stream every 5 s.
    expect(Number(/(\d+) ms \(max\)/.exec(/staleness.*/.exec(stdout)![0])![1])).toBeGreaterThan(
      6000,
    );
    expect(state).toBeUndefined();
  });

  if (isThorough) {
    test('finds lin-kv linearizable under kills and partitions', async () => {
      const extraArgs =
        '--time-limit 10 --rate 40 --nemesis kill,partition --nemesis-interval 2 --disk keep';
      const run = startTest('lin-kv', 'affected', `--bin ${bin('lin-kv')} --seed 1 ${extraArgs}`);
      const { status, stdout } = await run.end;
      expect(stdout).toMatch(/effects .*\d+ nodes? killed/);
      expect(stdout).toMatch(/effects .*\d+ messages? dropped by partitions/);
      expect(stdout).toMatch(/^VALID {2}lin-kv/m);
      expect(status).toBe(0);
    });
  }

  test.each([
    ['--nemesis kill', /Fault injection requires nodes that the test starts/],
    [`--nemesis loss --bin ${bin('echo')}`, /The loss fault is not supported with --nats/],
    [`--simulate --bin ${bin('echo')}`, /--nats cannot be combined with --simulate/],
  ])('rejects %s and explains why', async (extraArgs, reason) => {
    const command = `test -w echo --nats ${server.url} --cluster none ${extraArgs}`;
    const { status, stdout, stderr } = await commandLine.run(command);
    expect(stdout + stderr).toMatch(reason);
    expect(status).not.toBe(0);
  });

  test('reports a node that is not connected', async () => {
    const { stdout } = await startTest('echo', 'none', '--node-count 1 --time-limit 1').end;
    expect(stdout).toMatch(/Node n0 is not connected to NATS as a member of cluster "none"/);
  });
});
