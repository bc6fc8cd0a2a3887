import crypto from 'node:crypto';
import timers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { promisify } from 'node:util';
import { describe, expect, it } from '@jest/globals';
import {
  defineProtocol,
  Json,
  type NodeInput,
  type NodeTypes,
  reply,
  replyTo,
  request,
} from 'maelstate';
import { simulate, startNode, type TestedNode } from 'maelstate/testing';
import { setup } from 'xstate';

type Report = (value: unknown) => void;

/**
 * Creates a node that runs `act` for each request and replies with the value that `act` reports.
 */
function createNode(act: (report: Report, input: NodeInput) => unknown) {
  const protocol = defineProtocol({ ask: request({}, { value: Json }) });
  return setup({
    schemas: protocol,
    types: {} as NodeTypes<typeof protocol, NodeInput, { type: 'late'; asked: any; value: Json }>,
  }).createMachine({
    context: ({ input }) => input,
    on: {
      ask: {
        actions: ({ event, self, context }) =>
          void act(
            (value) => self.send({ type: 'late', asked: event, value: value as Json }),
            context,
          ),
      },
      late: {
        actions: replyTo(
          ({ event }) => event.asked,
          ({ event }) => ({ value: event.value }),
        ),
      },
    },
  });
}

const requestValue = async (node: TestedNode) => (await node.ask({ type: 'ask' })).value as any;
const runInNode = (act: (report: Report, input: NodeInput) => unknown, seed = 1) =>
  requestValue(startNode(createNode(act), { seed }));

const EPOCH_MS = Date.UTC(2026, 0, 1);

describe('the sandbox of a simulated node', () => {
  const clocks: [string, (input: NodeInput) => unknown, unknown][] = [
    ['Date.now()', () => Date.now(), EPOCH_MS],
    ['new Date()', () => new Date().toISOString(), '2026-01-01T00:00:00.000Z'],
    ['new Date(0)', () => new Date(0).getTime(), 0],
    ['Date()', () => Date() === new Date(EPOCH_MS).toString(), true],
    ['instanceof Date', () => new Date() instanceof Date && new Date().constructor === Date, true],
    ['now()', ({ now }) => now(), EPOCH_MS],
    ['performance', () => [performance.timeOrigin, performance.now()], [EPOCH_MS, 0]],
    ['process.hrtime()', () => [process.hrtime(), String(process.hrtime.bigint())], [[0, 0], '0']],
    [
      'Intl',
      () => new Intl.DateTimeFormat('en', { timeZone: 'UTC' }).formatToParts().at(-1)?.value,
      '2026',
    ],
  ];

  it.each(clocks)('starts the clock at the simulation epoch: %s', async (_, read, expected) => {
    expect(await runInNode((report, input) => report(read(input)))).toEqual(expected);
  });

  const randomSources: [string, () => unknown][] = [
    ['Math.random', () => Math.random()],
    ['randomUUID', () => [globalThis.crypto.randomUUID(), crypto.randomUUID()]],
    ['getRandomValues', () => [...globalThis.crypto.getRandomValues(new Uint32Array(2))]],
    ['randomBytes', () => [crypto.randomBytes(4).toString('hex'), crypto.randomInt(1e6)]],
  ];

  it.each(randomSources)('derives random values from the seed: %s', async (_, generate) => {
    const firstValue = await runInNode((report) => report(generate()));
    expect(await runInNode((report) => report(generate()))).toEqual(firstValue);
    expect(await runInNode((report) => report(generate()), 2)).not.toEqual(firstValue);
    expect(generate()).not.toEqual(firstValue);
  });

  const timerCases: [string, (report: Report) => unknown, number][] = [
    ['setTimeout', (report) => setTimeout(report, 70, 'late'), 70],
    ['setTimeout of node:timers', (report) => timers.setTimeout(report, 70), 70],
    ['setTimeout without a delay', (report) => setTimeout(report), 1],
    ['setImmediate', (report) => setImmediate(report), 0],
    ['timers/promises', async (report) => report(await timersPromises.setTimeout(70)), 70],
    ['promisify', async (report) => report(await promisify(setTimeout)(70)), 70],
    [
      'setInterval, until it is cleared',
      (report) => {
        let count = 0;
        const timer = setInterval(() => {
          if (++count < 3) return;
          clearInterval(timer);
          report(count);
        }, 20);
      },
      60,
    ],
    [
      'AbortSignal.timeout',
      (report) => AbortSignal.timeout(70).addEventListener('abort', () => report(1)),
      70,
    ],
    [
      'refresh, unref, and numeric timer IDs',
      (report) => {
        const timer = setTimeout(report, 70).unref();
        setTimeout(() => timer.refresh(), 50);
        clearTimeout(Number(setTimeout(report, 10)));
        clearTimeout(`${Number(setTimeout(report, 10))}`);
        if (timer.hasRef()) report('unexpected ref');
      },
      120,
    ],
    [
      'refresh of a cleared timer',
      (report) => {
        const cleared = setTimeout(report, 10);
        clearTimeout(cleared);
        cleared.refresh();
        setTimeout(report, 30);
      },
      30,
    ],
    [
      'nextTick and microtasks',
      (report) => process.nextTick(() => queueMicrotask(() => report(1))),
      0,
    ],
  ];

  it.each(timerCases)('runs timers in simulated time: %s', async (_, wait, ms) => {
    const node = startNode(
      createNode((report) => {
        const startedAt = Date.now();
        wait(() => report(Date.now() - startedAt));
      }),
    );
    const before = performance.now();
    expect(await requestValue(node)).toBe(ms);
    expect(performance.now() - before).toBeLessThan(1000);
  });

  it('stops the node when a timer callback throws, like a real process', async () => {
    const node = startNode(
      createNode(() =>
        setTimeout(() => {
          throw new Error('it was too late');
        }, 10),
      ),
    );
    await expect(requestValue(node)).rejects.toThrow(/Uncaught error: .*it was too late/);
  });

  it('stops only the node that has an unhandled rejection', async () => {
    const protocol = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
    const createFailingNode = (failsAfterMs: number) =>
      setup({
        schemas: protocol,
        types: {} as NodeTypes<typeof protocol, NodeInput>,
      }).createMachine({
        context: ({ input }) => input,
        entry: async () => {
          await timersPromises.setTimeout(failsAfterMs);
          throw new Error('unhandled failure');
        },
        on: { echo: { actions: reply(({ event }) => ({ echo: event.body.echo })) } },
      });
    const run = (failsAfterMs: number) =>
      simulate({ node: createFailingNode(failsAfterMs), workload: 'echo', timeLimit: 3 });
    const [failed, healthy, repeated] = await Promise.all([run(1000), run(60_000), run(1000)]);
    expect([failed.valid, healthy.valid]).toEqual([false, true]);
    expect(failed.summary).toMatch(/Uncaught error: .*unhandled failure\n.*\n.* at .*\.test\.ts/);
    expect(failed.messages.at(-1)?.seconds).toBeCloseTo(1, 0);
    expect(repeated.messages).toEqual(failed.messages);
    await expect(
      requestValue(startNode(createNode(async () => Promise.reject('no error')))),
    ).rejects.toThrow(/Uncaught error: no error/);
  });

  it('leaves the real clock and timers in place for code outside the node', async () => {
    const startedAt = Date.now();
    await requestValue(startNode(createNode((report) => setTimeout(report, 4000, 1))));
    await timersPromises.setTimeout(5);
    expect(Date.now() - startedAt).toBeGreaterThanOrEqual(4);
    expect(Date.now()).toBeLessThan(startedAt + 3000);
    expect(setTimeout(() => {}, 0).constructor.name).toBe('Timeout');
  });
});
