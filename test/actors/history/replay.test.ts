import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { serve } from 'maelstate/service';
import { type AnyStateMachine, assign, createMachine, raise, sendTo, setup } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import { actorRef } from '../../../src/actors/api/reference.ts';
import type { ActorHistory } from '../../../src/actors/api/follow-actor.ts';
import { runs } from '../../support/runs.ts';

const dataDir = mkdtempSync(join(tmpdir(), 'history-'));
afterAll(() => rmSync(dataDir, { recursive: true }));

async function start(machine: AnyStateMachine, options = {}) {
  const accounts = await serve(machine, { log: () => {}, ...options });
  const get = (query = '') =>
    accounts.fetch(new Request(`http://a.example/account/a/history${query}`), () => true);
  const entries = async () => ((await (await get()).json()) as ActorHistory).entries;
  return { accounts, entries, copyAsTest: async () => (await get('?as=test')).text() };
}

const credit = { type: 'credit' };
const on = { credit: { actions: assign({ credited: true }) } };
const delayOptions = { delay: 20 };

const createAccount = (action: unknown) =>
  createMachine({
    id: 'account',
    invoke: { id: 'ledger', src: createMachine({ on }) },
    on: { ...on, pay: { actions: action as never } },
  });

test.each([
  [
    'a delayed sendTo',
    sendTo(actorRef('account', 'b'), credit, delayOptions),
    { type: 'maelstate.timer' },
  ],
  [
    'a delayed sendTo to a child',
    sendTo('ledger', credit, delayOptions),
    { ...credit, to: 'ledger' },
  ],
  ['a delayed raise', raise(credit, delayOptions), credit],
  ['a sendTo to its own ID', sendTo(actorRef('account', 'a'), credit), credit],
])(
  'the history shows who received %s, and the copied test does not send it',
  async (_, action, event) => {
    const { accounts, entries, copyAsTest } = await start(createAccount(action));
    await accounts.send('a', { type: 'pay' });
    await waitUntil(async () => (await entries()).length >= 2);
    const [[, second], source] = [await entries(), await copyAsTest()];
    await accounts.close();
    expect(second?.events).toEqual([event]);
    expect(source.match(/actors\.send\(.*\)/g)).toEqual(['actors.send("a", {type:"pay"})']);
  },
);

test.each([
  [
    'sends a delayed event that a transition scheduled',
    { actions: raise(credit, { delay: 500 }) },
    {},
    1,
  ],
  [
    'leaves a delayed event to the entry action that scheduled it',
    {},
    { entry: raise(credit, { delay: 500 }) },
    0,
  ],
])('a copied test that starts in the middle %s', async (_, pay, paying, sends) => {
  const machine = createMachine({
    id: 'account',
    initial: 'open',
    states: {
      open: { on: { pay: { target: 'paying', ...pay } } },
      paying: { ...paying, on: { credit: 'paid' } },
      paid: {},
    },
  } as never);
  const { accounts, copyAsTest } = await start(machine, { history: 1 });
  await accounts.start('a');
  await accounts.send('a', { type: 'pay' });
  await accounts.waitFor('a', 'paid');
  const source = await copyAsTest();
  await accounts.close();
  expect(source).toContain('actors.startAt(');
  expect(source.match(/actors\.send\(/g) ?? []).toHaveLength(sends);
});

test('the history does not label transitions of an earlier version with the actions of the new one', async () => {
  const createVersion = (action: string) =>
    setup({ actions: { [action]: () => {} } }).createMachine({
      id: 'account',
      on: { pay: { actions: action } },
    });
  const payWith = async (action: string) => {
    const { accounts, entries } = await start(createVersion(action), { dataDir });
    await accounts.send('a', { type: 'pay' });
    const payments = (await entries()).filter(({ events }) => events.at(-1)?.type === 'pay');
    await accounts.close();
    return payments.map(({ transitions }) => transitions.flatMap(({ actions }) => actions));
  };
  await payWith('sendLetter');
  expect(await payWith('sendLetter')).toEqual([['sendLetter'], ['sendLetter']]);
  expect(await payWith('sendEmail')).toEqual([[], [], ['sendEmail']]);
});

// Like Node.js's buffer pool, this also holds bytes that belong to other requests.
const { buffer: pool } = Uint8Array.of(9, 9, 1, 1, 9, 9);

test.each([
  ['new Uint8Array([1,1])', new Uint8Array(pool, 2, 2)],
  ['new Set([new Uint16Array([257])])', new Set([new Uint16Array(pool, 2, 1)])],
  ['new DataView(new Uint8Array([1,1]).buffer)', new DataView(pool, 2, 2)],
])('the copied test has only the bytes inside a view: %s', async (expected, data) => {
  const { accounts, copyAsTest } = await start(createAccount([]));
  await accounts.send('a', { ...credit, data });
  const source = await copyAsTest();
  await accounts.close();
  expect(source).toContain(`actors.send("a", {type:"credit",data:${expected}})`);
});

test('the copied test has no bytes from outside a view, for any sequence of containers', async () => {
  const view = fc.constantFrom<(buffer: ArrayBuffer, at: number) => ArrayBufferView>(
    (buffer, at) => new Uint8Array(buffer, at, 8),
    (buffer, at) => new Uint16Array(buffer, at, 4),
    (buffer, at) => new DataView(buffer, at, 8),
    (buffer, at) => Buffer.from(buffer, at, 8),
  );
  const container = fc.constantFrom<(inner: unknown) => unknown>(
    (inner) => ({ inner }),
    (inner) => [inner, inner],
    (inner) => new Set([inner]),
    (inner) => new Map([[inner, inner]]),
    (inner) => Object.assign(Object.create(null), { inner }),
    (inner) => new Error('Declined', { cause: inner }),
  );
  const scenario = fc.record({
    createView: view,
    offset: fc.constantFrom(0, 8, 16),
    containers: fc.array(container, { maxLength: 3 }),
  });
  const { accounts, copyAsTest } = await start(createAccount([]));
  const property = fc.asyncProperty(scenario, async ({ createView, offset, containers }) => {
    const copySend = async (outsideByte: number) => {
      const { buffer } = new Uint8Array(24).fill(outsideByte).fill(1, offset, offset + 8);
      const data = containers.reduce<unknown>(
        (inner, wrap) => wrap(inner),
        createView(buffer, offset),
      );
      await accounts.send('a', { ...credit, data });
      const source = await copyAsTest();
      await accounts.end('a'); // Stops the actor.
      await accounts.end('a'); // Deletes it.
      return source.match(/actors\.send\(.*/g);
    };
    const sends = await copySend(8);
    expect(sends).toEqual([expect.stringContaining('data')]);
    expect(await copySend(9)).toEqual(sends);
  });
  await fc.assert(property, { numRuns: runs(25, 200) }).finally(() => accounts.close());
});
