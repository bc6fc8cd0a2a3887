import { expect, it } from '@jest/globals';
import { defineReplicated, Json, lastWriterWins, request, Type } from 'maelstate/gossip';
import { startNode } from 'maelstate/testing';
import fc from '../../../support/fast-check.ts';
import { GossipCluster } from '../../../support/gossip/cluster.ts';
import { runs } from '../../../support/runs.ts';

const Step = { key: Type.String(), text: Type.String() };

const lists = defineReplicated({
  requests: {
    put: request(Step),
    copy: request(Step),
    spoil: request(Step),
    pad: request(),
    get: request({}, { map: Json }),
  },
  isRead: ({ type }) => type === 'get',
  value: lastWriterWins<{ items: string[] } | string>(),
  answer: {
    put: (_, { key, text }) => ({ change: { [key]: { items: [text] } }, reply: {} }),
    copy: (map, { key }) => ({ change: { [key]: map['shared']! }, reply: {} }),
    spoil(map, { key, text }) {
      Object(map[key]).items?.push(text);
      return { reply: {} };
    },
    pad: () => ({ change: { padding: 'x'.repeat(100_000) }, reply: {} }),
    get: (map) => ({ reply: { map: { ...map, padding: undefined } as never } }),
  },
});

const anyStep = fc.record({
  type: fc.constantFrom('put', 'copy', 'spoil', 'spoil'),
  key: fc.constantFrom('a', 'b'),
  text: fc.string({ unit: 'binary', maxLength: 300, size: 'max' }),
});

it('a change in place reaches neither the disk nor a peer with a state', () => {
  const property = fc.property(fc.array(anyStep, { minLength: 5 }), (steps) => {
    const options = { nodeCount: 2, hasDisks: true, isService: true, memoryLimit: 4e6 };
    const cluster = new GossipCluster(lists, options);
    cluster.start(0);
    const read = (node: number) => cluster.ask(node, { type: 'get' }).map;
    const written: Record<string, unknown> = {};
    for (const { type, key, text } of [{ type: 'put', key: 'shared', text: '' }, ...steps]) {
      if (type === 'put') written[key] = { items: [text] };
      if (type === 'copy') written[key] = read(0).shared;
      cluster.ask(0, { type, key, text });
      cluster.run(5);
    }
    for (let count = 0; count < 6; count++) cluster.ask(0, { type: 'pad' });
    cluster.start(1);
    cluster.run(5000);
    expect(cluster.hosts[0]!.snapshot).toContain('maelstate.map');
    cluster.start(0);
    expect([read(0), read(1)]).toEqual([written, written]);
  });
  fc.assert(property, { numRuns: runs(15, 500) });
});

it("a node without a disk or peers can hold a value that isn't JSON", async () => {
  const node = startNode(
    defineReplicated({
      requests: { add: request({}, { previous: Type.String() }) },
      value: lastWriterWins<any>(),
      answer: {
        add: ({ total = { count: 0n } }) => ({
          change: { total: { count: total.count + 1n } },
          reply: { previous: String(total.count) },
        }),
      },
    }),
    { nodeIds: ['n0'] },
  );
  await node.ask({ type: 'add' });
  expect(await node.ask({ type: 'add' })).toMatchObject({ previous: '1' });
});
