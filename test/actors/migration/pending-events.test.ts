import { describe, expect, test } from '@jest/globals';
import { VersionedMap } from 'maelstate/raft';
import { startActors } from 'maelstate/testing';
import { type AnyStateMachine, assign, createMachine, raise, sendTo, setup } from 'xstate';
import type { MachineModule, Migrate } from '../../../src/actors/api/machine-module.ts';
import { actorRef } from '../../../src/actors/api/reference.ts';
import { planMigration } from '../../../src/actors/migration/plan-migration.ts';
import { serializeMachineVersion } from '../../../src/actors/migration/versions/versions.ts';

const delay = 60_000;
const addAmount = assign({ balance: ({ context, event }: any) => context.balance + event.amount });

/** An account that handles events of one type, and runs an action when it receives `schedule`. */
function account(type: string, action: unknown, moreTransitions = {}, id = 'account') {
  const on = { schedule: { actions: action }, [type]: { actions: addAmount }, ...moreTransitions };
  return createMachine({ id, context: { balance: 0 }, on } as never) as AnyStateMachine;
}

const raiseLater = (type: string) => raise({ type, amount: 100 } as never, { delay });
const sendLater = (type: string) =>
  sendTo(actorRef('account', 'b'), { type, amount: 100 }, { delay });

function withChild(type: string) {
  const ledger = account(type, [], {}, 'ledger');
  return setup({ actors: { ledger } }).createMachine({
    id: 'account',
    invoke: { src: 'ledger', id: 'ledger' },
    on: { schedule: { actions: sendTo('ledger', { type, amount: 100 }, { delay }) } },
  }) as AnyStateMachine;
}

async function upgrade(old: AnyStateMachine, next: AnyStateMachine, module: MachineModule = {}) {
  const accounts = startActors(old);
  await accounts.send('a', { type: 'schedule' });
  await accounts.restart({ default: next, ...module });
  return accounts;
}

const credited = { context: { balance: 100 } };

describe.each([
  {
    kind: 'raise',
    machine: (type: string) => account(type, raiseLater(type)),
    prefix: 'events',
    receiver: 'a',
    expected: credited,
  },
  {
    kind: 'sendTo to another actor of the machine',
    machine: (type: string) => account(type, sendLater(type)),
    prefix: 'events',
    receiver: 'b',
    expected: credited,
  },
  {
    kind: 'sendTo to a child',
    machine: withChild,
    prefix: 'actors.ledger.events',
    receiver: 'a',
    expected: { children: [credited] },
  },
])('a delayed $kind whose event type is renamed', ({ machine, prefix, receiver, expected }) => {
  const renamed = { [`${prefix}.credit`]: `${prefix}.deposit` };

  test('makes the actor wait until renamed maps the type', async () => {
    const accounts = await upgrade(machine('credit'), machine('deposit'));
    await accounts.pass(2 * delay);
    expect(await accounts.get('a')).toMatchObject({
      status: 'waiting',
      waits: expect.stringContaining(`'${prefix}.credit': '${prefix}.deposit'`),
      timers: [{ event: 'credit' }],
    });
    await accounts.restart({ default: machine('deposit'), renamed });
    await accounts.pass(1000);
    expect(await accounts.get(receiver)).toMatchObject({ status: 'active', ...expected });
  });

  test('resumes the actor after a rollback', async () => {
    const accounts = await upgrade(machine('credit'), machine('deposit'));
    await accounts.restart(machine('credit'));
    expect(await accounts.get('a')).toMatchObject({ status: 'active' });
    await accounts.pass(2 * delay);
    expect(await accounts.get(receiver)).toMatchObject(expected);
  });

  test('gets its old type back when a mapped upgrade is rolled back', async () => {
    const accounts = await upgrade(machine('credit'), machine('deposit'), { renamed });
    expect(await accounts.get('a')).toMatchObject({ timers: [{ event: 'deposit' }] });
    await accounts.restart(machine('credit'));
    await accounts.pass(2 * delay);
    expect(await accounts.get(receiver)).toMatchObject(expected);
  });

  test('is discarded if renamed maps the type to null', async () => {
    const module = { renamed: { [`${prefix}.credit`]: null } };
    const accounts = await upgrade(machine('credit'), machine('deposit'), module);
    const { status, timers } = await accounts.get('a');
    expect({ status, timers }).toEqual({ status: 'active', timers: undefined });
  });
});

describe('a step that converts euros to cents while delayed events are pending', () => {
  /** The events have one due time and no IDs, so only their order tells them apart. */
  const create = (version: string, state: string, type: string) =>
    createMachine({
      id: 'account',
      version,
      context: { balance: 1 },
      initial: state,
      states: { [state]: {} },
      on: {
        schedule: {
          actions: [
            raise({ type: 'bonus', amount: 7 }, { delay }),
            raise({ type, amount: 20 }, { delay }),
            raise({ type, amount: 5 }, { delay }),
            raise({ type: 'remind' }, { delay }),
          ],
        },
        [type]: { actions: addAmount },
        bonus: {},
        remind: {},
      },
    } as never) as AnyStateMachine;

  const toCents =
    (convert?: (event: any) => object, more = {}): Migrate =>
    ({ context, events = [] }) => ({
      context: { balance: context.balance * 100 },
      events: convert && events.map((item) => ({ ...item, event: convert(item.event) })),
      ...more,
    });
  const multiply = (event: any) => ({ ...event, amount: event.amount.valueOf() * 100 });

  async function run(step: Migrate, next = create('2', 'open', 'credit'), renamed = {}) {
    const module = { migrate: { 2: step }, renamed };
    const accounts = await upgrade(create('1', 'open', 'credit'), next, module);
    await accounts.pass(2 * delay);
    return accounts.get('a');
  }

  test.each([
    ['omits them', toCents(), 'also returns "events"'],
    ['changes a type', toCents((event) => ({ ...event, type: 'debit' })), 'changed the type'],
  ])('makes the actor wait if it %s', async (_, step, advice) => {
    const waits = expect.stringContaining(advice);
    expect(await run(step)).toMatchObject({ status: 'waiting', context: { balance: 1 }, waits });
  });

  test.each([
    ['converts them', toCents(multiply), 2600],
    ['accepts them', toCents(undefined, { events: [] }), 125],
  ])('continues if it %s', async (_, step, balance) => {
    expect(await run(step)).toMatchObject({ status: 'active', context: { balance } });
  });

  test('converts each one while it renames the state, and renamed maps their types', async () => {
    const renamed = { 'events.credit': 'events.deposit', 'events.bonus': null };
    const step = toCents(multiply, { renamed: 'ready' });
    const { context } = await run(step, create('2', 'ready', 'deposit'), renamed);
    expect(context).toEqual({ balance: 2600 });
  });
});

test('a catch-all transition does not count as handling a renamed event', async () => {
  const catchAll = { '*': { actions: () => {} } };
  const machine = (type: string) => account(type, raiseLater(type), catchAll);
  const accounts = await upgrade(machine('credit'), machine('deposit'));
  expect(await accounts.get('a')).toMatchObject({ status: 'waiting' });
});

test('a delayed event that neither version handles does not make the actor wait', async () => {
  const action = sendLater('unhandled');
  const accounts = await upgrade(account('credit', action), account('deposit', action));
  expect(await accounts.get('a')).toMatchObject({ status: 'active' });
});

test('renaming an event type leaves longer types with the same prefix alone', async () => {
  const machine = (type: string) =>
    account('credit.card', raiseLater('credit.card'), { [type]: { actions: addAmount } });
  const renamed = { 'events.credit': 'events.deposit' };
  const accounts = await upgrade(machine('credit'), machine('deposit'), { renamed });
  await accounts.pass(2 * delay);
  expect(await accounts.get('a')).toMatchObject(credited);
});

test('renamed rejects an event type without the events prefix', () => {
  const module = { default: account('deposit', []), renamed: { credit: 'deposit' } };
  expect(() => startActors(module)).toThrow('events.deposit');
});

test('the receiver applies renamed to a delivery from another machine', async () => {
  const { shop, bank } = startActors({
    shop: account('refund', sendLater('credit'), {}, 'shop'),
    bank: account('credit', []),
  });
  await shop.send('a', { type: 'schedule' });
  const renamed = { 'events.credit': 'events.deposit' };
  await bank.restart({ default: account('deposit', []), renamed });
  await shop.pass(2 * delay);
  expect(await bank.get('b')).toMatchObject(credited);
});

test('the forecast reports queued deliveries unless renamed maps their type', () => {
  const machine = account('deposit', []);
  const queued = (to: string) => ({ type: 'credit', to: { machine: to, id: 'b' } }) as never;
  const state = {
    actors: VersionedMap.of<string, never>(),
    sent: VersionedMap.of<string, readonly never[]>([['a', [queued('account'), queued('shop')]]]),
  };
  const rejectsWith = (module: MachineModule) => {
    const all = {
      1: { ...serializeMachineVersion(account('credit', [])), after: 0 },
      2: { ...serializeMachineVersion(machine, module), after: 1 },
    };
    const version = { name: 'account', machine, module, charts: { current: 2, all } };
    return planMigration(version, state, 1).rejects;
  };
  expect(rejectsWith({})).toEqual([
    { count: 1, example: 'a', what: expect.stringContaining("'events.credit': 'events.deposit'") },
  ]);
  expect(rejectsWith({ renamed: { 'events.credit': 'events.deposit' } })).toBeUndefined();
});
