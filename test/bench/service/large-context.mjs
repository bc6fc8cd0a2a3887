// Prints the CPU time per event and the peak memory, as JSON, for a durable actor with a context of
// the given size. `actors.mjs` runs it as `node large-context.mjs CHECKOUT BYTES CLIENTS [dates]`.
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const [checkout, bytes, clients = 1, contents] = process.argv.slice(2);
const load = createRequire(join(checkout, 'package.json'));
const { serve } = await import(load.resolve('maelstate/service'));
const { assign, createMachine } = load('xstate');

/** Each item is about 80 characters of JSON. */
const items = Array.from({ length: Number(bytes) / 80 }, (_, index) => ({
  id: `item-${index}`,
  note:
    contents === 'dates' ? new Date(1.7e12 + index * 61_234) : `a thing that is called ${index}`,
  price: index * 1.5,
  isNew: index % 2 === 0,
}));
const up = assign({ count: ({ context }) => context.count + 1, last: ({ event }) => event.text });
const machine = createMachine({
  id: 'basket',
  context: { count: 0, items, last: '' },
  on: { up: { actions: up } },
});

const dataDir = mkdtempSync(join(process.env.BENCH_DIR ?? tmpdir(), 'context-'));
const baskets = await serve(machine, { dataDir, log: () => {} });
const sendSequentially = async (id, times) => {
  for (let remaining = times; remaining > 0; remaining--)
    await baskets.send(id, { type: 'up', text: `${remaining}` });
};
const send = (times) =>
  Promise.all(
    Array.from({ length: clients }, (_, id) => sendSequentially(`${id}`, times / clients)),
  );
const times = Math.round(30_000_000 / (15_000 + Number(bytes))) * Math.min(clients, 16);
await send(times / 4);
const before = process.cpuUsage();
await send(times);
const { user, system } = process.cpuUsage(before);
const peakMiB = process.resourceUsage().maxRSS / 1024;
process.stdout.write(JSON.stringify({ microseconds: (user + system) / times, peakMiB }));
await baskets.close();
rmSync(dataDir, { recursive: true });
process.exit();
