// c53800a4 let a timer continue with a new delay and its first target, which now makes an actor wait.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { serve, type ServeOptions } from 'maelstate/service';
import { setup } from 'xstate';
import { describeOnPostgres } from '../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../support/postgres/postgres-server.ts';
import { waitUntil } from '../support/wait-until.ts';

const trial = setup({ actions: { email() {} } }).createMachine({
  id: 'trial',
  initial: 'active',
  states: {
    active: { after: { 6e12: { target: 'expired', actions: 'email' } }, on: { pay: 'paid' } },
    paid: {},
    expired: {},
  },
});

const readFixture = (name: string) =>
  gunzipSync(readFileSync(join(import.meta.dirname, `fixtures/c53800a4/${name}.gz`)));

async function withService(options: ServeOptions, check: (trials: any) => Promise<void>) {
  const trials = await serve(trial, { ...options, totalTimeoutMs: 30_000, log() {} });
  await check(trials).finally(() => trials.close());
}

function testEdits(load: (fixture: string) => Promise<ServeOptions>): void {
  test('an idle actor accepts events if c53800a4 deployed the edit', async () => {
    await withService(await load('expiry'), async (trials) => {
      expect(await trials.send('a', { type: 'pay' })).toMatchObject({ value: 'paid' });
    });
  });

  test('the actor waits if this release deploys the edit', async () => {
    const options = await load('reminder');
    for (const _ of ['deployment', 'restart']) {
      await withService(options, async (trials) => {
        await expect(trials.send('a', { type: 'pay' })).rejects.toMatchObject({ code: 14 });
        // On PostgreSQL, a background scan stores the status.
        const isWaiting = async () => (await trials.get('a')).status === 'waiting';
        await waitUntil(isWaiting, 'the actor waits');
      });
    }
  });
}

describe('an expiry that replaces a reminder in a data directory', () => {
  const root = mkdtempSync(join(tmpdir(), 'timer-edit-'));
  afterAll(() => rmSync(root, { recursive: true }));

  testEdits(async (fixture) => {
    const dataDir = join(root, fixture);
    mkdirSync(join(dataDir, 'n0'), { recursive: true });
    writeFileSync(join(dataDir, 'n0/log'), readFixture(`${fixture}.log`));
    return { dataDir };
  });
});

describeOnPostgres('an expiry that replaces a reminder on PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()));
  afterEach(() => server.query('DROP SCHEMA maelstate CASCADE'));
  afterAll(() => server.stop());

  testEdits(async (fixture) => {
    await server.query(`SET ROLE app; ${readFixture(`${fixture}.sql`)}`);
    return { postgres: server.getUrl() };
  });
});
