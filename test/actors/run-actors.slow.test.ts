import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { eventually } from '../support/wait-until.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';

const order = join(import.meta.dirname, '../support/actors/order.ts');
const directory = mkdtempSync(join(tmpdir(), 'actors-'));
const ledger = join(directory, 'ledger');
const nodes: ServiceProcess[] = [];
afterAll(async () => {
  await Promise.all(nodes.map((node) => node.end()));
  rmSync(directory, { recursive: true });
});

/** Runs a machine module as a service, and returns a function that sends HTTP requests to it. */
async function start(file = order, env: Record<string, string> = { LEDGER: ledger }) {
  const args = ['--port', '0', '--data-dir', join(directory, `data-${basename(file)}`)];
  const node = new ServiceProcess(file, args, env);
  nodes.push(node);
  const address = await node.address();
  return async (path: string, event?: object) => {
    const init = event && { method: 'POST', body: JSON.stringify(event) };
    const response = await fetch(new URL(path, address), init);
    return { status: response.status, body: (await response.json()) as { value?: unknown } };
  };
}

const readLedger = () => readFileSync(ledger, 'utf8').trim().split('\n');

test('a plain XState machine runs as a service and resumes its promises and timers after SIGKILL', async () => {
  let request = await start();
  expect(await request('order/42', { type: 'add', item: 'tea' })).toEqual({
    status: 200,
    body: { taken: true, value: 'cart', context: { items: ['tea'] }, status: 'active' },
  });
  expect(await request('order/42', { type: 'nothing' })).toMatchObject({
    status: 400,
    body: {
      text: expect.stringContaining(
        'Unknown event type "nothing" for machine "order". Valid types: add',
      ),
    },
  });
  expect(await request('order/42', { type: 'fail' })).toMatchObject({
    status: 409,
    body: { code: 14, text: expect.stringContaining('out of tea') },
  });
  const forged = { type: 'xstate.done.actor.0.order.paying' };
  expect(await request('order/42', forged)).toMatchObject({ status: 400, body: { code: 12 } });
  expect(await request('order/%zz')).toMatchObject({ status: 404 });
  expect(await request('order/42?x=1')).toMatchObject({ status: 200, body: { value: 'cart' } });
  expect(await request('claim', { node: 'n0' })).toMatchObject({ status: 404 });

  expect(await request('order/forgotten', { type: 'later' })).toMatchObject({
    body: { value: 'waiting' },
  });
  expect(await request('order/42', { type: 'checkout' })).toMatchObject({
    body: { value: 'paying' },
  });
  await nodes.at(-1)?.end('SIGKILL');

  request = await start();
  const waitForState = (path: string, value: string) =>
    eventually(async () => expect((await request(path)).body).toMatchObject({ value }));
  await waitForState('order/42', 'paid');
  await waitForState('order/forgotten', 'abandoned');
  const charges = readLedger().filter((line) => line.startsWith('charge'));
  expect(charges.length).toBeGreaterThan(0);
  expect(new Set(charges).size).toBe(1);
  expect(readLedger().filter((line) => line === 'thanks')).toHaveLength(1);
}, 120_000);

test('the HTTP API honors If-Match and Idempotency-Key, and counts and retries failed actors', async () => {
  const file = join(directory, 'print.mjs');
  writeFileSync(
    file,
    `import { createMachine, fromPromise } from '${import.meta.resolve('xstate')}';
const src = fromPromise(() => Promise.reject(new Error('no paper')));
const states = { idle: { on: { go: 'printing', stay: { actions: () => {} } } }, printing: { invoke: { src } } };
export const print = createMachine({ id: 'print', initial: 'idle', states });
`,
  );
  await start(file, {});
  const address = await nodes.at(-1)?.address();
  const post = async (path: string, type: string, headers = {}) => {
    const init = { method: 'POST', headers, body: JSON.stringify({ type }) };
    return (await fetch(`${address}/print/${path}`, init)).status;
  };
  expect(await post('1', 'go', { 'if-match': '*' })).toBe(412);
  expect(await post('1', 'go', { 'idempotency-key': 'k1' })).toBe(200);
  expect(await post('1', 'stay', { 'idempotency-key': 'k1' })).toBe(422);
  await nodes.at(-1)?.waitForLog('no paper');
  const metrics = await (await fetch(`${address}/metrics`)).text();
  expect(metrics).toContain('maelstate_actors{status="error"} 1\n');
  expect(await post('1/retry', '')).toBe(200);
  expect(await post('2/retry', '')).toBe(404);
}, 60_000);

test('a machine in a named export is loaded, and an unknown initial state fails at startup', async () => {
  const file = join(directory, 'wrong.mjs');
  const text =
    "export const order = createMachine({ id: 'order', initial: 'zz', states: { a: {} } });\n";
  writeFileSync(file, `import { createMachine } from '${import.meta.resolve('xstate')}';\n${text}`);
  const node = new ServiceProcess(file, ['--port', '0']);
  expect(await node.waitForExit()).toBeGreaterThan(0);
  expect(node.stderr).toContain('Initial state node "zz" not found on parent state node #order');
}, 60_000);

test('the service applies the migrate export of its module to actors in a removed state', async () => {
  const file = join(import.meta.dirname, '../support/actors/two-versions.ts');
  const createActor = async (address: string) => fetch(address, { method: 'PUT' });
  await start(file, {});
  const address = await nodes.at(-1)?.address();
  expect(await (await createActor(`${address}/order/42`)).json()).toMatchObject({
    value: 'paying',
  });
  await nodes.at(-1)?.end('SIGKILL');
  const request = await start(file, { IS_NEXT: '1' });
  const getState = async () => ((await request('order/42')).body as { value?: string }).value;
  for (
    let attemptsLeft = 100;
    (await getState()) !== 'charging' && attemptsLeft > 0;
    attemptsLeft--
  )
    await delay(50);
  expect(await getState()).toBe('charging');
}, 60_000);
