import { expect, test } from '@jest/globals';
import { assign, createMachine, emit, fromPromise } from 'xstate';
import { onBackEnds } from '../../support/actors/on-back-ends.ts';

/** Returns a context that is too deep to be stored once `card` is redacted. */
function createChain() {
  const extend = (end: object) => Array.from({ length: 600 }).reduce((next) => ({ next }), end);
  const card = extend({}) as object;
  return { card, last: extend(card) };
}

onBackEnds((backEnd) => {
  test('a history entry that cannot be encoded fails no request', async () => {
    const machine = createMachine({
      id: 'order',
      context: { count: 0 },
      on: {
        link: { actions: assign(createChain as never) },
        add: { actions: assign({ count: 1 }) },
      },
    });
    const orders = await backEnd.start({ default: machine, redact: ['card'] });
    await Promise.all(['a', 'b', 'c'].map((id) => orders.start(id)));
    const results = await Promise.all([
      orders.send('a', { type: 'add' }),
      orders.send('b', { type: 'link' }),
      orders.send('c', { type: 'add' }),
    ]);
    expect(results.map(({ taken }) => taken)).toEqual([true, true, true]);
    const histories = await Promise.all(['a', 'b', 'c'].map((id) => orders.history(id)));
    expect(histories.map(({ entries }) => entries.length)).toEqual([2, 1, 2]);
    expect(backEnd.logs).toContainEqual(expect.stringMatching(/Cannot record .* actor "b"/));
  });

  test('an emitted error is masked in the history, but not for watchers', async () => {
    const src = fromPromise(() => Promise.reject(new Error('declined, X-Api-Key: 123')));
    const actions = emit(({ event }: any) => ({ type: 'failed', error: event.error }));
    const machine = createMachine({
      id: 'order',
      initial: 'open',
      states: {
        open: { on: { pay: 'paying' } },
        paying: { invoke: { src, onError: { target: 'declined', actions: actions as never } } },
        declined: { type: 'final' },
      },
    });
    const orders = await backEnd.start({ default: machine, redact: ['x-api-key'] });
    await orders.start('a');
    const changes = orders.watch('a');
    await changes.next();
    await orders.send('a', { type: 'pay' });
    const watched = [];
    for await (const { emitted = [] } of changes) watched.push(...emitted);
    expect(watched).toEqual([{ type: 'failed', error: 'declined, X-Api-Key: 123' }]);
    expect((await orders.history('a')).entries.at(-1).emitted).toEqual([
      { type: 'failed', error: 'declined, X-Api-Key: (hidden)' },
    ]);
  });
});
