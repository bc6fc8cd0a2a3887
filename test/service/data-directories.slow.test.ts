import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
import locks from '../../machines/locks/locks.ts';
import cart from '../support/actors/cart.ts';

const root = mkdtempSync(join(tmpdir(), 'data-directories-'));
afterAll(() => rmSync(root, { recursive: true }));

const createOptions = () => ({ dataDir: mkdtempSync(join(root, 'data-')), log: () => {} });

async function storeCart() {
  const options = createOptions();
  const shop = await serve({ cart }, options);
  await shop.cart.send('1', { type: 'add', item: 'tea' });
  await shop.close();
  return { options, stored: join(options.dataDir, 'cart', 'n0') };
}

test('serve rejects a renamed key until the data is moved', async () => {
  const { options, stored } = await storeCart();
  await expect(serve({ carts: cart, locks }, options)).rejects.toThrow(stored);
  expect(existsSync(join(options.dataDir, 'carts'))).toBe(false);
  renameSync(join(options.dataDir, 'cart'), join(options.dataDir, 'carts'));
  const shop = await serve({ carts: cart, locks }, options);
  expect((await shop.carts.get('1')).context.items).toEqual(['tea']);
  await shop.close();
});

test('serve starts a renamed key without data if its directory was created', async () => {
  const { options } = await storeCart();
  mkdirSync(join(options.dataDir, 'carts', 'n0'), { recursive: true });
  const shop = await serve({ carts: cart }, options);
  await expect(shop.carts.get('1')).rejects.toMatchObject({ reason: 'key-does-not-exist' });
  await shop.close();
});

test('serve accepts a second key for the same machine', async () => {
  const { options } = await storeCart();
  const shop = await serve({ wishlist: cart, cart }, options);
  expect((await shop.cart.get('1')).context.items).toEqual(['tea']);
  await expect(shop.wishlist.get('1')).rejects.toMatchObject({ reason: 'key-does-not-exist' });
  await shop.close();
});

test('serve rejects two keys that match the data of a standalone machine until it is moved', async () => {
  const options = createOptions();
  const alone = await serve(cart, options);
  await alone.send('1', { type: 'add', item: 'tea' });
  await alone.close();
  const stored = join(options.dataDir, 'n0');
  const serveBoth = () => serve({ wishlist: createMachine({ id: cart.id }), cart }, options);
  await expect(serveBoth().then(({ close }) => close())).rejects.toThrow(stored);
  mkdirSync(join(options.dataDir, 'cart'));
  renameSync(stored, join(options.dataDir, 'cart', 'n0'));
  const shop = await serveBoth();
  expect((await shop.cart.get('1')).context.items).toEqual(['tea']);
  await expect(shop.wishlist.get('1')).rejects.toMatchObject({ reason: 'key-does-not-exist' });
  await shop.close();
});

test('serve rejects two keys for one machine that wrote its data alone', async () => {
  const options = createOptions();
  await (await serve(cart, options)).close();
  await expect(serve({ basket: cart, cart }, options)).rejects.toThrow(
    'could belong to "basket" or "cart"',
  );
});

test('serve rejects two keys that name the same directory', async () => {
  await expect(serve({ cart, './cart/': cart }, createOptions())).rejects.toThrow(
    '"cart" and "./cart/" would share',
  );
});

test('serve rejects a standalone machine if it previously ran under a key', async () => {
  const { options, stored } = await storeCart();
  await expect(serve(cart, options)).rejects.toThrow(stored);
});

test.each([
  ['a replicated service', locks],
  ['a machine without an ID', createMachine({})],
])('serve rejects a renamed key of %s', async (_, service) => {
  const options = createOptions();
  await (await serve({ before: service }, options)).close();
  const stored = join(options.dataDir, 'before', 'n0');
  await expect(serve({ after: service }, options)).rejects.toThrow(stored);
});
