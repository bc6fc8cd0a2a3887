import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, jest, test } from '@jest/globals';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import { eventually } from '../../support/wait-until.ts';
import { downloadBackup } from '../../../src/cli/commands/service/backup.ts';
import { checkBackup, writePagedBackup } from '../../../src/actors/backup/paged-backup.ts';
import { decodePages } from '../../../src/actors/backup/backup-pages.ts';
import { type Backup, readBackup, writeBackup } from '../../../src/service/backup/backup.ts';
import { findFreePort } from '../../support/free-port.ts';
import { account } from '../../support/postgres/account.ts';
import { addOldKeys, copyActors } from '../../support/postgres/copy-actors.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { generateKey } from '../../../src/service/common/unique-id.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';

const deposit = { type: 'deposit' } as const;
const TIMEOUT_MS = 120_000;

const requestBackup = (service: Served) =>
  service.fetch(new Request('http://localhost/backup'), () => true);

/** Sends a deposit, as a retry if it has an age. */
function sendGenerated(service: Served, key: string, ageMs?: number) {
  const fields = { id: 'ann', event: deposit, key, repeated_after_ms: ageMs };
  const body = JSON.stringify(fields);
  return service.fetch(new Request('http://localhost/send', { method: 'POST', body }), () => true);
}

const getState = (text: string) => JSON.parse(text).snapshot.applied.state;

describeOnPostgres('a backup from PostgreSQL', () => {
  const directory = mkdtempSync(join(tmpdir(), 'backup-'));
  const running: Served[] = [];
  let server: PostgresServer;
  let count = 0;
  let schema: string;
  let file: string;
  beforeAll(async () => void (server = await PostgresServer.start()), TIMEOUT_MS);
  beforeEach(() => {
    schema = `s${++count}`;
    file = join(directory, `${schema}.backup`);
  });
  afterEach(async () => {
    for (const service of running.splice(0)) await service.close();
  });
  afterAll(async () => {
    await server.stop();
    rmSync(directory, { recursive: true });
  });

  async function open(options: ServeOptions) {
    const service = await serve(account, { totalTimeoutMs: 30_000, log: () => {}, ...options });
    running.push(service);
    return service;
  }
  const start = (options?: ServeOptions) =>
    open({ postgres: server.getUrl(), postgresSchema: schema, ...options });

  /** Starts a service whose backup has many pages. */
  async function startLarge(options?: ServeOptions) {
    const service = await start(options);
    await service.send('template', { type: 'annotate', note: 'x'.repeat(100_000) });
    await copyActors(server, schema, 200);
    return service;
  }

  async function save(text: string) {
    const { json, pages } = await decodePages([Buffer.from(text)]);
    await writePagedBackup(file, JSON.parse(json), pages!);
  }

  const listTransactions = () =>
    server.query(`SELECT pid FROM pg_stat_activity WHERE query LIKE '%AS measured WHERE start < 500000%'
      AND xact_start IS NOT NULL AND pid <> pg_backend_pid()`);
  const untilReleased = () => eventually(async () => expect(await listTransactions()).toEqual([]));

  async function saveAccount(): Promise<void> {
    const source = await start({ postgresSchema: `${schema}_source` });
    await source.send('ann', deposit);
    await save(await (await requestBackup(source)).text());
  }

  test.each([
    [4, 4],
    [4, 2],
    [4, undefined],
    [undefined, 4],
  ])(
    'is restored into a schema without actors that had %s shards, with %s',
    async (before, shards) => {
      await saveAccount();
      await (await start({ shards: before })).close();
      for (const balance of [2, 3]) {
        const restored = await start({ shards, restore: file });
        expect(await restored.send('ann', deposit)).toMatchObject({ context: { balance } });
        await restored.close();
      }
    },
  );

  test('is restored under a running process only with the same number of shards', async () => {
    await saveAccount();
    const other = await start({ shards: 4 });
    await expect(start({ shards: 2, restore: file })).rejects.toThrow('has 4 shards');
    await start({ shards: 4, restore: file });
    await eventually(async () => expect((await other.get('ann')).context.balance).toBe(1));
  });

  test(
    'leaves the outcome of a retry unknown if its key may have expired',
    async () => {
      const service = await start({ keyRetention: 1 });
      await service.send('ann', deposit);
      const key = generateKey(Date.now() - 2 * 3_600_000);
      expect(await (await sendGenerated(service, key, 700)).json()).toMatchObject({ code: 0 });
      expect((await service.get('ann')).context.balance).toBe(1);
      // An older key shows that no later one has expired.
      await server.query(`UPDATE ${schema}.idempotency_keys SET created_at = 0`);
      await sendGenerated(service, key, 700);
      expect((await service.get('ann')).context.balance).toBe(2);
    },
    TIMEOUT_MS,
  );

  test('accepts a request from a client whose clock is a day behind, with the event at the time of the call', async () => {
    const service = await start({ keyRetention: 1 });
    await service.send('ann', deposit);
    const event: { type: 'deposit' } = { ...deposit };
    const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() - 24 * 3_600_000);
    const sent = service.send('ann', event);
    clock.mockRestore();
    Object.assign(event, { type: 'changed' });
    expect(await sent).toMatchObject({ context: { balance: 2 } });
  });

  test('is not restored into shards whose actors have all been deleted', async () => {
    await saveAccount();
    const used = await start({ shards: 4 });
    await used.start('bob');
    await used.end('bob');
    await used.end('bob');
    await used.close();
    const restarted = await start({ shards: 4, restore: file });
    await expect(restarted.get('ann')).rejects.toMatchObject({ reason: 'key-does-not-exist' });
  });

  test(
    'restores unusual IDs and keys to PostgreSQL and to a data directory',
    async () => {
      const ids = [
        '__proto__',
        '7',
        'a",\\',
        'line\n\u2028break',
        '$1',
        'é'.repeat(450),
        '},"keys":{',
      ];
      const source = await start();
      for (const id of ids) await source.send(id, deposit, { key: 'k' });
      const text = await (await requestBackup(source)).text();
      await save(text);
      expect(readBackup(file)).toMatchObject({
        format: 2,
        kept: { snapshot: JSON.parse(text).snapshot },
      });
      for (const target of [
        await start({ postgresSchema: `${schema}_copy`, restore: file }),
        await open({ dataDir: join(directory, schema), restore: file }),
      ]) {
        for (const id of ids) {
          await target.send(id, deposit, { key: 'k' });
          expect([id, (await target.get(id)).context.balance]).toEqual([id, 1]);
        }
      }
    },
    TIMEOUT_MS,
  );

  test(
    'has all idempotency keys, including those in entries, and a restore stores each one once',
    async () => {
      const source = await start();
      await source.send('template', deposit, { key: 'new' });
      await addOldKeys(server, schema, 50_010);
      for (const key of ['["template","legacy"]', '["template","new"]']) {
        await server.query(`INSERT INTO ${schema}.entries VALUES ('account', $1, $2)`, [
          `earlierKeys ${key}`,
          JSON.stringify(['earlierKeys', key, true]),
        ]);
      }
      const text = await (await requestBackup(source)).text();
      const { keys, earlierKeys } = getState(text);
      const all = { ...earlierKeys, ...keys };
      expect(all['["template","legacy"]']).toBe(true);
      expect(all['["template","new"]']).toEqual(expect.any(String));
      expect(Object.keys(all)).toHaveLength(50_012);
      await save(text);
      const target = await start({ postgresSchema: `${schema}_copy`, restore: file });
      const counts = await server.query(
        `SELECT (SELECT count(*)::int FROM ${schema}_copy.idempotency_keys) AS keys,
         (SELECT count(*)::int FROM ${schema}_copy.entries) AS entries`,
      );
      expect(counts).toEqual([{ keys: 50_012, entries: 0 }]);
      for (const key of ['new', 'legacy', 'old9999'])
        await target.send('template', deposit, { key });
      expect((await target.get('template')).context.balance).toBe(1);
    },
    TIMEOUT_MS,
  );

  test(
    'keeps its oldest keys on a disk, whose generated keys survive a restore to either back end',
    async () => {
      const source = await start({ shards: 2 });
      await source.send('template', deposit, { key: 'first' });
      await addOldKeys(server, schema, 50_010);
      await server.query(
        `UPDATE ${schema}.idempotency_keys SET created_at = created_at - 60000 WHERE key LIKE '%first%'`,
      );
      await save(await (await requestBackup(source)).text());
      const disk = await open({ dataDir: join(directory, schema), restore: file });
      const [sent, retried, unused] = [generateKey(), generateKey(), generateKey()];
      await sendGenerated(disk, sent);
      await sendGenerated(disk, retried, 1);
      writeBackup(file, (await (await requestBackup(disk)).json()) as Backup);
      const copies = [
        await start({ postgresSchema: `${schema}_copy`, restore: file }),
        await open({ dataDir: join(directory, `${schema}_copy`), restore: file }),
      ];
      for (const service of [disk, ...copies]) {
        for (const key of [sent, retried, unused]) await sendGenerated(service, key, 1);
        expect((await service.get('ann')).context.balance).toBe(3);
        expect((await service.send('template', deposit, { key: 'first' })).context.balance).toBe(1);
      }
    },
    TIMEOUT_MS,
  );

  test(
    'of a machine with shards has the newest idempotency keys in keys',
    async () => {
      const source = await start({ shards: 2 });
      await source.send('template', deposit, { key: 'first' });
      await addOldKeys(server, schema, 49_999);
      await server.query(
        `UPDATE ${schema}.idempotency_keys SET created_at = created_at - 60000 WHERE key LIKE '%first%'`,
      );
      await source.send('template', deposit, { key: 'last' });
      const { keys, earlierKeys } = getState(await (await requestBackup(source)).text());
      expect(Object.keys(keys).length).toBe(50_000);
      expect(Object.keys(earlierKeys).slice(0, 2)).toEqual(['["template","first"]']);
    },
    TIMEOUT_MS,
  );

  test(
    'is one snapshot, and events commit while its client waits',
    async () => {
      const service = await startLarge();
      const response = await requestBackup(service);
      await service.send('zebra', deposit, { key: 'later' });
      const second = await requestBackup(service);
      expect([second.status, await second.text()]).toEqual([
        503,
        expect.stringContaining('in progress'),
      ]);
      const text = await response.text();
      expect(Object.keys(getState(text).actors)).toHaveLength(201);
      expect(text.includes('zebra')).toBe(false);
    },
    TIMEOUT_MS,
  );

  test(
    'releases its connection when the client goes away or the service stops',
    async () => {
      const port = await findFreePort();
      const service = await startLarge({ port });
      await (await requestBackup(service)).body?.cancel();
      const { pages } = await downloadBackup({ cluster: '', address: `http://127.0.0.1:${port}` });
      await pages?.next();
      await pages?.return();
      const last = await requestBackup(service);
      expect(last.status).toBe(200);
      await running.pop()?.close();
      await expect(last.text()).rejects.toThrow('stopping');
      await untilReleased();
    },
    TIMEOUT_MS,
  );

  test(
    'leaves the previous file intact if the database fails midway',
    async () => {
      const service = await startLarge();
      writeFileSync(file, 'previous');
      const { json, pages } = await decodePages((await requestBackup(service)).body as never);
      await eventually(async () => expect(await listTransactions()).toHaveLength(1));
      const [{ pid } = {}] = await listTransactions();
      await server.query('SELECT pg_terminate_backend($1)', [pid]);
      await expect(writePagedBackup(file, JSON.parse(json), pages!)).rejects.toThrow('interrupted');
      expect(readFileSync(file, 'utf8')).toBe('previous');
      expect(readdirSync(directory)).not.toContain(`${schema}.backup.new`);
    },
    TIMEOUT_MS,
  );

  test(
    'is rejected if its response or its file is cut short or damaged',
    async () => {
      const source = await start();
      await source.send('a', deposit, { key: 'k' });
      const text = await (await requestBackup(source)).text();
      for (let end = text.indexOf('\n'); end < text.length - 1; end++)
        await expect(save(text.slice(0, end))).rejects.toThrow('incomplete');
      expect(existsSync(file)).toBe(false);
      await save(text);
      const bytes = readFileSync(file);
      expect(checkBackup(file)).toMatchObject({ kind: 'account-actors', end: bytes.length });
      for (const damaged of [
        bytes.subarray(0, -1),
        Buffer.from(bytes).fill('x', bytes.length - 50, bytes.length - 49),
      ]) {
        writeFileSync(file, damaged);
        expect(() => checkBackup(file)).toThrow('incomplete');
        await expect(start({ postgresSchema: `${schema}_copy`, restore: file })).rejects.toThrow(
          'incomplete',
        );
      }
    },
    TIMEOUT_MS,
  );
});
