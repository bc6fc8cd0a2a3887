// Usage: close.ts ACTIVITY. Starts a service and an activity, then closes the service. The last
// line of output is the time from the close to the exit, in milliseconds.
import { setTimeout as delay } from 'node:timers/promises';
import { type ServedClient, serve } from 'maelstate/service';
import { fromPromise, setup } from 'xstate';

const DAY_MS = 24 * 3600 * 1000;

const machine = setup({
  actors: {
    long: fromPromise<void>(({ signal }) => delay(DAY_MS, undefined, { signal })),
  },
}).createMachine({
  id: 'order',
  initial: 'idle',
  states: {
    idle: { on: { wait: 'waiting', run: 'running' } },
    waiting: { after: { [DAY_MS]: 'idle' } },
    running: { invoke: { src: 'long' } },
  },
});

type Orders = ServedClient<typeof machine>;
const print = (text: string) => void process.stdout.write(`${text}\n`);

/**
 * The activities that can be in progress when the service closes. The script doesn't await them.
 */
const activities: Record<string, (orders: Orders) => unknown> = {
  timer: (orders) => orders.send('42', { type: 'wait' }),
  promise: (orders) => orders.send('42', { type: 'run' }),
  actor: async (orders) => (await orders.actor('42')).subscribe(),
  watch: async (orders) => {
    for await (const { value } of orders.watch('42')) print(`it is ${String(value)}`);
    print('no more changes');
  },
  waitFor: (orders) => orders.waitFor('42', 'running').catch(({ message }) => print(message)),
  events: async (orders) => {
    const headers = { accept: 'text/event-stream' };
    const { body } = await orders.fetch(
      new Request('http://shop.example/order/42', { headers }),
      () => true,
    );
    for await (const _ of body ?? []);
    print('no more events');
  },
};

const orders = await serve(machine, { log: () => {} });
await orders.start('42');
void activities[process.argv[2] as string]?.(orders);
await delay(100);
const last = orders.send('42', { type: 'wait' }).then(({ value }) => print(`at last ${value}`));
await orders.close();
const closedAt = performance.now();
await last;
process.once('exit', () => print(String(Math.round(performance.now() - closedAt))));
