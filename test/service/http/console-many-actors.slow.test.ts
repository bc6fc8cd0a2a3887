import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { serve } from 'maelstate/service';
import type { Browser } from 'playwright-core';
import { fromPromise, setup } from 'xstate';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { runs } from '../../support/runs.ts';

const COUNT = runs(5000, 100_000);
/** The number of actors to create concurrently. */
const BATCH = 1000;

let isClosed = true;
const order = setup({
  types: { context: {} as { customer: number }, input: {} as { customer: number } },
  actors: {
    charge: fromPromise(async () => {
      if (isClosed) throw new Error('the bank is closed');
    }),
  },
}).createMachine({
  id: 'order',
  context: ({ input }) => ({ customer: input.customer }),
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'paying' } },
    paying: { invoke: { src: 'charge', onDone: 'paid' } },
    paid: {},
  },
});

(chromiumPath ? describe : describe.skip)(`the service console with ${COUNT} actors`, () => {
  let browser: Browser;
  let orders: Awaited<ReturnType<typeof startService>>;
  let log = '';
  const startService = () => serve(order, { port: 0, log: (text) => (log += text) });

  beforeAll(async () => {
    orders = await startService();
    for (let first = 0; first < COUNT; first += BATCH) {
      const batch = Array.from({ length: BATCH }, (_, index) => first + index);
      await Promise.all(batch.map((number) => orders.start(`o${number}`, { customer: number })));
    }
    await orders.send('o4711', { type: 'checkout' });
    browser = await launchChromium();
  }, 600_000);
  afterAll(async () => {
    await browser?.close();
    await orders?.close();
  });

  it('finds a failed order by customer number, shows the cause, and retries it within five clicks', async () => {
    const page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    await page.goto(/http:[/.\d]+:\d+/.exec(log)?.[0] as string);
    const search = page.getByRole('searchbox').first();
    await search.click(); // 1
    await search.fill('customer=4711');
    await page.getByRole('button', { name: 'Search' }).click(); // 2
    await page.getByRole('heading', { name: 'Orders with customer = 4711' }).waitFor();
    await page.getByRole('link', { name: 'o4711' }).click(); // 3
    await page.locator('.row.selected', { hasText: 'charge in paying fails' }).waitFor();
    expect(await page.locator('.detail').textContent()).toContain('the bank is closed');
    isClosed = false;
    await page.getByRole('button', { name: 'Retry' }).click(); // 4
    await page.locator('.state.active[data-state=paid]').waitFor();
  }, 300_000);
});
