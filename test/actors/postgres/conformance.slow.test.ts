import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { serve, type Served, type ServeOptions } from 'maelstate/service';
import { createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { type Backup, writeBackup } from '../../../src/service/backup/backup.ts';
import { generateKey } from '../../../src/service/common/unique-id.ts';
import { account } from '../../support/postgres/account.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../../support/postgres/postgres-server.ts';
import { expectShares } from '../../support/postgres/shards.ts';

const directory = mkdtempSync(join(tmpdir(), 'conformance-'));
const running: Served[] = [];
let storeCount = 0;

const closeAll = async () => {
  for (const service of running.splice(0).toReversed()) await service.close();
};
afterEach(closeAll);
afterAll(() => rmSync(directory, { recursive: true }));

const accountModule = { default: account, redact: ['pin'] };

async function start(options: ServeOptions, module = accountModule) {
  const service = await serve(module, { log: () => {}, totalTimeoutMs: 30_000, ...options });
  running.push(service);
  return service;
}

const createDiskStore = (): ServeOptions => ({ dataDir: join(directory, `data-${++storeCount}`) });

const request = (service: Served, path: string, method = 'GET') =>
  service.fetch(new Request(`http://localhost${path}`, { method }), () => true);

const readJson = async (service: Served, path: string): Promise<any> => {
  const response = await request(service, path);
  expect(response.status).toBe(200);
  return response.json();
};

async function saveBackup(service: Served): Promise<string> {
  const file = join(directory, `backup-${++storeCount}`);
  writeBackup(file, (await readJson(service, '/backup')) as Backup);
  return file;
}

/**
 * The behavior that every back end provides.
 *
 * @param processCount the tests send their requests to the process that starts last
 */
function defineConformanceTests(createStore: () => ServeOptions, processCount = 1): void {
  let store: ServeOptions;
  beforeEach(() => void (store = createStore()));
  const open = async (options?: ServeOptions, module = accountModule) => {
    await closeAll();
    for (let count = 1; count < processCount; count++)
      await start({ ...store, ...options }, module);
    return start({ ...store, ...options }, module);
  };
  const openModule = (module: object): Promise<any> => open({}, module as never);

  test('applies an idempotency key once, also after a restart', async () => {
    const first = await open();
    await first.send('a', { type: 'deposit' }, { key: 'k' });
    await first.send('a', { type: 'deposit' }, { key: 'k' });
    const second = await open();
    await second.send('a', { type: 'deposit' }, { key: 'k' });
    expect((await second.get('a')).context.balance).toBe(1);
  });

  test('counts concurrent events and their sendTo deliveries once', async () => {
    const service = await open();
    await Promise.all(
      Array.from({ length: 40 }, (_, index) =>
        service.send(`sender-${index % 8}`, { type: 'transfer', to: 'receiver' }),
      ),
    );
    await eventually(async () => expect(await service.undelivered()).toEqual([]));
    expect((await (await open()).get('receiver')).context.balance).toBe(40);
  });

  test('resumes promises and timers after a restart', async () => {
    await (await open()).send('a', { type: 'charge' });
    const service = await open();
    expect(await service.waitFor('a', 'settled')).toMatchObject({ value: 'settled' });
  });

  test('migrates actors to a machine version with a renamed state', async () => {
    const createVersion = (state: string) =>
      createMachine({
        id: 'job',
        initial: 'new',
        states: { new: { on: { go: state } }, [state]: {} },
      });
    await (await openModule({ default: createVersion('packing') })).send('a', { type: 'go' });
    const module = { default: createVersion('picking'), renamed: { packing: 'picking' } };
    const service = await openModule(module);
    await eventually(async () => expect((await service.get('a')).value).toBe('picking'));
  });

  test('limits concurrent promises, and retries a failed actor after a restart', async () => {
    let isBroken = true;
    let active = 0;
    let mostActive = 0;
    const work = fromPromise(async () => {
      mostActive = Math.max(mostActive, ++active);
      await delay(30);
      active--;
      if (isBroken) throw new Error('broken');
    });
    const machine = createMachine(
      {
        id: 'job',
        initial: 'busy',
        states: { busy: { invoke: { src: 'work', onDone: 'idle' } }, idle: {} },
      },
      { actors: { work } },
    );
    const module = { default: machine, limits: { work: { concurrency: 1 } } };
    const first = await openModule(module);
    await Promise.all(['a', 'b', 'c'].map((id) => first.start(id)));
    for (const id of ['a', 'b', 'c']) {
      await eventually(async () => expect((await first.get(id)).status).toBe('error'));
    }
    expect(mostActive).toBe(1);
    isBroken = false;
    const second = await openModule(module);
    await second.retry('a');
    expect(await second.waitFor('a', 'idle')).toMatchObject({ status: 'active' });
  });

  test('resends and drops rejected events after a restart', async () => {
    const first = await open();
    await first.start('closed');
    await first.end('closed');
    for (const id of ['a', 'b']) await first.send(id, { type: 'transfer', to: 'closed' });
    const rejected = [{ status: 'refused' }, { status: 'refused' }];
    await eventually(async () => expect(await first.undelivered()).toMatchObject(rejected));
    // A timeout or a moving shard causes a retry, which counts only the remaining events.
    const second = await open({ timeoutMs: 30_000 });
    if (store.shards) await expectShares(running, [1, 1, 2]);
    await second.end('closed');
    expect(await second.drop({ id: 'a' })).toBe(1);
    expect(await second.resend()).toBe(1);
    await eventually(async () => expect(await second.undelivered()).toEqual([]));
    expect((await second.get('closed')).context.balance).toBe(1);
  });

  test('keeps a limited, redacted history across a restart', async () => {
    const first = await open({ history: 3 });
    for (const note of ['n1', 'n2', 'n3', 'n4', 'n5']) {
      await first.send('a', { type: 'annotate', note, pin: 'secret-pin' });
    }
    const history = JSON.stringify(await (await open({ history: 3 })).history('a'));
    expect(history).toMatch(/n3.*n4.*n5/);
    expect(history).not.toMatch(/n1|secret-pin/);
  });

  test('preserves IDs and text that contain NUL, lone surrogates, or SQL', async () => {
    const note = "a\0b\uD800c\\u0000'); DROP TABLE actors; --";
    const ids = ['n\0', 'n\uD800', 'n\uD801', `'"\\{},`, 'x'.repeat(5000), 'sha256:0'];
    const first = await open();
    for (const id of ids) await first.send(id, { type: 'annotate', note: note + id });
    const second = await open();
    for (const id of ids) {
      expect((await second.get(id)).context.note).toBe(note + id);
      expect(JSON.stringify(await second.history(id))).toContain('annotate');
    }
  });

  test('erases a deleted actor and its history, but still deduplicates its keys', async () => {
    const first = await open();
    const annotate = (service: typeof first, id: string, note = 'private') =>
      service.send(id, { type: 'annotate', note }, { key: 'private-key' });
    const ids = ['gone', 'gone'.repeat(120), 'reused'];
    for (const id of ids) {
      await annotate(first, id);
      for (const _ of ['stop', 'delete']) await first.end(id);
    }
    const deposit = (service: typeof first) =>
      service.send('reused', { type: 'deposit' }, { key: 'own' });
    const deposited = await deposit(first);
    expect((await request(first, '/erase', 'POST')).status).toBe(200);
    const second = await open();
    await second.undelivered(); // Waits for a leader.
    expect(JSON.stringify(await readJson(second, '/backup'))).not.toMatch(/gone|private/);
    for (const id of ids) await expect(annotate(second, id)).rejects.toThrow('already processed');
    expect(await deposit(second)).toEqual(deposited);
    expect(await annotate(second, 'reused', 'other')).toMatchObject({ taken: true });
    await second.send('gone', { type: 'deposit' });
    expect(JSON.stringify(await second.history('gone'))).not.toContain('private');
  });

  test('rejects new actors when the state is full', async () => {
    const service = await open({ maxState: 1 });
    for (const id of ['a', 'b'])
      await service.send(id, { type: 'annotate', note: 'x'.repeat(6e5) });
    await eventually(async () => {
      const sent = service.send(`new-${++storeCount}`, { type: 'deposit' });
      await expect(sent).rejects.toMatchObject({ reason: 'abort' });
    });
    expect((await service.send('a', { type: 'deposit' })).context.balance).toBe(1);
  });

  test('counts the keys that callers chose toward the size of the state', async () => {
    const first = await open({ maxState: 1 });
    // Each key repeats its actor's ID.
    const id = 'x'.repeat(50_000);
    for (let key = 0; key < 22; key++)
      await first.send(id, { type: 'deposit' }, { key: `${key}` }).catch(() => {});
    const second = await open({ maxState: 1 });
    await eventually(async () => {
      const sent = second.send(`new-${++storeCount}`, { type: 'deposit' });
      await expect(sent).rejects.toThrow('--max-state');
    });
  });

  test('applies a retry with a generated key once', async () => {
    const service = await open({ keyRetention: 1 });
    await service.send('a', { type: 'deposit' });
    const retry = { id: 'a', event: { type: 'deposit' }, key: generateKey() };
    const body = JSON.stringify({ ...retry, repeated_after_ms: 700 });
    for (const _ of ['first', 'duplicate'])
      await service.fetch(
        new Request('http://localhost/send', { method: 'POST', body }),
        () => true,
      );
    expect((await service.get('a')).context.balance).toBe(2);
  });

  test.each([
    ['retry', {}, { repeated_after_ms: 700 }, 0],
    ['late first attempt', { repeated_after_ms: 700 }, {}, 14],
  ])('rejects a %s whose key was erased, also after a restart', async (_, early, late, code) => {
    const first = await open();
    const fields = { id: 'a', event: { type: 'deposit' }, key: generateKey() };
    const attempt = async (service: Served, more: object) => {
      const init = { method: 'POST', body: JSON.stringify({ ...fields, ...more }) };
      return (await service.fetch(new Request('http://localhost/send', init), () => true)).json();
    };
    expect(await attempt(first, early)).toMatchObject({ taken: true });
    while (!(await first.end('a')).isGone);
    expect((await request(first, '/erase', 'POST')).status).toBe(200);
    expect(await attempt(first, late)).toMatchObject({ code });
    // A timeout or a moving shard causes a retry, which gets error 0 this soon after an erasure.
    const second = await open({ timeoutMs: 30_000 });
    if (store.shards) await expectShares(running, [1, 1, 2]);
    await second.send('b', { type: 'deposit' });
    await eventually(async () => expect(await attempt(second, late)).toMatchObject({ code }));
    expect((await second.send('a', { type: 'deposit' })).context.balance).toBe(1);
  });

  test('serves lists, readiness, and metrics', async () => {
    const service = await open();
    for (const id of ['b', 'a']) await service.send(id, { type: 'deposit' });
    expect((await readJson(service, '/account')).actors).toMatchObject([{ id: 'a' }, { id: 'b' }]);
    expect((await request(service, '/ready')).status).toBe(200);
    expect((await request(service, '/account/missing')).status).toBe(404);
    // The counts are omitted while a shard moves to a process that has just started.
    await eventually(async () => {
      const metrics = await (await request(service, '/metrics')).text();
      expect(metrics).toMatch(/^maelstate_actors\{.*"active".*\} 2$/m);
    });
  });

  test('restores a backup from a data directory once, and exports one for a data directory', async () => {
    const source = await start(createDiskStore());
    await source.send('a', { type: 'deposit' }, { key: 'k' });
    const restore = await saveBackup(source);
    await (await open({ restore })).send('a', { type: 'deposit' });
    const restarted = await open({ restore });
    await restarted.get('a');
    const backup = await saveBackup(restarted);
    await closeAll();
    const target = await start({ ...createDiskStore(), restore: backup });
    await target.send('a', { type: 'deposit' }, { key: 'k' });
    expect((await target.get('a')).context.balance).toBe(2);
  });
}

describe('actors in a data directory', () => {
  defineConformanceTests(createDiskStore);
});

describeOnPostgres('actors in PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()));
  afterAll(() => server.stop());
  const createStore = () => ({ postgres: server.getUrl(), postgresSchema: `s${++storeCount}` });

  describe('at the owner', () => {
    defineConformanceTests(createStore);
  });
  describe('at a standby, without a cache', () => {
    defineConformanceTests(() => ({ ...createStore(), cacheSize: 0 }), 2);
  });
  describe('with four shards and three processes', () => {
    defineConformanceTests(() => ({ ...createStore(), shards: 4 }), 3);
  });
});
