import { expect, it } from '@jest/globals';
import { SIMULATION_EPOCH_MS } from '../../../../src/harness/cluster/time/clock.ts';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import broadcastNode from '../../../../machines/broadcast/broadcast.ts';
import fc from '../../../support/fast-check.ts';
import { runs } from '../../../support/runs.ts';
import { traceFormat, traceProgram } from './traced-run.ts';
import {
  DIGEST_FORMATS,
  extend,
  flood,
  HIDDEN_FORMATS,
  MISLEADING_FORMATS,
  plain,
  VISIBLE_FORMATS,
} from './wire-formats.ts';

/** Lists the times in a report that contradict what the nodes recorded, to the millisecond. */
function findFalseTimes({ values, lives, run }: Awaited<ReturnType<typeof traceFormat>>) {
  const zeroMs = SIMULATION_EPOCH_MS + run.loadBeganAt / 1e6;
  return values.flatMap(({ text, invokedAt, delays, isBound }) =>
    delays.flatMap((delay, index) => {
      const ownLives = lives.filter(({ id }) => id === `n${index}`);
      const storedAt = ownLives.map((life) => life.storedAt.get(Number(text)) ?? Infinity);
      const truth = Math.min(...storedAt) - zeroMs;
      const stated = delay === null ? Infinity : (invokedAt + delay) / 1000;
      const isTrue =
        stated === truth || (stated > truth - 1.01 && (isBound || stated < truth + 1.01));
      return isTrue ? [] : [{ text, node: index, stated, truth, isBound }];
    }),
  );
}

it.each(Object.entries(VISIBLE_FORMATS))(
  'a report gives exact times for values in %s',
  async (_, format) => {
    const traced = await traceFormat(format);
    expect(traced.values.length).toBeGreaterThan(20);
    expect(traced.values.filter(({ isBound, delays }) => isBound || delays.includes(null))).toEqual(
      [],
    );
    expect(findFalseTimes(traced)).toEqual([]);
  },
);

it.each(Object.entries({ ...HIDDEN_FORMATS, ...DIGEST_FORMATS, ...MISLEADING_FORMATS }))(
  'a report gives true upper bounds for values in %s',
  async (_, format) => {
    const traced = await traceFormat(format);
    expect(traced.values.length).toBeGreaterThan(20);
    expect(
      traced.values.filter(({ isBound, delays }) => !isBound || delays.includes(null)),
    ).toEqual([]);
    expect(findFalseTimes(traced)).toEqual([]);
  },
);

it.each(Object.entries(DIGEST_FORMATS))(
  'a report gives true times for values in %s, however few reads contradict the digest',
  async (_, format) => {
    const property = fc.asyncProperty(
      fc.nat(),
      fc.constantFrom(1, 10, 50),
      async (seed, latency) => {
        const traced = await traceFormat(format, { seed, latency, nodeCount: 3, rate: 3 });
        expect(findFalseTimes(traced)).toEqual([]);
      },
    );
    await fc.assert(property, { numRuns: runs(6, 200) });
  },
  600_000,
);

it('every time in a report is true, for any format, cluster, and faults', async () => {
  const formats = { ...VISIBLE_FORMATS, ...HIDDEN_FORMATS };
  const options = fc.record({
    seed: fc.nat(),
    nodeCount: fc.integer({ min: 2, max: 5 }),
    topology: fc.constantFrom('line', 'total', 'grid'),
    latency: fc.constantFrom(30, 100),
    latencyDist: fc.constantFrom('constant', 'exponential'),
    nemesis: fc.subarray(['partition', 'loss', 'duplicate', 'reorder', 'kill', 'pause'] as const, {
      maxLength: 2,
    }),
    nemesisInterval: fc.constant(1),
    concurrency: fc.constant('4n'),
    rate: fc.constant(40),
  });
  const property = fc.asyncProperty(
    fc.constantFrom(...Object.keys(formats)),
    options,
    async (name, changes) => {
      expect(findFalseTimes(await traceFormat(formats[name]!, changes as never))).toEqual([]);
    },
  );
  await fc.assert(property, { numRuns: runs(15, 600) });
}, 600_000);

it('the version vectors of the broadcast node leave its times exact', async () => {
  const schedule = [{ kind: 'kill' as const, nodes: ['n2'], from: 0.8, to: 2.2 }];
  const { values } = await traceProgram(parseNodeArguments(broadcastNode, []), {
    schedule,
    nodeCount: 5,
    latency: 50,
  });
  expect(values.length).toBeGreaterThan(20);
  expect(values.filter(({ isBound }) => isBound)).toEqual([]);
});

it('the runs of integers of a busy broadcast node leave its times exact', async () => {
  const changes = { nodeCount: 10, rate: 100, latency: 100, timeLimit: 3 };
  const { values } = await traceProgram(parseNodeArguments(broadcastNode, []), changes);
  expect(values.length).toBeGreaterThan(100);
  expect(values.filter(({ isBound }) => isBound)).toEqual([]);
});

it('the syncs of a durable broadcast node leave its times exact', async () => {
  const changes = { disk: 'keep', rate: 400, concurrency: '4n', latency: 20 } as const;
  const { values } = await traceProgram(parseNodeArguments(broadcastNode, []), changes);
  expect(values.length).toBeGreaterThan(20);
  expect(values.filter(({ isBound }) => isBound)).toEqual([]);
});

it('a durable broadcast node that drops values after a gap leaves the other times exact', async () => {
  const changes = { disk: 'keep', rate: 40, nemesis: ['loss'], timeLimit: 20, nodeCount: 5 } as any;
  const { values } = await traceProgram(parseNodeArguments(broadcastNode, []), changes);
  const bounds = values.filter(({ isBound }) => isBound);
  expect(bounds.length).toBeGreaterThan(0);
  expect(bounds.length).toBeLessThan(values.length / 4);
});

it('only a value that an undecided field listed early has a bound', async () => {
  const format = extend(flood(...plain), (self) => ({
    broadcast: ({ message }) => message === 6 && self.send(self.peers, { type: 'status', last: 6 }),
  }));
  const operations = [5, 6, 7].map((value, index) => ({
    time: index * 5e8,
    worker: 0,
    f: 'broadcast',
    value,
  }));
  const traced = await traceFormat(format, { operations });
  expect(traced.values.map(({ isBound = false }) => isBound)).toEqual([false, true, false]);
  expect(findFalseTimes(traced)).toEqual([]);
});
