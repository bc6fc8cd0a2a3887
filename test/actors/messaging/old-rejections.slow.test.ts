import { expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { startActors } from 'maelstate/testing';
import { assign, createMachine, fromPromise, sendTo } from 'xstate';
import { OutboxDispatcher } from '../../../src/actors/messaging/outbox-dispatcher.ts';
import { serve } from 'maelstate/service';
import { pack } from '../../../src/actors/values/serialization.ts';
import {
  type Delivery,
  mayHaveDiscardedRejection,
  noDeliveries,
  recordArrival,
} from '../../../src/actors/store/deliveries.ts';
import { notes } from '../../support/actors/note-machines.ts';

test('a failed sender gets its rejections in order after a restart, even if the receiver has discarded them', async () => {
  let isBroken = true;
  const send = (type: string) => sendTo(actorRef('notes', '1'), { type });
  const payer = createMachine({
    id: 'payer',
    context: { refunds: [] as string[] },
    initial: 'idle',
    on: {
      'maelstate.undelivered': {
        actions: assign({
          refunds: ({ context, event }) => [...context.refunds, event['event'].type],
        }),
      },
    },
    states: {
      idle: {
        on: {
          pay: {
            target: 'mailing',
            actions: [send('first'), send('note'), send('second')] as never,
          },
          flood: { actions: Array.from({ length: 1010 }, () => send('unknown')) as never },
        },
      },
      mailing: {
        invoke: {
          src: fromPromise(async () => {
            if (isBroken) throw new Error('mail is down');
          }),
          onDone: 'idle',
        },
      },
    },
  });
  const { payer: payers, notes: receivers } = startActors({ payer, notes });
  await payers.send('ann', { type: 'pay' });
  await payers.pass(100);
  await payers.send('bob', { type: 'flood' });
  await payers.pass(20_000);
  expect((await payers.get('bob')).context.refunds).toHaveLength(1010);
  expect((await payers.get('ann')).status).toBe('error');

  await payers.restart();
  await payers.pass(10_000);
  isBroken = false;
  await payers.retry('ann');
  await payers.pass(10_000);
  expect((await payers.get('ann')).context.refunds).toEqual(['first', 'second']);
  expect((await receivers.get('1')).context.count).toBe(1);
  expect(await payers.undelivered()).toEqual([]);
});

test('a receiver that has discarded a rejection reports an unknown outcome instead of success', async () => {
  const receiver = await serve(notes, { log: () => {} });
  const post = async (body: object) => {
    const request = { method: 'POST', body: JSON.stringify(body) };
    return (
      await receiver.fetch(new Request('http://127.0.0.1/receive', request), () => true)
    ).json();
  };
  const deliver = (number: number, type: string) =>
    post({
      id: '1',
      key: `s.${number}`,
      stream: 's',
      number,
      hops: 1,
      from: { machine: 'payer', id: 'ann', sessionId: 'x' },
      packed: pack({ type }),
    });
  try {
    await Promise.all(Array.from({ length: 1010 }, (_, index) => deliver(index + 1, 'unknown')));
    await deliver(1011, 'note');
    expect(await deliver(1, 'unknown')).toMatchObject({
      code: 22,
      text: expect.stringContaining('no longer knows'),
    });
    expect(await deliver(1010, 'unknown')).toHaveProperty('refused');
    expect(await deliver(1011, 'note')).toEqual({ type: 'receive_ok', delivery: 's.1011' });
    expect((await receiver.get('1')).context.count).toBe(1);
  } finally {
    await receiver.close();
  }
});

test('every discarded rejection counts as possibly discarded, in any order of arrival', () => {
  let state = noDeliveries;
  const rejected: number[] = [];
  // Multiples of 611 visit the numbers below 1,201 out of order. The last 200 arrivals are the lowest.
  const scattered = Array.from({ length: 1200 }, (_, index) => 200 + (((index + 1) * 611) % 1201));
  for (const number of [...scattered, ...Array.from({ length: 200 }, (_, index) => 200 - index)]) {
    state = recordArrival(state, { stream: 's', number, type: 'a', from: 'b', refusal: 'no' });
    if (rejected.push(number) % 50 > 0) continue;
    const record = state.arrived.get('s')!;
    const discarded = rejected.filter((other) => !(other in record.refused));
    expect(discarded).toHaveLength(Math.max(0, rejected.length - 1000));
    expect(discarded.filter((other) => !mayHaveDiscardedRejection(record, other))).toEqual([]);
    expect(mayHaveDiscardedRejection(record, 1401)).toBe(false);
  }
});

test('an event that an earlier release has resent is delivered, although it has a stored rejection', async () => {
  const rejection = await new Promise((resolve) => {
    const dispatcher = new OutboxDispatcher({
      machine: 'payer',
      log: () => {},
      ask: async (_, { key }) => ({ delivery: key }),
      settle: async (_, __, reason) => (resolve(reason), true),
    });
    const to = { machine: 'notes', id: '1' };
    dispatcher.add('ann', { key: 'new', to, rejection: { key: 'old', reason: 'no' } } as Delivery);
  });
  expect(rejection).toBeUndefined();
});
