import { expect, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { assign, createMachine, fromPromise } from 'xstate';
import { RejectedWriteError } from '../../../src/actors/host/environment/actor-writer.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import { ActorHostFixture, createDeferred } from '../../support/actors/actor-host-fixture.ts';

function createShop() {
  const charge = createDeferred<void>();
  const machine = createMachine({
    id: 'order',
    initial: 'cart',
    states: {
      cart: {
        on: {
          pay: 'paying',
          hold: 'held',
          explode: {
            actions: assign(() => {
              throw new Error('invalid order');
            }),
          },
        },
      },
      paying: {
        invoke: { src: fromPromise(() => charge.promise), onDone: 'paid', onError: 'declined' },
      },
      held: { after: { 100: 'released' } },
      paid: {},
      declined: {},
      released: {},
    },
  });
  return { fixture: new ActorHostFixture(machine), charge };
}

const unrecognized = new TypeError('socket is undefined');

const temporaryErrors: [name: string, error: Error, reason: string][] = [
  ['an unrecognized error', unrecognized, 'crash'],
  ['a timeout', new RpcError('timeout', 'no response'), 'timeout'],
  ['a lock timeout', new RpcError('temporarily-unavailable', 'locked'), 'temporarily-unavailable'],
];

test.each([...temporaryErrors, ['a rejected row', new RejectedWriteError('no'), 'abort']])(
  'after %s, a command gets the matching error code',
  async (_, error, reason) => {
    const { fixture } = createShop();
    await fixture.start('stopped');
    await fixture.end('stopped');
    fixture.writeError = error;
    await expect(fixture.send('new', { type: 'pay' })).rejects.toMatchObject({ reason });
    await expect(fixture.end('stopped')).rejects.toMatchObject({ reason });
  },
);

test.each(temporaryErrors)(
  'after %s, the results of a promise and a timer are stored later',
  async (_, error) => {
    const { fixture, charge } = createShop();
    await fixture.send('promise', { type: 'pay' });
    await fixture.send('timer', { type: 'hold' });
    fixture.writeError = error;
    charge.resolve();
    await fixture.pass(200);
    fixture.writeError = undefined;
    await fixture.pass(2000);
    expect(fixture.view('promise')).toMatchObject({ status: 'active', value: 'paid' });
    expect(fixture.view('timer')).toMatchObject({ status: 'active', value: 'released' });
  },
);

test('a delivery is not rejected after an unrecognized error', async () => {
  const { fixture } = createShop();
  fixture.writeError = unrecognized;
  const delivery = fixture.host.serve({
    type: 'receive',
    id: '1',
    key: 'stream.1',
    stream: 'stream',
    number: 1,
    hops: 1,
    from: { machine: 'shop', id: '1', sessionId: 'x' },
    packed: pack({ type: 'pay' }),
  });
  await expect(delivery).rejects.toMatchObject({ isDefinite: false });
});

test('a failed write does not become the reason for rejecting a delivery', async () => {
  const { fixture } = createShop();
  const deliver = () =>
    fixture.host.serve({
      type: 'receive',
      id: '1',
      sessionId: 'deleted',
      key: 'stream.1',
      stream: 'stream',
      number: 1,
      hops: 1,
      from: { machine: 'shop', id: '1', sessionId: 'x' },
      packed: pack({ type: 'pay' }),
    });
  fixture.writeError = new RpcError('temporarily-unavailable', 'locked');
  const delivery = deliver();
  await Promise.resolve(); // Only the first write fails.
  fixture.writeError = undefined;
  await expect(delivery).rejects.toMatchObject({ reason: 'temporarily-unavailable' });
  expect(await deliver()).toMatchObject({ refused: 'Actor order/1 no longer exists' });
});

test.each([
  { key: 'key', hasSource: false },
  { key: 'key', hasSource: true },
  { key: undefined, hasSource: false },
  { key: undefined, hasSource: true },
])('a former owner reports no definite error, with %j', async ({ key, hasSource }) => {
  const { fixture } = createShop();
  if (hasSource) {
    fixture.source = {
      minStallMs: 1000,
      pin: () => undefined,
      unpin() {},
      hold: (_, work) => work(),
      deduplicate: (_, run) => run(),
    };
  }
  for (const [request, reason] of [
    [() => fixture.send('1', { type: 'explode' }, key), 'abort'],
    [() => fixture.end('1', key), 'key-does-not-exist'],
  ] as const) {
    fixture.restart();
    await expect(request()).rejects.toMatchObject({ reason });
    fixture.loseOwnership();
    await expect(request()).rejects.toMatchObject({ isDefinite: false });
  }
});
