import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { fromPromise } from 'xstate';
import subscription from './subscription.ts';

const DAY = 24 * 3600 * 1000;

test('charges the subscription again after 30 days, even across a restart', async () => {
  const charge = fromPromise(async () => {});
  const mocked = subscription.provide({ actors: { charge } });
  const subscriptions = startActors(mocked);
  await subscriptions.start('ann');
  await subscriptions.pass(29 * DAY);
  await subscriptions.restart();
  expect(await subscriptions.get('ann')).toMatchObject({ value: 'paid', context: { months: 1 } });
  await subscriptions.pass(DAY);
  expect(await subscriptions.get('ann')).toMatchObject({ value: 'paid', context: { months: 2 } });
});

test('retries a failed charge with exponential backoff', async () => {
  const attemptTimes: number[] = [];
  const charge = fromPromise(async () => {
    if (attemptTimes.push(Date.now()) < 5) throw new Error('Payment provider unavailable');
  });
  const subscriptions = startActors(subscription.provide({ actors: { charge } }));
  await subscriptions.start('ann');
  await subscriptions.waitFor('ann', 'paid');
  const delays = attemptTimes.slice(1).map((time, index) => time - (attemptTimes[index] as number));
  expect(delays.map((ms) => Math.round(ms / 1000))).toEqual([2, 4, 8, 16]);
});

test('charges once per month despite failures, timeouts, and repeated attempts', async () => {
  const charged: string[] = [];
  let attempts = 0;
  const charge = fromPromise<void>(async ({ input }) => {
    const { key } = input as { key: string };
    const outcome = attempts++ % 3;
    if (outcome === 0) throw new Error('Payment provider unavailable');
    if (!charged.includes(key)) charged.push(key); // The provider deduplicates by idempotency key.
    if (outcome === 1) await new Promise(() => {});
  });
  const { limits } = await import('./subscription.ts');
  const subscriptions = startActors(subscription.provide({ actors: { charge } }), { limits });
  await subscriptions.start('ann');
  for (let month = 0; month < 3; month++) {
    await subscriptions.pass(DAY);
    await subscriptions.restart();
    await subscriptions.pass(29 * DAY + 60_000);
  }
  const months = charged.map((key) => key.split(' ').at(-1));
  expect(months).toEqual(['0', '1', '2', '3']);
});
