import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { eventually } from '../support/wait-until.ts';
import { encodeBatch } from '../../src/node/storage/format.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { describeOnPostgres } from '../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../support/postgres/postgres-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { buildOnce } from '../support/nodes/build-once.ts';
import { allowTestRequests } from '../support/actors/allow-test-requests.ts';

allowTestRequests();

const machine = buildOnce(join(import.meta.dirname, '../support/actors/stored-order.ts'));
/**
 * A log file for each store version, captured when an action killed the process. Version 1 is from
 * commit `f610a69`.
 */
const samples = {
  1: 'stored/1.log',
  2: 'stored/2.log',
  3: 'stored/3.log',
  4: 'stored/4.log',
  6: 'stored/6.log',
  7: 'stored/7.log',
} as const;

const directory = mkdtempSync(join(tmpdir(), 'stored-'));
const getLedgerPath = (name: string) => join(directory, `ledger-${name}`);
const nodes: ServiceProcess[] = [];
afterEach(() => Promise.all(nodes.splice(0).map((node) => node.end())));
afterAll(() => rmSync(directory, { recursive: true }));

type Version = keyof typeof samples;

const getSamplePath = (version: Version) => join(import.meta.dirname, samples[version]);

function run(name: string, args: string[]): ServiceProcess {
  const node = new ServiceProcess(machine, ['--port', '0', ...args], {
    LEDGER: getLedgerPath(name),
  });
  nodes.push(node);
  return node;
}

/** Starts a node from a sample log, with `extraRecords` appended to it. */
function start(name: string, version: Version, ...extraRecords: object[]): ServiceProcess {
  const log = join(directory, name, 'n0/log');
  mkdirSync(join(log, '..'), { recursive: true });
  copyFileSync(getSamplePath(version), log);
  for (const record of extraRecords) {
    writeFileSync(log, encodeBatch({ records: [JSON.stringify(record)] }), { flag: 'a' });
  }
  return run(name, ['--data-dir', join(directory, name)]);
}

/** @param open starts a service from a sample, and returns the process that gets the requests */
function testSamples(prefix: string, open: (name: string, version: Version) => ServiceProcess) {
  test.each([1, 2, 3, 4, 6, 7] as const)(
    'actors stored by store version %i load and resume',
    async (version) => {
      const name = `${prefix}_${version}`;
      const node = open(name, version);
      const address = await node.address();
      const request = async (path: string, type?: string, key = '') => {
        const headers = { ...(key !== '' && { 'idempotency-key': key }) };
        const event = type !== undefined && {
          method: 'POST',
          headers,
          body: JSON.stringify({ type }),
        };
        return (await fetch(`${address}/order/${path}`, event || {})).json() as Promise<object>;
      };
      const waitForState = (path: string, value: string) =>
        eventually(async () => expect(await request(path)).toMatchObject({ value }));

      const things = {
        date: '1970-01-01T00:00:00.000Z',
        map: [['tea', [1]]],
        error: 'too dear',
        numbers: ['12', 0, null, null],
        '@': 'home',
      };
      expect(await request('data')).toMatchObject({
        value: 'away',
        context: { things },
        status: 'active',
      });
      expect(await request('data', 'back')).toMatchObject({
        value: { cart: 'full' },
        tags: ['heavy'],
      });
      await waitForState('late', 'abandoned');
      await waitForState('paying', 'paid');
      const notes = readFileSync(getLedgerPath(name), 'utf8').trim().split('\n').toSorted();
      const charge = version < 6 ? /^charge [-\da-f]{36}:1$/ : /^charge [-\da-f]{36}:1-[\da-f]{8}$/;
      expect(notes).toEqual([expect.stringMatching(charge), 'thank ann']);

      // A reused idempotency key is deduplicated, and a new event reaches the child.
      const before = await request('boss');
      const { taken: _taken, ...view } = (await request('boss', 'count', 'two')) as Record<
        string,
        unknown
      >;
      expect(before).toMatchObject(view);
      // The snapshot of version 6 has this key in a map of its own.
      const reused = version === 6 ? 'maelstate.1' : 'one';
      await request('boss', 'fill', reused);
      expect(await request('boss')).toMatchObject(view);
      expect(await request('boss', 'count', 'three')).toMatchObject({
        context: { clerk: { id: 'x:1' } },
      });
      const audited = await fetch(`${address}/audit`, { method: 'POST', body: '{"id":"noted"}' });
      expect(await audited.json()).toMatchObject({
        journal: [{}, { event: { type: 'fill' }, key: 'fill' }],
        view: { value: { cart: 'full' } },
        replayed: { value: { cart: 'full' } },
      });
    },
    60_000,
  );
}

describe('in a data directory', () => {
  testSamples('disk', start);

  test('the digest of an erased key from store version 7 rejects a retry', async () => {
    const address = await start('erased', 7).address();
    const retry = { method: 'POST', headers: { 'idempotency-key': 'k1' }, body: '{"type":"fill"}' };
    const response = await fetch(`${address}/order/gone`, retry);
    expect(await response.text()).toContain('already processed');
  }, 60_000);
});

describeOnNats('restored to a cluster of three nodes', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  testSamples('raft', (name, version) => {
    const cluster = ['--nats', server.url, '--cluster', name, '--nodes', 'n0,n1,n2'];
    const [first] = ['n0', 'n1', 'n2'].map((id) => {
      const storage = ['--data-dir', join(directory, name), '--restore', getSamplePath(version)];
      return run(name, [...cluster, '--id', id, '--election-timeout', '2000', ...storage]);
    });
    return first as ServiceProcess;
  });
});

describeOnPostgres('restored to PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()), 120_000);
  afterAll(() => server.stop());

  testSamples('postgres', (name, version) =>
    run(name, [
      '--postgres',
      server.getUrl(),
      '--postgres-schema',
      name,
      '--restore',
      getSamplePath(version),
    ]),
  );
});

test('a log from a later store version is rejected with an error that names the version', async () => {
  const futureEntry = { term: 1, versions: { engine: 2, service: 8 } };
  const node = start('later', 1, { after: 12, entries: [futureEntry] });
  expect(await node.waitForExit()).toBeGreaterThan(0);
  expect(node.stderr).toContain('The cluster uses version 8 of service "actors"');
}, 60_000);
