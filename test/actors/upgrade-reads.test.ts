import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';

const createOrder = (state: string) =>
  createMachine({
    id: 'order',
    initial: state,
    states: { [state]: { on: { pay: 'paid' } }, paid: {} },
  });

test('the first reads after an upgrade return migrated actors, including blocked actors', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'maelstate-upgrade-'));
  const options = { dataDir, log: () => {}, totalTimeoutMs: 60_000 };
  const ids = ['1', '2', '3'];
  /** Starts a version, and reads all actors concurrently. */
  const readWith = async (state: string, renamed = {}) => {
    const orders = await serve({ default: createOrder(state), renamed }, options);
    const actors = await Promise.all(ids.map((id) => orders.get(id)));
    await orders.close();
    return new Set(actors.map(({ value, status }) => `${String(value)} ${status}`));
  };
  try {
    const orders = await serve(createOrder('open'), options);
    await Promise.all(ids.map((id) => orders.start(id)));
    await orders.close();
    expect(await readWith('cart', { open: 'cart' })).toEqual(new Set(['cart active']));
    expect(await readWith('basket')).toEqual(new Set(['cart waiting']));
    expect(await readWith('basket', { cart: 'basket' })).toEqual(new Set(['basket active']));
    const next = await serve({ default: createOrder('bag'), renamed: { basket: 'bag' } }, options);
    const listed = [];
    for await (const actor of next.list()) listed.push(actor);
    await next.close();
    expect(listed).toEqual(ids.map((id) => ({ id, value: 'bag', status: 'active' })));
  } finally {
    rmSync(dataDir, { recursive: true, force: true });
  }
});
