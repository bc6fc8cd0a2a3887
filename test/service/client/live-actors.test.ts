import { expect, jest, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { LiveActorPoller } from '../../../src/actors/client/live-actors.ts';
import { flushPromises } from '../../support/actors/actor-host-fixture.ts';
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

/** Creates a poller whose requests stay open until the test responds. */
function createPoller() {
  const polls: { since: unknown[]; signal: AbortSignal; respond(latest: any): void }[] = [];
  const poller = new LiveActorPoller({
    ask: (_type, { since }: any, _holdMs, signal) =>
      new Promise((respond) => polls.push({ since, signal, respond })),
    send: async () => {},
  });
  return { poller, polls };
}

const atVersion = (version: number) => ({
  version,
  value: 'open',
  context: { version },
  status: 'active' as const,
});

test('a client polls for at most 1,000 actors per request, and close() ends every poll', async () => {
  const { poller, polls } = createPoller();
  const actors = Array.from({ length: 2001 }, (_, id) => poller.create(`${id}`, atVersion(1)));
  for (const actor of actors) actor.subscribe();
  await flushPromises();
  expect(polls.map(({ since }) => since.length)).toEqual([1000, 1000, 1]);
  polls.pop()?.respond({ changes: [['2000', atVersion(2)]] });
  await flushPromises();
  expect(actors.at(-1)?.getSnapshot().context).toEqual({ version: 2 });
  poller.close();
  expect(polls.filter(({ signal }) => !signal.aborted)).toEqual([]);
});

test('a live actor goes back to a lower version only if the service was restored', async () => {
  const { poller, polls } = createPoller();
  const seen: unknown[] = [];
  poller.create('1', atVersion(9)).subscribe(({ context }) => seen.push(context));
  await flushPromises();
  for (const change of [atVersion(8), { ...atVersion(3), isRestored: true }, atVersion(4)]) {
    polls.pop()?.respond({ changes: [['1', change]] });
    await flushPromises();
  }
  expect(seen).toEqual([{ version: 3 }, { version: 4 }]);
});
