import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { createMachine, fromCallback, setup } from 'xstate';

const parcel = (state: string, id = 'parcel', end = 'sent') =>
  createMachine({
    id,
    initial: state,
    states: { [state]: { after: { 5000: end } }, [end]: { type: 'final' } },
  });

/** Returns a machine that finishes when its last invocation does. */
const order = (...sources: unknown[]): any =>
  setup({ actors: { listen: fromCallback(() => {}), named: parcel('booked') } }).createMachine({
    id: 'order',
    initial: 'paid',
    states: {
      paid: {
        invoke: sources.map((src) => ({
          src,
          ...(src === sources.at(-1) && { onDone: 'shipped' }),
        })),
      },
      shipped: { type: 'final' },
    },
  } as never);

/** Starts an actor under each version, and returns their statuses after the timers are due. */
async function deploy(...versions: any[]) {
  const orders: any = startActors(versions[0]);
  for (const [index, version] of versions.entries()) {
    if (index > 0) await orders.restart(version);
    await orders.start(`${index}`);
  }
  await orders.pass(6000);
  const statuses = [];
  for (const index of versions.keys()) statuses.push((await orders.get(`${index}`)).status);
  return statuses.join(' ');
}

const renamed = { 'paid.invoke.0.booked': 'paid.invoke.1.reserved' };

test.each([
  ['a callback', 'listen'],
  ['a named machine with the same state', 'named'],
  ['an inline machine with other states', parcel('open', 'invoice')],
])('index 0 names an inline machine that follows %s', async (_, first) => {
  const [old, next] = [order(first, parcel('booked')), order(first, parcel('reserved'))];
  expect(await deploy(old, { default: next, renamed }, old)).toBe('done done done');
  expect(await deploy(old, { default: next, renamed })).toBe('done done');
  expect(await deploy(old, next, { default: next, renamed })).toBe('done done done');
});

test.each(['0', '1'])(
  'a key with index 0 works next to a later key with index %s',
  async (index) => {
    const [first, second, third] = ['booked', 'reserved', 'held'].map((state) =>
      order('listen', parcel(state)),
    );
    const both = {
      'paid.invoke.0.booked': 'paid.invoke.1.held',
      [`paid.invoke.${index}.reserved`]: 'paid.invoke.1.held',
    };
    expect(await deploy(first, second, { default: third, renamed: both })).toBe('done done done');
  },
);

test('index 0 names a timer in a nested inline machine', async () => {
  const nest = (end: string) => order('listen', order('listen', parcel('booked', 'parcel', end)));
  const timer = {
    'paid.invoke.0.paid.invoke.0.booked.after.5000':
      'paid.invoke.1.paid.invoke.1.booked.after.5000',
  };
  expect(await deploy(nest('sent'), { default: nest('left'), renamed: timer })).toBe('done done');
});

test('index 0 names no later machine if it can mean two', async () => {
  const create = (state: string) => order('listen', parcel(state), parcel('booked', 'gift'));
  expect(await deploy(create('booked'), { default: create('reserved'), renamed })).toBe(
    'waiting done',
  );
});

test('an entry for the first machine does not apply to a sibling with the same state', async () => {
  const create = (state: string) => order(parcel(state), parcel('booked', 'gift'));
  const next = {
    default: create('reserved'),
    renamed: { 'paid.invoke.0.booked': 'paid.invoke.0.reserved' },
  };
  expect(await deploy(create('booked'), create('reserved'), next)).toBe('done done done');
});
