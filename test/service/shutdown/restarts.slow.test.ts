import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { serve, type ServeOptions } from 'maelstate/service';
import { createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { createProcessId, thisProcess } from '../../../src/actors/host/crash-loops/this-process.ts';
import { notes, sender } from '../../support/actors/note-machines.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';

const root = mkdtempSync(join(tmpdir(), 'restarts-'));
const running: { close(): Promise<void> }[] = [];
const closeAll = () => Promise.all(running.splice(0).map((service) => service.close()));
afterEach(async () => {
  jest.restoreAllMocks();
  await closeAll();
});
afterAll(() => rmSync(root, { recursive: true }));

async function open(source: object, options: ServeOptions): Promise<any> {
  const service = await serve(source as never, { totalTimeoutMs: 60_000, log() {}, ...options });
  running.push(service);
  return service;
}

const BACKLOG = 1500;

/** Sends a backlog, and resolves when the receiver has accepted a part of the first batch. */
async function sendBacklog(services: any): Promise<() => Promise<number>> {
  const countApplied = async () => (await services.notes.get('n')).context.count;
  await services.notes.start('n');
  await services.sender.send('s', {
    type: 'tell',
    to: { machine: 'notes', id: 'n' },
    count: BACKLOG,
  });
  await eventually(async () => expect(await countApplied()).toBeGreaterThan(20));
  return countApplied;
}

/** Checks the lists and the count of a service that may or may not be the owner. */
async function expectExactCounts(services: any): Promise<void> {
  const countApplied = await sendBacklog(services);
  const [first] = await services.sender.undelivered();
  const { entries } = await services.notes.history('n');
  const delivered = entries.slice(0, 20).map(({ from }: any) => from?.delivery);
  expect(delivered).not.toContain(first.delivery);
  const dropped = await services.sender.drop({ id: 's' });
  await delay(500);
  // One event can be in flight.
  expect([0, 1]).toContain(dropped + (await countApplied()) - BACKLOG);
  expect(dropped).toBeGreaterThan(0);
}

/** @param createOptions returns the options for a new, empty storage */
function testRestarts(createOptions: () => ServeOptions): void {
  test('graceful restarts never count as crashes', async () => {
    const logs: string[] = [];
    const options = { ...createOptions(), log: (text: string) => void logs.push(text) };
    let startCount = 0;
    const src = fromPromise(() => new Promise(() => startCount++));
    const job = createMachine({ id: 'job', invoke: { src } });
    const jobs = await open(job, options);
    await Promise.all(Array.from({ length: 300 }, (_, id) => jobs.start(`${id}`)));
    for (let round = 2; round <= 5; round++) {
      await closeAll();
      thisProcess.id = createProcessId();
      await open(job, options);
      await eventually(async () => expect(startCount).toBe(300 * round));
    }
    expect(logs.join('\n')).not.toContain('Restart delayed');
  });

  test('undelivered and drop omit the events that the receiver has accepted', async () => {
    expect.hasAssertions();
    await expectExactCounts(await open({ sender, notes }, createOptions()));
  });

  test('a graceful stop leaves no accepted event in the outbox', async () => {
    const options = createOptions();
    await sendBacklog(await open({ sender, notes }, options));
    await closeAll();
    const pending = await (await open({ sender }, options)).sender.drop({ id: 's' });
    await closeAll();
    const { context } = await (await open({ notes }, options)).notes.get('n');
    // On a busy host, the response to one event can miss the stop.
    expect([0, 1]).toContain(pending + context.count - BACKLOG);
    expect(pending).toBeGreaterThan(0);
  });
}

describe('with a data directory', () => {
  testRestarts(() => ({ dataDir: mkdtempSync(join(root, 'data-')) }));

  test('an overdue timer fires without a request after the host was suspended', async () => {
    let hasExpired = false;
    const actions = () => (hasExpired = true);
    const offer = createMachine({ id: 'offer', after: { 3_600_000: { actions } } });
    await (await open(offer, {})).start('a');
    const { now } = Date;
    jest.spyOn(Date, 'now').mockImplementation(() => now() + 7_200_000);
    await eventually(async () => expect(hasExpired).toBe(true));
  });
});

describeOnPostgres('with PostgreSQL', () => {
  const postgres = usePostgres();
  afterEach(closeAll);

  test("a correction of the host's clock doesn't delay a timer", async () => {
    const offer = createMachine({
      id: 'offer',
      initial: 'open',
      states: { open: { after: { 50: 'over' } }, over: {} },
    });
    const offers = await postgres.start(offer);
    const { now } = Date;
    jest.spyOn(Date, 'now').mockImplementation(() => now() + 3_600_000);
    await offers.start('a');
    await eventually(async () => expect(await offers.get('a')).toMatchObject({ value: 'over' }));
  });

  describe.each([undefined, 2])('and %s shards', (shards) => {
    testRestarts(() => ({
      postgres: postgres.server.getUrl(),
      postgresSchema: postgres.schema,
      ...(shards && { shards }),
    }));
  });
});

describeOnNats('in a Raft cluster', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  test('a leader hands over its actors before it waits for its clients', async () => {
    const nodes = ['n0', 'n1', 'n2'];
    const options = {
      nats: server.url,
      cluster: 'handover',
      nodes,
      inMemory: true,
      electionTimeout: 1000,
    };
    const startedOn: string[] = [];
    const services = await Promise.all(
      nodes.map((id) => {
        const src = fromPromise(() => new Promise(() => startedOn.push(id)));
        return open(createMachine({ id: 'job', invoke: { src } }), { ...options, id });
      }),
    );
    await services[0].start('a');
    await eventually(async () => expect(startedOn).toHaveLength(1));
    const leader = services[nodes.indexOf(startedOn[0]!)];
    // This request stays pending until another node has restarted the promise.
    const authorize = async () => {
      await eventually(async () => expect(startedOn).toHaveLength(2));
      return true;
    };
    const response = leader.fetch(new Request('http://localhost/job/a'), authorize);
    await leader.close();
    expect((await response).status).toBe(200);
  });

  test('a follower omits the accepted events from undelivered and drop', async () => {
    const nodes = ['n0', 'n1', 'n2'];
    const options = {
      nats: server.url,
      cluster: 'omits',
      nodes,
      inMemory: true,
      electionTimeout: 1000,
    };
    const groups = await Promise.all(
      nodes.map((id) => open({ sender, notes }, { ...options, id })),
    );
    await groups[0].sender.start('s');
    const status = await groups[0].sender.fetch(
      new Request('http://localhost/sender/status'),
      () => true,
    );
    const { leader } = ((await status.json()) as any).service;
    expect(nodes).toContain(leader);
    await expectExactCounts(groups[nodes.findIndex((id) => id !== leader)]);
  });
});
