import { expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromPromise, sendTo } from 'xstate';
import { maskText } from '../../../src/actors/masking/mask-text.ts';

const LINK = 'https://bank.example/3ds?payment=SECRET';
const MASKED = 'https://bank.example/3ds?(hidden)';

const reject = assign(() => {
  throw new Error(`Confirm at ${LINK}`);
});

test('the query of a URL is masked once, and the text around the URL stays', () => {
  const queries = [
    'SECRET',
    'a=1&key=SECRET',
    "q=o'hara&b=SECRET",
    'a=(1),SECRET',
    'u=x://y?SECRET',
  ];
  const surroundings = [
    '_',
    'See _.',
    '(_)',
    "'_',",
    '{"url":"_"}',
    '"{\\"url\\":\\"_\\"}"',
    '_ or _',
  ];
  for (const url of ['https://a.example/b', 'http://a:80', 'postgres:///db'])
    for (const query of queries)
      for (const around of surroundings) {
        const masked = maskText(around.replaceAll('_', `${url}?${query}`));
        expect(masked).toBe(around.replaceAll('_', `${url}?(hidden)`));
        expect(maskText(masked)).toBe(masked);
      }
});

test.each(['at run (file:///app/order.js?v=1:2:3)', 'Is https://a.example/ down? Retry.'])(
  '%s has no query to mask',
  (text) => expect(maskText(text)).toBe(text),
);

test('a failed actor, its history, and the log show no query', async () => {
  const src = fromPromise(() => Promise.reject(new Error(`Request to ${LINK} failed`)));
  const orders = startActors(createMachine({ id: 'order', invoke: { src } }));
  await orders.start('1');
  await orders.pass(100);
  for (const shown of [await orders.get('1'), await orders.history('1'), orders.logs]) {
    expect(JSON.stringify(shown)).toContain(MASKED);
    expect(JSON.stringify(shown)).not.toContain('SECRET');
  }
});

test("a machine's rejection reaches a client and a sending actor with its link, which is not recorded", async () => {
  const bank = createMachine({ id: 'bank', on: { pay: { actions: reject } } });
  const pay = { actions: sendTo(() => actorRef('bank', '1') as never, { type: 'pay' }) };
  const keep = assign(({ event }) => ({ hasLink: event.reason.endsWith(LINK) }));
  const order = createMachine({
    id: 'order',
    on: { pay, 'maelstate.undelivered': { actions: keep } },
  });
  const machines = startActors({ bank, order, plain: createMachine({ id: 'plain', on: { pay } }) });
  await machines.bank.start('1');
  await expect(machines.bank.send('1', { type: 'pay' })).rejects.toThrow(LINK);
  await machines.order.send('1', { type: 'pay' });
  await machines.plain.send('1', { type: 'pay' });
  await machines.order.pass(1000);
  expect((await machines.order.get('1')).context).toEqual({ hasLink: true });
  const recorded = JSON.stringify([
    await machines.order.history('1'),
    await machines.plain.undelivered(),
    Object.values(machines).map(({ logs }) => logs),
  ]);
  expect(recorded).toContain(MASKED);
  expect(recorded).not.toContain('SECRET');
});
