import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { onBackEnds } from '../../../support/actors/on-back-ends.ts';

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
});
