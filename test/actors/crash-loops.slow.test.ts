import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { waitUntil } from '../support/wait-until.ts';
import { findFreePort } from '../support/free-port.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { describeOnPostgres } from '../support/postgres/describe-on-postgres.ts';
import { PostgresServer } from '../support/postgres/postgres-server.ts';
import { some } from '../support/runs.ts';
import { buildOnce } from '../support/nodes/build-once.ts';

const TIMEOUT_MS = 600_000;

const job = buildOnce(join(import.meta.dirname, '../support/actors/crashing-job.ts'));
const directory = mkdtempSync(join(tmpdir(), 'crash-loops-'));
const FIXED = join(directory, 'fixed');
const processes: ServiceProcess[] = [];
afterEach(async () => {
  await Promise.all(processes.splice(0).map((service) => service.end()));
  rmSync(FIXED, { force: true });
});
afterAll(() => rmSync(directory, { recursive: true }));

const readLogs = () => processes.map(({ stderr }) => stderr).join('');

/** Starts processes, and returns a function that restarts them until a request gets a response. */
async function supervise(args: string[], count = 1) {
  const slots: { port: number; service?: ServiceProcess }[] = [];
  while (slots.length < count) slots.push({ port: await findFreePort() });
  let turn = 0;
  const request = async (path: string, event?: object): Promise<any> => {
    for (; ; await delay(100)) {
      for (const slot of slots) {
        const { exitCode, signalCode } = slot.service?.child ?? {};
        if (exitCode === null && signalCode === null) continue;
        slot.service = new ServiceProcess(job, ['--port', `${slot.port}`, ...args], { FIXED });
        processes.push(slot.service);
      }
      const init = event && { method: 'POST', body: JSON.stringify(event) };
      const url = `http://127.0.0.1:${slots[turn++ % count]?.port}/job/${path}`;
      const signal = AbortSignal.timeout(10_000);
      const response = await fetch(url, { ...init, signal }).catch(() => undefined);
      if (response && response.status < 500) return response.json().catch(() => ({}));
    }
  };
  return request;
}

/** Waits until the bad actor fails, repairs and retries it, and returns the healthy actor. */
async function recover(request: Awaited<ReturnType<typeof supervise>>, type: string) {
  await request('healthy', { type: 'wait' });
  await request('bad', { type });
  while ((await request('bad')).status !== 'error') {
    expect(readLogs().split('misbehaving').length - 1).toBeLessThanOrEqual(12);
    await delay(200);
  }
  expect(await request('bad')).toMatchObject({
    error: expect.stringContaining('5 times in a row'),
  });
  writeFileSync(FIXED, '');
  await request('bad/retry', {});
  await waitUntil(async () => (await request('bad')).value === 'finished');
  return request('healthy');
}

test(
  'with a data directory, a timer whose transition kills the process fails only its actor',
  async () => {
    const request = await supervise(['--data-dir', join(directory, 'data')]);
    expect(await recover(request, 'timer')).toMatchObject({ status: 'active' });
  },
  TIMEOUT_MS,
);

describeOnPostgres('with PostgreSQL', () => {
  let server: PostgresServer;
  beforeAll(async () => void (server = await PostgresServer.start()), TIMEOUT_MS);
  afterEach(async () => {
    await Promise.all(processes.map((service) => service.end()));
    await server.query('DROP SCHEMA maelstate CASCADE');
  });
  afterAll(() => server.stop());

  test.each(some(['stall', 'kill'], 1))(
    'a promise that causes a %s of each owner fails only its actor',
    async (type) => {
      const args = ['--postgres', server.getUrl(), '--stall-timeout', '3000'];
      expect(await recover(await supervise(args, 2), type)).toMatchObject({ status: 'active' });
    },
    TIMEOUT_MS,
  );
});
