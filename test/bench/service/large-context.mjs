// Runs a durable actor with a context of the given size. `contexts.mjs` forks it with the arguments
// CHECKOUT BYTES SHAPE WORK. Each message is a number of events to send. The reply has the CPU time
// and the peak memory since the start, so the work of background threads between messages counts too.
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const [checkout, bytes, shape, work] = process.argv.slice(2);
const load = createRequire(join(checkout, 'package.json'));
const { serve } = await import(load.resolve('maelstate/service'));
const { assign, createMachine, fromCallback, fromPromise } = load('xstate');

/** Each item is about 80 characters of JSON. */
const createItems = (getNote = (index) => `a thing that is called ${index}`) =>
  Array.from({ length: Number(bytes) / 80 }, (_, index) => ({
    id: `item-${index}`,
    note: getNote(index),
    price: index * 1.5,
    isNew: index % 2 === 0,
  }));
const shapes = {
  list: createItems,
  dates: () => createItems((index) => new Date(1.7e12 + index * 61_234)),
  nested: () => createItems((index) => ({ by: { id: index }, tags: ['a'] })),
  record: () => Object.fromEntries(createItems().map((item) => [item.id, item])),
  map: () => new Map(createItems().map((item) => [item.id, item])),
  frozen: () => Object.freeze(createItems().map(Object.freeze)),
  numbers: () => Array.from({ length: Number(bytes) / 7 }, (_, index) => 100_000 + index),
  text: () => 'a thing '.repeat(Number(bytes) / 8),
};

const up = assign({ count: ({ context }) => context.count + 1, last: ({ event }) => event.text });
const append = assign({
  items: ({ context }) => [...context.items.slice(1), { id: context.count }],
});
const input = ({ context }) => ({ count: context.count });
const works = {
  assign: { on: { up: { actions: up } } },
  append: { on: { up: { actions: [up, append] } } },
  action: { on: { up: { actions: [up, ({ context }) => context.count] } } },
  callback: { invoke: { src: fromCallback(() => () => {}), input }, on: { up: { actions: up } } },
  promise: {
    initial: 'idle',
    states: {
      idle: { on: { up: { target: 'busy', actions: up } } },
      busy: { invoke: { src: fromPromise(async () => {}), input, onDone: 'idle' }, on: { up: {} } },
    },
  },
};
const context = { count: 0, items: shapes[shape](), last: '' };
const machine = createMachine({ id: 'basket', context, ...works[work] });

const dataDir = mkdtempSync(join(process.env.BENCH_DIR ?? tmpdir(), 'context-'));
const baskets = await serve(machine, { dataDir, log: () => {} });
process.on('message', async (count) => {
  for (let remaining = count; remaining > 0; remaining--)
    await baskets.send('1', { type: 'up', text: `${remaining}` });
  const { userCPUTime, systemCPUTime, maxRSS } = process.resourceUsage();
  process.send({ microseconds: userCPUTime + systemCPUTime, peakMiB: maxRSS / 1024 });
});
process.once('disconnect', async () => {
  await baskets.close();
  rmSync(dataDir, { recursive: true });
  process.exit();
});
process.send('ready');
