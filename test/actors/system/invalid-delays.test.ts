import { describe, expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { raise, setup } from 'xstate';

describe.each([NaN, undefined])('with a delay of %s', (delay) => {
  const { createMachine } = setup({ delays: { wait: () => delay as number } });
  const createBill = (waiting: object, initial = 'open') =>
    createMachine({
      initial,
      states: { open: { after: { 10: 'waiting' } }, waiting, due: {}, free: {} },
    });
  const timer = { after: { wait: 'due' } };
  const failed = { status: 'error', error: expect.stringContaining('The delay of') };

  test.each<[string, object, object]>([
    ['fails if a timer enters the state', timer, failed],
    ['fails if a child has the timer', { invoke: { src: createBill(timer, 'waiting') } }, failed],
    [
      'continues if it leaves the state at once',
      { ...timer, always: 'free' },
      { status: 'active', value: 'free' },
    ],
    [
      'continues if a guard disables the timer',
      { after: { wait: { guard: () => false, target: 'due' } } },
      { status: 'active', value: 'waiting' },
    ],
    [
      'continues if its timers have other delays',
      { after: { 0: 'due' } },
      { status: 'active', value: 'due' },
    ],
    [
      'continues if only a wildcard matches the timer',
      {
        after: { wait: { guard: () => false, target: 'due' } },
        on: { '*': { actions: () => {} } },
      },
      { status: 'active', value: 'waiting' },
    ],
    [
      'continues if a guard disables its raised event',
      {
        entry: raise({ type: 'remind' }, { delay }),
        on: { remind: { guard: () => false, target: 'due' } },
      },
      { status: 'active', value: 'waiting' },
    ],
  ])('an actor %s', async (_, waiting, expected) => {
    const bills = startActors(createBill(waiting));
    await bills.start('a');
    await bills.pass(100);
    expect(await bills.get('a')).toMatchObject(expected);
  });

  test('an actor is not created if its initial state has the timer', async () => {
    const bills = startActors(createBill(timer, 'waiting'));
    await expect(bills.start('a')).rejects.toThrow('The delay of');
    await expect(bills.get('a')).rejects.toMatchObject({ code: 20 });
  });
});
