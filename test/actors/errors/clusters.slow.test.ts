import { copyFileSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { describeOnNats } from '../../support/nats/nats-server.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { listIdsOfShard } from '../../support/postgres/shards.ts';
import {
  CURRENT_RELEASE,
  installRelease,
  PREVIOUS_RELEASE,
  withReleases,
} from '../../support/releases.ts';
import { eventually, waitUntil } from '../../support/wait-until.ts';
import { LiveCluster } from '../../service/long/cluster.ts';

const TIMEOUT_MS = 300_000;
const MODULE = join(import.meta.dirname, 'subscription.ts');
const CORRECTED = { PRICE: '9' };

async function call(node: ServiceProcess, path: string, body?: object): Promise<any> {
  const init = body && { method: 'POST', body: JSON.stringify(body) };
  return (await fetch((await node.address()) + path, init)).json();
}

const send = (node: ServiceProcess, id: string, type: string, fields = {}) =>
  call(node, '/send', { id, event: { type }, ...fields });

/** Freezes actors, and checks that every node reports them. */
async function freeze(nodes: ServiceProcess[], ids: string[]): Promise<void> {
  for (const id of ids)
    await waitUntil(async () => (await send(nodes[0]!, id, 'subscribe', { key: 'k' })).taken);
  const actors = ids.toSorted().map((id) => ({ id, waits: expect.stringContaining('Decimal') }));
  await eventually(async () => {
    let metrics = '';
    for (const node of nodes) {
      expect(await call(node, '/subscription?status=waiting&with=context')).toMatchObject({
        actors,
      });
      metrics += await (await fetch(`${await node.address()}/metrics`)).text();
    }
    expect(metrics).toMatch(/^maelstate_actors\{.*status="waiting".*\} [1-9]/m);
  });
}

/** Returns the counts by state once no actor waits. Unlike a read, a count resumes no actor. */
const countAfterResumption = (node: ServiceProcess) =>
  waitUntil(async () => {
    const { statuses, states } = await call(node, '/subscription?count=state');
    return statuses?.waiting === 0 && states;
  });

/** Sends two attempts of many events, until a pair has shared a turn. Each event must apply once. */
async function expectJoinedRetry(node: ServiceProcess, id: string): Promise<void> {
  const sendTwice = (type: string, isAnswered: (response: any) => boolean) => {
    const fields = { key: crypto.randomUUID(), repeated_after_ms: 1 };
    const attempt = async () => {
      const response = await send(node, id, type, fields);
      return isAnswered(response) && response;
    };
    return Promise.all([waitUntil(attempt), waitUntil(attempt)]);
  };
  let units = 0;
  await waitUntil(async () => {
    const uses = Array.from({ length: 20 }, () => sendTwice('use', ({ taken }) => taken));
    const [first, second] = await sendTwice('refuse', ({ text }) => /Refusal/.test(text));
    units += (await Promise.all(uses)).length;
    return first.text === second.text;
  }, 'two attempts share a turn');
  await eventually(async () =>
    expect(await call(node, `/subscription/${id}`)).toMatchObject({ context: { units } }),
  );
}

describeOnPostgres('with two shards in two processes', () => {
  const postgres = usePostgres();

  function start(env = {}): ServiceProcess {
    const args = ['--postgres', postgres.server.getUrl(), '--postgres-schema', postgres.schema];
    const node = new ServiceProcess(MODULE, [...args, '--shards', '2', '--port', '0'], env);
    postgres.onCleanup(() => node.end());
    return node;
  }

  test(
    'retries join, and frozen actors wait until a corrected process takes over',
    async () => {
      const [first, second] = [start(), start()];
      await waitUntil(
        async () =>
          new Set((await call(first, '/status')).service?.shards?.filter(Boolean)).size === 2,
      );
      const shards = [0, 1].map((index) => listIdsOfShard(index, 2));
      await freeze(
        [first, second],
        shards.map(([id]) => id),
      );
      for (const [, id] of shards) await expectJoinedRetry(first, id);
      const corrected = start(CORRECTED);
      for (const node of [first, second]) await node.end('SIGTERM');
      expect(await countAfterResumption(corrected)).toMatchObject({ billing: 2 });
    },
    TIMEOUT_MS,
  );
});

withReleases(describeOnNats)('in a Raft cluster with one node of the previous release', () => {
  const IDS = ['new1', 'new2', 'old']; // The first node wins the first election.
  let cluster: LiveCluster;
  beforeEach(async () => void (cluster = await LiveCluster.begin('subscription')));
  afterEach(() => cluster.end());

  /** Restarts all nodes. The leader is the only node whose election timeout expires. */
  async function deploy(leader: string, env = {}): Promise<ServiceProcess[]> {
    await Promise.all([...cluster.nodes.values()].map((node) => node.end()));
    const nodes = IDS.map((id) => {
      const release = id === 'old' ? PREVIOUS_RELEASE : CURRENT_RELEASE;
      const project = mkdtempSync(join(cluster.folder, 'project-'));
      const file = join(project, 'subscription.ts');
      installRelease(project, release);
      copyFileSync(MODULE, file);
      Object.assign(cluster, { env, lab: join(release, 'bin/maelstate') });
      const timeout = id === leader ? '1000' : '10000';
      return cluster.start(file, id, IDS, '--port', '0', '--election-timeout', timeout);
    });
    await waitUntil(
      async () => (await call(cluster.nodes.get(leader)!, '/status')).service?.role === 'leader',
    );
    return nodes;
  }

  test(
    'retries through the old node join, and that node reports and resumes a frozen actor',
    async () => {
      const nodes = await deploy('new1');
      await freeze(nodes, ['frozen']);
      await expectJoinedRetry(cluster.nodes.get('old')!, 'busy');
      for (const node of await deploy('old', CORRECTED))
        expect(await countAfterResumption(node)).toMatchObject({ billing: 1 });
    },
    TIMEOUT_MS,
  );
});
