import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { actorRef, connect } from 'maelstate/client';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { type AnyActorRef, assign, sendTo, setup } from 'xstate';
import type marketOrder from '../../examples/marketplace/order.ts';
import { findFreePort } from '../../support/free-port.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';

const quiet = { log: () => {} };

const warehouse = setup({
  types: {
    context: {} as { stock: number },
    events: {} as { type: 'reserve'; from: AnyActorRef },
  },
}).createMachine({
  id: 'warehouse',
  context: { stock: 2 },
  on: {
    reserve: [
      {
        guard: ({ context }) => context.stock > 0,
        actions: [
          assign({ stock: ({ context }) => context.stock - 1 }),
          sendTo(({ event }) => event.from, { type: 'reserved' }),
        ],
      },
      { actions: sendTo(({ event }) => event.from, { type: 'refused' }) },
    ],
  },
});

const order = setup({
  types: { events: {} as { type: 'checkout' } | { type: 'reserved' } | { type: 'refused' } },
}).createMachine({
  id: 'order',
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'reserving' } },
    reserving: {
      entry: sendTo(actorRef<typeof warehouse>('warehouse', 'w1'), ({ self }) => ({
        type: 'reserve',
        from: self,
      })),
      on: { reserved: 'reserved', refused: 'refused' },
    },
    reserved: {},
    refused: {},
  },
});

test('a warehouse actor replies to the order that sent each reservation', async () => {
  const shop = await serve({ order, warehouse }, quiet);
  await Promise.all(['1', '2', '3'].map((id) => shop.order.send(id, { type: 'checkout' })));
  const outcomes = ['1', '2', '3'].map(async (id) => {
    for await (const { value } of shop.order.watch(id)) {
      if (value === 'reserved' || value === 'refused') return value;
    }
    return 'none';
  });
  expect((await Promise.all(outcomes)).toSorted()).toEqual(['refused', 'reserved', 'reserved']);
  expect(await shop.warehouse.get('w1')).toMatchObject({ context: { stock: 0 } });
  await shop.close();
});

test('startActors runs several machines with one simulated process and clock', async () => {
  const shop = startActors({ order, warehouse });
  await shop.order.send('1', { type: 'checkout' });
  expect(await shop.order.waitFor('1', 'reserved')).toMatchObject({ value: 'reserved' });
  await shop.warehouse.restart();
  expect(await shop.order.get('1')).toMatchObject({ value: 'reserved' });
  await shop.order.send('2', { type: 'checkout' });
  await shop.order.restart();
  await shop.order.waitFor('2', 'reserved');
  expect(await shop.warehouse.get('w1')).toMatchObject({ context: { stock: 0 } });
});

test('machines in separate processes reach each other through their configured URLs', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'apart-'));
  const names = ['order', 'shipment', 'warehouse'];
  const ports = await Promise.all(names.map(findFreePort));
  const addresses = names.map((name, index) => `${name}=http://127.0.0.1:${ports[index]}`);
  const nodes = names.map((name, index) => {
    const file = buildOnce(join(import.meta.dirname, `../../examples/marketplace/${name}.ts`));
    const args = ['--port', String(ports[index]), '--data-dir', join(dataDir, name)];
    return new ServiceProcess(file, [...args, '--remotes', addresses.join(',')]);
  });
  const request = async (name: string, id: string, method: string, body: object) => {
    const address = `http://127.0.0.1:${ports[names.indexOf(name)]}/${name}/${id}`;
    await fetch(address, { method, body: JSON.stringify(body) });
  };
  await Promise.all(nodes.map((node) => node.ready()));
  await request('warehouse', 'berlin', 'PUT', { stock: 1 });
  await request('order', '1', 'POST', { type: 'buy', city: 'berlin' });
  const orders = await connect<typeof marketOrder>('order', {
    address: `http://127.0.0.1:${ports[0]}`,
  });
  expect(await orders.waitFor('1', 'delivered')).toMatchObject({ value: 'delivered' });
  await orders.close();
  await Promise.all(nodes.map((node) => node.end()));
  rmSync(dataDir, { recursive: true });
}, 60_000);
