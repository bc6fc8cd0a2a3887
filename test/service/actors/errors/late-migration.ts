// An application whose `migrate` hook throws until a table has loaded. It prints its active actors before and after that.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';

const options = { ...(JSON.parse(process.argv[2]!) as object), log() {}, totalTimeoutMs: 60_000 };
const first = await serve(createMachine({ id: 'order', version: '1' }), options);
for (const id of ['a', 'b', 'c']) await first.start(id);
await first.close();

const tables: { prices?: { tea: number } } = {};
const migrate = () => ({ context: { price: tables.prices!.tea } });
const orders = await serve(
  { default: createMachine({ id: 'order', version: '2' }), migrate },
  options,
);

async function list(status: 'active' | 'waiting') {
  const ids = [];
  for await (const { id } of orders.list({ status })) ids.push(id);
  return ids;
}

while ((await list('waiting')).length < 3) await sleep(50);
const before = await list('active');
tables.prices = { tea: 3 };
process.stdout.write(JSON.stringify({ before, after: await list('active') }));
await orders.close();
