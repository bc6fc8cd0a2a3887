// 27832e39 converted these accounts with a `migrate` function, which must now be a step.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { serve, type ServeOptions } from 'maelstate/service';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { describeOnPostgres } from '../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../support/postgres/postgres-server.ts';
import { waitUntil } from '../support/wait-until.ts';
import { createAccount, toCents } from './account-scenario.ts';

const TIMEOUT_MS = 120_000;
const ACTIVE = ['converted', 'empty', 'new'];

const root = mkdtempSync(join(tmpdir(), 'migrate-function-'));
afterAll(() => rmSync(root, { recursive: true }));

const readFixture = (name: string) =>
  gunzipSync(readFileSync(join(import.meta.dirname, `fixtures/27832e39/${name}.gz`)));

function extractLog(fixture: string, id: string): string {
  const dataDir = mkdtempSync(join(root, basename(fixture)));
  mkdirSync(join(dataDir, id));
  writeFileSync(join(dataDir, id, 'log'), readFixture(fixture));
  return dataDir;
}

/** @param load stores the fixture, and returns the options of each process */
function testUpgrade(load: () => Promise<ServeOptions[]>): void {
  test(
    'a rollback waits, and the upgrade step converts each account exactly once',
    async () => {
      const processes = await load();
      async function deploy(module: object, check: (accounts: any) => Promise<void>) {
        const services = await Promise.all(
          processes.map((options) =>
            serve(module as never, { ...options, totalTimeoutMs: 60_000, log() {} }),
          ),
        );
        const close = () => Promise.all(services.map((service: any) => service.close()));
        await check(services[0]).finally(close);
      }
      const deposit = { type: 'deposit', euros: 1 };
      const statements: number[] = [];
      const create = (version: '1' | '2') =>
        createAccount(version, (balance) => statements.push(balance));

      await deploy({ default: create('1') }, async (accounts) => {
        for (const id of ACTIVE)
          await expect(accounts.send(id, deposit)).rejects.toThrow("'2': { down");
      });
      await deploy({ default: create('2'), migrate: { 2: toCents } }, async (accounts) => {
        await accounts.retry('failed');
        const balances = [];
        for (const id of [...ACTIVE, 'failed'])
          balances.push((await accounts.send(id, deposit)).context.balance);
        expect(balances).toEqual([600, 100, 800, 600]);
        await waitUntil(() => statements.length > 0, 'the interrupted action restarts');
      });
      expect(new Set(statements)).toEqual(new Set([700]));
    },
    TIMEOUT_MS,
  );
}

describe('a data directory', () => {
  testUpgrade(async () => [{ dataDir: extractLog('single.log', 'n0') }]);
});

describeOnNats('a Raft cluster', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.stop());

  const nodes = ['n0', 'n1', 'n2'];
  testUpgrade(async () =>
    nodes.map((id) => ({ nats: server.url, nodes, id, dataDir: extractLog(`${id}.log`, id) })),
  );
});

describeOnPostgres('PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()), TIMEOUT_MS);
  afterEach(() => server.query('DROP SCHEMA maelstate CASCADE'));
  afterAll(() => server.stop());

  testUpgrade(async () => {
    await server.query(`SET ROLE app; ${readFixture('account.sql')}`);
    return [{ postgres: server.getUrl() }];
  });
});
