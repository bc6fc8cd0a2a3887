import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { createMachine, fromPromise, sendTo, setup } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';

const tenant = new AsyncLocalStorage<string>();
const names = ['north', 'east', 'south', 'west'];

test.each(['queued', 'timer', 'delivery'])(
  'a promise keeps the async context of its own request when it is started by: %s',
  async (type) => {
    const seen: Record<string, string | undefined> = {};
    const bill = fromPromise(async ({ input }) => {
      seen[input as string] = tenant.getStore();
      await delay(5);
    });
    const dueAt = Date.now() + 300;
    const invoice = setup({
      actors: { bill },
      delays: { due: () => dueAt - Date.now() },
    }).createMachine({
      id: 'invoice',
      on: { queued: '.billing', timer: '.scheduled' },
      initial: 'draft',
      states: {
        draft: {},
        scheduled: { after: { due: 'billing' } },
        billing: { invoke: { src: 'bill', input: ({ self }) => self.id, onDone: 'billed' } },
        billed: {},
      },
    });
    const shop = createMachine({
      id: 'shop',
      on: {
        delivery: {
          actions: sendTo(({ self }) => actorRef('invoice', self.id), {
            type: 'queued',
          }),
        },
      },
    });
    const limits = { bill: { concurrency: 1 } };
    // An application may start the service during its first request.
    const services = await tenant.run('first', () =>
      serve({ invoice: { default: invoice, limits }, shop }, { log: () => {} }),
    );
    const client = type === 'delivery' ? services.shop : services.invoice;
    await Promise.all(
      names.map((name) => tenant.run(name, () => client.send(name, { type } as never))),
    );
    await waitUntil(() => Object.keys(seen).length >= names.length);
    await services.close();
    expect(seen).toEqual(Object.fromEntries(names.map((name) => [name, name])));
  },
);
