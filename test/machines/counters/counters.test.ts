import { describe, expect, it } from '@jest/globals';
import { nodeInput, startNode } from 'maelstate/testing';
import { createActor } from 'xstate';
import gCounter from '../../../machines/g-counter/g-counter.ts';
import pnCounter from '../../../machines/pn-counter/pn-counter.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import { describeClientSpecification } from '../../support/client-specification.ts';

const read = {
  body: { type: 'read' },
  serve: (kept: number) => ({ kept, reply: { type: 'read_ok', value: kept } }),
};
const add = (delta: number) => ({
  body: { type: 'add', delta },
  serve: (kept: number) => ({ kept: kept + delta, reply: { type: 'add_ok' } }),
});

describeClientSpecification({
  node: gCounter,
  start: 0,
  requests: { read, addOne: add(1), addZero: add(0) },
  malformed: { type: 'add', delta: -1 },
});

describeClientSpecification({
  node: pnCounter,
  start: 0,
  requests: { read, addOne: add(1), subtractOne: add(-1) },
  malformed: { type: 'add', delta: 1.5 },
});

const createGossip = (seq: number, upTo: number, sum: number) => ({
  type: 'gossip',
  seq,
  ack: 0,
  follows: true,
  news: [{ origin: 'n1:20', upTo, values: [sum] }],
});

describe('a counter', () => {
  it('counts each gossiped update once, even if it is duplicated or reordered', async () => {
    const node = startNode(pnCounter);
    for (const message of [createGossip(2, 2, 5), createGossip(1, 1, 3), createGossip(2, 2, 5)])
      await node.tell(message);
    expect(await node.ask({ type: 'read' })).toMatchObject({ value: 5 });
    await node.tell(createGossip(3, 3, -1));
    await node.ask({ type: 'add', delta: 10 });
    expect(await node.ask({ type: 'read' })).toMatchObject({ value: 9 });
  });

  it('gossips and snapshots only one sum per origin, regardless of the number of increments', () => {
    const { machine } = parseNodeArguments(gCounter, []);
    const actor = createActor(machine, { input: nodeInput({ kept: { records: [] } }) });
    const snapshots: unknown[] = [];
    actor.on('disk.snapshot', ({ snapshot }) => snapshots.push(snapshot));
    actor.start();
    const count = 60_000;
    for (let upTo = 1; upTo <= count; upTo++) {
      const body = { type: 'add', msg_id: upTo, delta: 2 };
      actor.send({ type: 'add', src: 'c1', dest: 'n0', body });
      if (upTo % 1000 === 0) actor.send({ type: 'disk.synced', upTo });
    }
    const { log, origin } = actor.getSnapshot().context;
    expect(log.since({})).toEqual([{ origin, upTo: count, values: [2 * count] }]);
    expect(snapshots).toEqual([[expect.objectContaining({ origin })]]);
    actor.stop();
  });
});
