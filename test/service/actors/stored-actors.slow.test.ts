import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { eventually } from '../../support/wait-until.ts';
import { encodeBatch } from '../../../src/node/storage/format.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';
import { allowTestRequests } from '../../support/actors/allow-test-requests.ts';

allowTestRequests();

const machine = buildOnce(join(import.meta.dirname, '../../support/actors/stored-order.ts'));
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
} as const;

const directory = mkdtempSync(join(tmpdir(), 'stored-'));
const getLedgerPath = (name: string) => join(directory, `ledger-${name}`);
const nodes: ServiceProcess[] = [];
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.end()));
  rmSync(directory, { recursive: true });
});

/** Starts a node from a sample log, with `extraRecords` appended to it. */
function start(
  name: string,
  version: keyof typeof samples,
  ...extraRecords: object[]
): ServiceProcess {
  const log = join(directory, name, 'n0/log');
  mkdirSync(join(log, '..'), { recursive: true });
  copyFileSync(join(import.meta.dirname, samples[version]), log);
  for (const record of extraRecords) {
    writeFileSync(log, encodeBatch({ records: [JSON.stringify(record)] }), { flag: 'a' });
  }
  const args = ['--port', '0', '--data-dir', join(directory, name)];
  const node = new ServiceProcess(machine, args, { LEDGER: getLedgerPath(name) });
  nodes.push(node);
  return node;
}

test.each([1, 2, 3, 4, 6] as const)(
  'actors stored by store version %i load and resume',
  async (version) => {
    const node = start(`whole-${version}`, version);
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
    const notes = readFileSync(getLedgerPath(`whole-${version}`), 'utf8')
      .trim()
      .split('\n')
      .toSorted();
    const charge = version < 6 ? /^charge [-\da-f]{36}:1$/ : /^charge [-\da-f]{36}:1-edbce5e7$/;
    expect(notes).toEqual([expect.stringMatching(charge), 'thank ann']);

    // A reused idempotency key is deduplicated, and a new event reaches the child.
    const before = await request('boss');
    const { taken: _taken, ...view } = (await request('boss', 'count', 'two')) as Record<
      string,
      unknown
    >;
    expect(before).toMatchObject(view);
    // Since version 6, the snapshot has this key in a map of its own.
    const reused = version < 6 ? 'one' : 'maelstate.1';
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

test('a log from a later store version is rejected with an error that names the version', async () => {
  const futureEntry = { term: 1, versions: { engine: 2, service: 7 } };
  const node = start('later', 1, { after: 12, entries: [futureEntry] });
  expect(await node.waitForExit()).toBeGreaterThan(0);
  expect(node.stderr).toContain('The cluster uses version 7 of service "actors"');
}, 60_000);
