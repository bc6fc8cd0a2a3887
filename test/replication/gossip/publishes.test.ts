import { describe, expect, it } from '@jest/globals';
import { defineReplicated, Json, lastWriterWins, request, Type } from 'maelstate/gossip';
import { simulate } from 'maelstate/testing';
import broadcast from '../../../machines/broadcast/broadcast.ts';
import fc from '../../support/fast-check.ts';
import { GossipCluster } from '../../support/gossip/cluster.ts';
import { runs } from '../../support/runs.ts';

const node = defineReplicated({
  requests: {
    put: request({ key: Type.String(), value: Type.String() }),
    keys: request({}, { keys: Json }),
  },
  isRead: ({ type }) => type === 'keys',
  value: lastWriterWins<string>(),
  answer: {
    put: (_, { key, value }) => ({ change: { [key]: value }, reply: {} }),
    keys: (map) => ({ reply: { keys: Object.keys(map) } }),
  },
});

/** Starts services whose messages take 1 ms. Only the nodes in `hearing` get the publishes. */
function start(nodeCount: number, hearing: number[], hasDisks = false) {
  const cluster = new GossipCluster(node, { nodeCount, isService: true, hasDisks });
  const tell = (index: number, event: object) => cluster.hosts[index]!.actor!.send(event as never);
  /** The links that have carried entries. */
  const routes = new Set<string>();
  cluster.getDelays = (from, to, body) => {
    if (body.news || body.values) routes.add(`n${from} to n${to}`);
    return [1];
  };
  for (const index of cluster.ids.keys()) {
    cluster.start(index);
    tell(index, { type: 'hearing.changed', hears: hearing.includes(index) });
  }
  cluster.run(10_000);

  function write(writer: number, key: string, receivers = hearing, value = '') {
    cluster.ask(writer, { type: 'put', key, value }, () => {
      const { log, origin } = cluster.hosts[writer]!.actor!.getSnapshot().context;
      const ranges = log.since({ ...log.version(), [origin]: log.count(origin) - 1 });
      for (const receiver of receivers.filter((index) => index !== writer))
        cluster.schedule(1, () =>
          tell(receiver, { type: 'data.loaded', ranges, isPublished: true }),
        );
    });
  }
  const readKeys = (index: number) => cluster.ask(index, { type: 'keys' }).keys.toSorted();
  return { cluster, tell, routes, write, readKeys };
}

describe('the links of services that publish their writes', () => {
  it.each([false, true])('carry no entries if every publish arrives (disks: %s)', (hasDisks) => {
    const { cluster, routes, write, readKeys } = start(4, [0, 1, 2, 3], hasDisks);
    for (let index = 0; index < 300; index++) {
      write(index % 4, `${index}`);
      cluster.run(17);
    }
    cluster.run(5000);
    expect([readKeys(1).length, [...routes]]).toEqual([300, []]);
  });

  it.each([[[0, 2]], [[1, 2]], [[]]])('meet the staleness if only nodes %j hear', (hearing) => {
    const { cluster, write, readKeys } = start(3, hearing);
    write(2, 'key');
    cluster.run(600);
    expect([0, 1].map(readKeys)).toEqual([['key'], ['key']]);
  });

  it('meet the staleness after a node has stopped hearing', () => {
    const { cluster, tell, write, readKeys } = start(3, [0, 1, 2]);
    write(2, 'missed', [0]);
    tell(1, { type: 'hearing.changed', hears: false });
    cluster.run(600);
    expect(readKeys(1)).toEqual(['missed']);
  });

  it('meet the staleness after a writer has skipped a publish', () => {
    const { cluster, tell, write, readKeys } = start(3, [0, 1, 2]);
    write(2, 'skipped', []);
    tell(2, { type: 'publish.skipped' });
    cluster.run(600);
    expect(readKeys(1)).toEqual(['skipped']);
  });

  it('repair any lost publishes within four seconds, also during a stream of writes', () => {
    const anyNode = fc.nat(3);
    const anyWrite = fc.tuple(anyNode, fc.subarray([0, 1, 2, 3]), fc.constantFrom(3, 100, 900));
    const property = fc.property(fc.array(anyWrite, { minLength: 1 }), anyNode, (writes, busy) => {
      const { cluster, write, readKeys } = start(4, [0, 1, 2, 3]);
      for (const [index, [writer, receivers, waitMs]] of writes.entries()) {
        write(writer, `key${index}`, receivers);
        cluster.run(waitMs);
      }
      for (let count = 0; count < 80; count++) {
        write(busy, 'busy');
        cluster.run(50);
      }
      const keys = ['busy', ...writes.map((_, index) => `key${index}`)].toSorted();
      expect([0, 1, 2, 3].map(readKeys)).toEqual([keys, keys, keys, keys]);
    });
    fc.assert(property, { numRuns: runs(25) });
  });

  it.each([
    ['single writes', false, 10],
    ['single writes', true, 10],
    ['full batches', false, 600_000],
    ['full batches', true, 600_000],
  ])('never send %s back to their sender (disks: %s)', (_, hasDisks, length) => {
    const { cluster, routes, write } = start(3, [], hasDisks);
    for (let index = 0; index < 20; index++) {
      write(2, `${index}`, [], 'x'.repeat(length));
      if (index % 4 === 0) cluster.run(20);
    }
    cluster.run(10_000);
    expect([cluster.getStatus(1).entries, [...routes]]).toEqual([20, ['n2 to n0', 'n0 to n1']]);
  });
});

it('a map copies the entries after a gap only on request, and only once', () => {
  const { cluster, tell, readKeys } = start(1, [0]);
  const ranges = [
    { origin: 'n9:1', upTo: 5, values: [{ time: 1, by: 'n9:1', writes: [['a', '']] }] },
  ];
  tell(0, { type: 'data.loaded', ranges });
  expect(readKeys(0)).toEqual([]);
  for (const _ of [1, 2]) tell(0, { type: 'data.loaded', ranges, copiesAfterGaps: true });
  expect([readKeys(0), cluster.getStatus(0).entries]).toEqual([['a'], 1]);
});

it('a simulated node with asService delivers a write in one hop, and repairs lost publishes', async () => {
  const test = {
    node: broadcast,
    workload: 'broadcast',
    nodeCount: 5,
    timeLimit: 4,
    rate: 20,
  } as const;
  const options = { asService: true };
  const { results } = await simulate({ ...test, options, latency: 50, seed: 1 });
  expect((results.workload as any)['stable-latencies'][1]).toBeLessThanOrEqual(50);
  const { valid } = await simulate({
    ...test,
    options,
    nemesis: ['partition', 'loss'],
    nemesisInterval: 1,
  });
  expect(valid).toBe(true);
});

it('a follower with a disk keeps an entry of its hub that follows a gap', () => {
  const { cluster, tell, readKeys } = start(2, [], true);
  const write = { time: 2, by: 'n0:gone', writes: [['late', '']] };
  const news = [{ origin: 'n0:gone', upTo: 2, values: [write] }];
  const body = { type: 'gossip', seq: 1, ack: 0, follows: true, news };
  tell(1, { type: 'gossip', src: 'n0', dest: 'n1', body });
  cluster.run(1000);
  expect(readKeys(1)).toEqual(['late']);
});
