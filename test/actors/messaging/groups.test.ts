import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine, sendTo } from 'xstate';
import cart from '../../support/actors/cart.ts';
import { waitUntil } from '../../support/wait-until.ts';

const addTea = { type: 'add', item: 'tea' };
const buyer = createMachine({
  id: 'buyer',
  entry: sendTo(() => ({ machine: 'cart', id: 'main' }) as any, addTea),
});
const log = () => {};
const onDisk = () => ({ log, dataDir: mkdtempSync(join(tmpdir(), 'groups-')) });

test.each([
  ['another group', async () => (await serve({ cart }, onDisk())).cart],
  ['a single service', () => serve(cart, onDisk())],
  ['a service in memory', () => serve(cart, { log })],
])('an event waits for a stopped member of its group instead of going to %s', async (_, start) => {
  const other = await start();
  const options = onDisk();
  const shop = await serve({ buyer, cart }, options);
  let restarted: typeof other | undefined;
  try {
    await Promise.all([other.start('main'), shop.cart.start('main')]);
    await shop.cart.close();
    await shop.buyer.start('ann');
    await other.get('main');
    restarted = await serve(cart, { log, dataDir: join(options.dataDir, 'cart') });
    const carts = [restarted, other];
    const listItems = () =>
      Promise.all(carts.map(async (client) => (await client.get('main')).context.items));
    await waitUntil(async () => (await listItems()).flat().length > 0, 'the event arrives');
    expect(await listItems()).toEqual([['tea'], []]);
  } finally {
    await Promise.all([shop.close(), other.close(), restarted?.close()]);
  }
});
