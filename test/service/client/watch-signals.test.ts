import { getEventListeners } from 'node:events';
import { expect, jest, test } from '@jest/globals';
import cart from '../../support/actors/cart.ts';
import { useServices } from '../../support/actors/use-services.ts';

const start = useServices();

test('waitFor leaves no listener or dependent signal in a long-lived signal', async () => {
  const carts = await start(cart);
  await carts.start('1');
  const { signal } = new AbortController();
  const any = jest.spyOn(AbortSignal, 'any');
  try {
    await carts.waitFor('1', 'open', { signal });
    expect(any).not.toHaveBeenCalled();
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  } finally {
    any.mockRestore();
  }
});

test('a shared signal aborts every waitFor, even after another one has finished', async () => {
  const carts = await start(cart);
  await carts.start('1');
  const controller = new AbortController();
  const waitFor = (state: string) =>
    carts.waitFor('1', state, { signal: controller.signal }).catch((reason: string) => reason);
  const waiting = [waitFor('paid'), waitFor('paid')];
  await waitFor('open');
  controller.abort('canceled');
  expect(await Promise.all(waiting)).toEqual(['canceled', 'canceled']);
});

test.each([
  ['throwIfAborted', Object.assign(new EventTarget(), { aborted: false })],
  ['addEventListener', { aborted: false }],
])('waitFor accepts a signal without %s', async (_, signal) => {
  const carts = await start(cart);
  await carts.start('1');
  expect(await carts.waitFor('1', 'open', { signal })).toMatchObject({ value: 'open' });
});
