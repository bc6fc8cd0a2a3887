import { expect, jest, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import cart from '../../support/actors/cart.ts';
import { waitUntil } from '../../support/wait-until.ts';

/** Subscribes the observers to a cart, and finishes the cart. */
async function checkOut(...observers: object[]) {
  const carts = await serve(cart, { log: () => {} });
  await carts.start('1');
  const actor = await carts.actor('1');
  for (const observer of observers) actor.subscribe(observer);
  await actor.send({ type: 'checkout' });
  await waitUntil(() => actor.getSnapshot().status === 'done');
  await carts.close();
}

test('a live actor calls the inherited methods of an observer', async () => {
  const calls: string[] = [];
  class Recorder {
    #calls = calls;
    next({ value }: { value: string }) {
      this.#calls.push(value);
    }
    complete() {
      this.#calls.push('complete');
    }
  }
  await checkOut(new Recorder());
  expect(calls).toEqual(['paid', 'complete']);
});

test('a subscriber that throws is logged, and every other callback still runs', async () => {
  const logError = jest.spyOn(console, 'error').mockImplementation(() => {});
  const error = new Error('cannot render');
  const fail = jest.fn(() => {
    throw error;
  });
  const succeed = jest.fn();
  try {
    await checkOut({ next: fail, complete: fail }, { next: succeed, complete: succeed });
    expect(succeed).toHaveBeenCalledTimes(2);
    expect(logError.mock.calls.map((call) => call.at(-1))).toEqual([error, error]);
  } finally {
    logError.mockRestore();
  }
});
