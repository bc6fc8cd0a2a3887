import { expect, test } from '@jest/globals';
import {
  counter,
  defineReplicated,
  growingSet,
  Json,
  lastWriterWins,
  type ReplicatedValue,
  request,
} from 'maelstate/gossip';
import { startNode } from 'maelstate/testing';
import { sum } from '../../support/gossip/sum.ts';

/** Delivers ranges that each end with an origin's second entry, and returns the node's value. */
async function receive(value: ReplicatedValue<any, any>, ...ranges: Json[][]) {
  const node = startNode(
    defineReplicated({
      requests: { read: request({}, { current: Json }) },
      value,
      answer: { read: (current) => ({ reply: { current } }) },
    }),
  );
  for (const [index, values] of ranges.entries()) {
    const news = [{ origin: 'n1:1', upTo: 2, values }];
    await node.tell({ type: 'gossip', seq: index + 1, ack: 0, follows: true, news }, 'n1');
  }
  return (await node.ask({ type: 'read' })).current;
}

test('a custom value applies an entry once if it first arrives after a gap', async () => {
  expect(await receive(sum, [10], [1, 10])).toBe(11);
});

test('sets and registers keep an entry that arrives after a gap', async () => {
  expect(await receive(growingSet, [10])).toEqual([10]);
  const write = { time: 2, by: 'n1:1', writes: [['x', 10]] };
  expect(await receive(lastWriterWins(), [write])).toEqual({ x: 10 });
});

test.each<[Json]>([['ann'], ['7'], [null], [[7]], [{ time: 1 }]])(
  'a counter treats the entry %j as 0',
  async (entry) => {
    expect(await receive(counter, [entry])).toBe(0);
  },
);
