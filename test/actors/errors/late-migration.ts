// An application whose migration step throws until a table has loaded. It counts its active actors before and after that.
// Its first five actors can never be migrated, and the others fill more than a page.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';

const options = { ...(JSON.parse(process.argv[2]!) as object), log() {}, totalTimeoutMs: 60_000 };
const order = createMachine({
  id: 'order',
  version: '1',
  context: ({ input }) => ({ isCorrupt: input === true }),
});
const first = await serve({ default: order }, options);
const ACTORS = 1006;
await Promise.all(
  Array.from({ length: ACTORS }, (_, index) => first.start(`${1000 + index}`, index < 5)),
);
await first.close();

const tables: { prices?: { tea: number } } = {};
const addPrice = ({ context }: any) => {
  if (context.isCorrupt) throw new Error('corrupt');
  return { context: { price: tables.prices!.tea } };
};
const orders = await serve(
  { default: createMachine({ id: 'order', version: '2' }), migrate: { 2: addPrice } },
  options,
);

async function count(status: 'active' | 'waiting') {
  const ids = [];
  for await (const { id } of orders.list({ status })) ids.push(id);
  return ids.length;
}

while ((await count('waiting')) < ACTORS) await sleep(50);
const before = await count('active');
tables.prices = { tea: 3 };
process.stdout.write(JSON.stringify({ before, after: await count('active') }));
await orders.close();
