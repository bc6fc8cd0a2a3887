import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import { assign, createMachine, sendTo } from 'xstate';
import { findFreePort } from '../support/free-port.ts';
import { eventually } from '../support/wait-until.ts';
import { readPage } from '../support/markdown.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { describeOnPostgres } from '../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../support/postgres/postgres-fixture.ts';
import { getProgram } from '../support/postgres/postgres-server.ts';
import { createCommandLine } from '../support/processes/command-line.ts';

const booking = createMachine({
  id: 'booking',
  entry: sendTo(actorRef('show', '1'), { type: 'take' }),
});
const show = createMachine({
  id: 'show',
  context: { sold: 0 },
  on: { take: { actions: assign({ sold: ({ context }) => context.sold + 1 }) } },
});

const cli = createCommandLine();
const createDirectory = () => mkdtempSync(join(cli.folder, 'host-'));
const common = { log: () => {}, totalTimeoutMs: 30_000 };
const running: Served[] = [];
const track = <S extends Served>(service: S) => (running.push(service), service);
const stopAll = () => Promise.all(running.splice(0).map((service) => service.close()));
afterEach(stopAll);

type Options = Omit<ServeOptions, 'restore'> & { restore?: string | Record<string, string> };
const start = (options: Options) => serve({ booking, show }, { ...common, ...options }).then(track);
type Shop = Awaited<ReturnType<typeof start>>;

const book = (shop: Shop) => shop.booking.start(crypto.randomUUID());
const createBookings = (shop: Shop) => Promise.all(Array.from({ length: 50 }, () => book(shop)));

/** Runs `work` while clients create bookings. */
async function underLoad(shop: Shop, work: () => Promise<unknown>): Promise<void> {
  await createBookings(shop);
  const done = new AbortController();
  const clients = Promise.all(
    Array.from({ length: 4 }, async () => {
      while (!done.signal.aborted) await book(shop);
    }),
  );
  await work().finally(() => done.abort());
  await clients;
}

/** Stops all services right after a burst of bookings, without waiting for their events. */
async function bookAndStop(shop: Shop): Promise<void> {
  await createBookings(shop);
  await stopAll();
}

/** Adds a booking to a restored group, and returns the number of bookings minus the sold seats. */
async function countMissingSeats(shop: Shop): Promise<number> {
  await shop.booking.start('new');
  await eventually(async () => expect(await shop.booking.undelivered()).toEqual([]));
  const ids: string[] = [];
  for await (const { id } of shop.booking.list()) ids.push(id);
  expect(ids.length).toBeGreaterThan(50);
  expect(ids).not.toContain('after-backup');
  return ids.length - (await shop.show.get('1')).context.sold;
}

/** Runs the shell block of a guide that contains `marker`. */
function runBlock(page: string, marker: string, cwd: string, env = process.env) {
  const blocks = readPage(`docs/how-to/operations/${page}`).match(/(?<=```sh\n).*?(?=```)/gs);
  const script = blocks?.find((block) => block.includes(marker)) ?? 'false';
  return promisify(execFile)('sh', ['-ec', script], { cwd, env });
}

async function backUp(location: string, file = 'saved'): Promise<string> {
  let warning = '';
  // A service that has just started may have no leader yet.
  await eventually(async () => {
    const { status, stdout, stderr } = await cli.run(`backup --out ${file} ${location}`);
    expect([status, stdout]).toEqual([0, expect.stringMatching(/^Saved a backup .*\n$/)]);
    warning = stderr;
  });
  return warning;
}
const at = (port: number, key = '') => `--address http://127.0.0.1:${port}/${key}`;

async function archiveAndRestore(nodes: Options[]): Promise<Shop> {
  const hosts = nodes.map((options) => ({ options, cwd: createDirectory() }));
  const startAll = async () => {
    const shops = hosts.map(({ options, cwd }) => start({ ...options, dataDir: `${cwd}/data` }));
    return (await Promise.all(shops))[0] as Shop;
  };
  await bookAndStop(await startAll());
  for (const { cwd } of hosts) await runBlock('backup.md', 'tar -c', cwd);
  await (await startAll()).booking.start('after-backup');
  await stopAll();
  for (const { cwd } of hosts) await runBlock('backup.md', 'tar -x', cwd);
  return startAll();
}

/** Returns the log files of a stopped group. */
async function createLogs() {
  const dataDir = createDirectory();
  await bookAndStop(await start({ dataDir }));
  return { booking: `${dataDir}/booking/n0/log`, show: `${dataDir}/show/n0/log` };
}

test('an archive of a stopped group is consistent', async () => {
  const restored = await archiveAndRestore([{}]);
  expect(await countMissingSeats(restored)).toBe(0);
});

test('a group restores one backup for each key, and ignores restore once it has data', async () => {
  const port = await findFreePort();
  const shop = await start({ port });
  await createBookings(shop);
  await eventually(async () => expect(await shop.booking.undelivered()).toEqual([]));
  const restore = { booking: join(cli.folder, 'booking'), show: join(cli.folder, 'show') };
  for (const [key, file] of Object.entries(restore)) await backUp(at(port, key), file);
  const dataDir = createDirectory();
  await stopAll();
  await start({ dataDir, restore });
  await stopAll();
  const restored = await start({ dataDir, restore: 'deleted.save' });
  expect(await countMissingSeats(restored)).toBe(0);
});

test('a mistake in restore is reported before any machine is restored', async () => {
  const files = await createLogs();
  const dataDir = join(createDirectory(), 'data');
  for (const [restore, message] of [
    [{ ...files, shows: files.show }, 'Unknown key "shows"'],
    [{ ...files, show: 'missing' }, /Cannot restore "show".*does not exist/],
    [files.booking, /Cannot restore "show".*for each key/],
    [Object.values(files) as never, 'for each key'],
  ] as const)
    await expect(start({ dataDir, restore })).rejects.toThrow(message);
  await expect(serve(show, { dataDir, restore: files as never })).rejects.toThrow('single service');
  expect(existsSync(dataDir)).toBe(false);
});

function testInconsistentRestores(getOptions: () => Options): void {
  test('a restore that would lose or repeat events is rejected', async () => {
    const [source, early] = [createDirectory(), createDirectory()];
    for (const isFirst of [true, false]) {
      const shop = await start({ dataDir: source });
      await book(shop);
      await eventually(async () => expect(await shop.booking.undelivered()).toEqual([]));
      await stopAll();
      if (isFirst) cpSync(source, early, { recursive: true });
    }
    const [old, latest] = [early, source].map((dataDir) => ({
      booking: `${dataDir}/booking/n0/log`,
      show: `${dataDir}/show/n0/log`,
    })) as [Record<'booking' | 'show', string>, Record<'booking' | 'show', string>];
    const options = getOptions();
    for (const [restore, outcome] of [
      [{ booking: latest.booking }, 'lost'],
      [{ show: latest.show }, 'repeated'],
      [{ ...latest, show: old.show }, 'lost'],
      [{ ...latest, booking: old.booking }, 'repeated'],
    ] as const)
      await expect(start({ ...options, restore })).rejects.toThrow(`"show" would be ${outcome}`);
    // A machine that has data ignores its file.
    const dataDir = options.dataDir && { dataDir: `${options.dataDir}/show` };
    await (await serve(show, { ...common, ...options, ...dataDir, restore: latest.show })).close();
    await expect(start({ ...options, restore: old })).rejects.toThrow('would be repeated');
    const shop = await start({ ...options, restore: { booking: latest.booking } });
    expect((await shop.show.get('1')).context.sold).toBe(2);
  }, 60_000);
}

testInconsistentRestores(() => ({ dataDir: createDirectory() }));

function testWarnings(getOptions: () => ServeOptions): void {
  test('backup warns about a group, remotes, and senders', async () => {
    const options = getOptions();
    const port = await findFreePort();
    await start({ ...options, port });
    expect(await backUp(at(port, 'booking'))).toContain(`doesn't include "show".`);
    await stopAll();

    const showPort = await findFreePort();
    const shows = track(await serve(show, { ...common, ...options, port: showPort }));
    expect(await backUp(at(showPort))).toBe('');
    const remotes = `show=http://127.0.0.1:${showPort}`;
    const bookings = track(await serve(booking, { ...common, ...options, port, remotes }));
    expect(await backUp(at(port))).toContain(`doesn't include "show".`);
    await bookings.start('1');
    await eventually(() => shows.get('1'));
    expect(await backUp(at(showPort))).toContain(`doesn't include "booking".`);
  });
}

testWarnings(() => ({}));

describeOnNats('a group in a cluster', () => {
  test('has consistent archives, and backup warns over NATS', async () => {
    const server = await NatsServer.start();
    try {
      const nats = server.url;
      await (await start({ nats, nodes: ['n0'], cluster: 'idle', inMemory: true })).show.start('1');
      expect(await backUp(`--nats ${nats} --cluster idle-show`)).toContain('"booking"');
      await stopAll();
      const nodes = ['n0', 'n1', 'n2'];
      const restored = await archiveAndRestore(
        nodes.map((id) => ({ id, nodes, nats, cluster: 'shop' })),
      );
      expect(await countMissingSeats(restored)).toBe(0);
    } finally {
      await stopAll();
      await server.stop();
    }
  }, 120_000);
});

describeOnPostgres('a group on PostgreSQL', () => {
  const fixture = usePostgres();
  const getOptions = () => ({ postgres: fixture.server.getUrl(), postgresSchema: fixture.schema });

  test.each([undefined, 2])('has a consistent pg_dump under load (shards: %p)', async (shards) => {
    await fixture.query('DROP SCHEMA IF EXISTS maelstate, maelstate_replaced CASCADE');
    const [postgres, cwd] = [fixture.server.getUrl(), createDirectory()];
    const PATH = [dirname(getProgram('pg_dump')), process.env['PATH']].join(delimiter);
    const env = { PATH, MAELSTATE_POSTGRES: postgres };
    const shop = await start({ postgres, shards });
    await underLoad(shop, () => runBlock('postgres.md', 'pg_dump', cwd, env));
    await shop.booking.start('after-backup');
    await stopAll();
    await runBlock('postgres.md', 'pg_restore', cwd, env);
    const restored = await start({ postgres, shards });
    expect(await countMissingSeats(restored)).toBe(0);
  });

  test('restores the logs of a data directory', async () => {
    const restored = await start({ ...getOptions(), restore: await createLogs() });
    expect(await countMissingSeats(restored)).toBe(0);
  });

  testInconsistentRestores(getOptions);
  testWarnings(() => ({ ...getOptions(), shards: 2 }));
});
