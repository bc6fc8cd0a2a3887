import { describe, expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromCallback, sendTo } from 'xstate';

class Decimal {
  digits = [9];
}

describe('an actor whose timer step cannot be stored', () => {
  /** The timer expires while an action is running. */
  async function freeze() {
    const world = { price: new Decimal() as unknown, mails: 0, bills: 0 };
    const mail = () => new Promise((resolve) => setTimeout(resolve, 2000, world.mails++));
    const machine = createMachine({
      context: {},
      initial: 'trial',
      states: {
        trial: { entry: mail, after: { 1000: 'billing' } },
        billing: { entry: [assign({ price: () => world.price }), () => world.bills++] },
      },
    });
    const actors = startActors(machine);
    await actors.start('a');
    await actors.pass(3000);
    return { actors, world };
  }

  test('waits without repeating an action, and resumes in a corrected process', async () => {
    const { actors, world } = await freeze();
    for (let count = 0; count < 3; count++) {
      expect(await actors.get('a')).toMatchObject({
        status: 'waiting',
        waits: expect.stringContaining('Decimal'),
      });
      await actors.pass(3000);
    }
    world.price = 9;
    await actors.restart();
    await actors.pass(1000);
    expect(world).toMatchObject({ mails: 1, bills: 1 });
    expect(await actors.get('a')).toMatchObject({ status: 'active', value: 'billing' });
  });

  test('is not written by reads after a restart', async () => {
    const { actors } = await freeze();
    await actors.restart();
    await actors.pass(100_000);
    const before = await actors.get('a');
    await actors.pass(100_000);
    expect(await actors.get('a')).toEqual(before);
  });

  test('is stopped by end() if it can run again', async () => {
    const { actors, world } = await freeze();
    world.price = 9;
    await actors.end('a');
    expect(await actors.get('a')).toMatchObject({ status: 'stopped' });
  });

  test('is deleted by end() if it cannot run', async () => {
    const { actors } = await freeze();
    expect(await actors.end('a')).toMatchObject({ isGone: true });
    expect(actors.logs.at(-1)).toMatch(/^a: .*while stopping: .*Decimal/);
  });
});

test('an actor whose migration step throws waits with a masked and bounded reason', async () => {
  const actors = startActors(createMachine({ version: '1' }));
  await actors.start('a');
  await actors.restart({
    default: createMachine({ version: '2' }),
    redact: ['pin'],
    migrate: {
      2() {
        throw new Error(`Wrong pin: 1234\n${'x'.repeat(10_000)}`);
      },
    },
  });
  expect(await actors.get('a')).toMatchObject({
    status: 'waiting',
    waits: expect.stringMatching(/Wrong pin: \(hidden\)\nx{1,4000}$/),
  });
});

test('an actor fails if the last event of its invocation cannot be stored', async () => {
  const src = fromCallback(() => JSON.parse('invalid'));
  const onError = { actions: assign({ price: () => new Decimal() }) };
  const actors = startActors(createMachine({ context: {}, invoke: { src, onError } } as never));
  await actors.start('a');
  await actors.pass(1000);
  expect(await actors.get('a')).toMatchObject({
    status: 'error',
    error: expect.stringContaining('Decimal'),
  });
});

describe('an actor whose migration step threw only at startup', () => {
  async function upgrade() {
    const world = { isReady: false, refunds: 0 };
    const config = {
      id: 'order',
      on: {
        pay: { actions: sendTo(actorRef('bank', 'b'), { type: 'unknown' }) },
        'maelstate.undelivered': { actions: () => world.refunds++ },
      },
    };
    const bankIn = (initial: string) =>
      createMachine({
        id: 'bank',
        initial,
        states: { [initial]: {} },
        on: { unknown: { guard: () => JSON.parse('') } },
      });
    const { order, bank } = startActors({
      order: createMachine({ ...config, version: '1' }),
      bank: bankIn('open'),
    });
    await bank.start('b');
    await bank.restart(bankIn('renamed')); // The blocked migration holds the delivery back.
    await order.send('a', { type: 'pay' });
    await order.restart({
      default: createMachine({ ...config, version: '2' }),
      migrate: {
        2(snapshot: any) {
          if (!world.isReady) throw new Error('not loaded');
          return snapshot;
        },
      },
    });
    await order.pass(1000);
    world.isReady = true;
    return { order, world, rejectPayment: () => bank.restart(bankIn('open')) };
  }

  test('is resumed by a list', async () => {
    const statuses = [];
    for await (const { status } of (await upgrade()).order.list()) statuses.push(status);
    expect(statuses).toEqual(['active']);
  });

  test('is told about an undelivered event', async () => {
    const { order, world, rejectPayment } = await upgrade();
    expect(world.refunds).toBe(0);
    await rejectPayment();
    await order.pass(60_000);
    expect(world.refunds).toBe(1);
  });
});

test('end() deletes an actor whose migration was blocked, even if it would now succeed', async () => {
  const actors = startActors(createMachine({ version: '1', initial: 'a', states: { a: {} } }));
  await actors.start('a');
  const fix: { value?: string } = {};
  await actors.restart({
    default: createMachine({ version: '2', initial: 'z', states: { z: {} } }),
    migrate: { 2: () => fix },
  });
  expect(await actors.get('a')).toMatchObject({ status: 'waiting' });
  fix.value = 'z';
  expect(await actors.end('a')).toMatchObject({ isGone: true });
});

test.each([true, false])(
  'the next timer retries a migration that threw, once (isFixed: %p)',
  async (isFixed) => {
    const world = { hasRates: false, migrations: 0, releases: 0 };
    const states = {
      held: { after: { 60_000: 'expired' } },
      expired: { entry: () => world.releases++ },
    };
    const hold = (version: string) => createMachine({ version, initial: 'held', states });
    const convert = () => {
      world.migrations++;
      if (!world.hasRates) throw new Error('The rates are not loaded');
      return undefined;
    };
    const before = startActors(hold('1'));
    await before.start('a');
    const holds = await before.restart({ default: hold('2'), migrate: { 2: convert } });
    await holds.pass(3000);
    Object.assign(world, { hasRates: isFixed, migrations: 0 });
    await holds.pass(3_600_000);
    expect(world).toMatchObject({ migrations: 1, releases: isFixed ? 1 : 0 });
  },
);
