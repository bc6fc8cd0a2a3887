import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { actorRef } from 'maelstate/client';
import { serve } from 'maelstate/service';
import type { Browser, Page } from 'playwright-core';
import { assign, createMachine, fromPromise, sendTo, setup } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import {
  findAccessibilityProblems,
  displayVariants,
  openAuditContext,
} from '../../support/pages/accessibility.ts';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';

let hasPaper = false;
const order = setup({
  types: {
    context: {} as { items: string[] },
    events: {} as { type: 'add'; item: string } | { type: 'print' },
  },
  actors: {
    print: fromPromise(async () => {
      if (!hasPaper) throw new Error('out of <b>paper</b>');
    }),
  },
}).createMachine({
  id: 'order',
  context: { items: [] },
  initial: 'cart',
  states: {
    cart: {
      on: {
        add: { actions: assign({ items: ({ context, event }) => [...context.items, event.item] }) },
        print: 'printing',
      },
      after: { 1_800_000: 'abandoned' },
    },
    printing: { invoke: { src: 'print', onDone: 'sent' } },
    sent: {},
    abandoned: {},
  },
});

(chromiumPath ? describe : describe.skip)('the service console in Chromium', () => {
  let browser: Browser;
  let address = '';
  const browserErrors: string[] = [];
  let orders: Awaited<ReturnType<typeof startService>>;
  let log = '';
  const startService = () => serve(order, { port: 0, history: 3, log: (text) => (log += text) });

  beforeAll(async () => {
    orders = await startService();
    await waitUntil(() => log.includes('is listening on'));
    address = /http:\S+\d/.exec(log)?.[0] as string;
    for (const id of ['1', '2', '4711']) await orders.send(id, { type: 'add', item: 'tea' });
    await orders.send('4711', { type: 'print' });
    browser = await launchChromium();
  });
  afterAll(async () => {
    await browser?.close();
    await orders?.close();
  });

  const open = async (page: Page, query = '') => {
    page.setDefaultTimeout(30_000);
    page.on('pageerror', (error) => browserErrors.push(String(error)));
    page.on('console', (message) => browserErrors.push(message.text()));
    await page.goto(`${address}/${query}`);
  };

  it.each(displayVariants)(
    'has no accessibility violations: $colorScheme, $width px',
    async (look) => {
      const context = await openAuditContext(browser, look);
      const page = await context.newPage();
      for (const query of ['', '?state=cart', '?id=1', '?id=4711', '?id=nobody']) {
        await open(page, query);
        await page.locator('.row, .actors li, main > .muted[role=status]').first().waitFor();
        expect(await findAccessibilityProblems(page)).toEqual([]);
      }
      await context.close();
      browserErrors.length = 0; // Discard the 404 errors for the actor `nobody`.
    },
  );

  it('shows a failed actor with its error and retries it', async () => {
    const page = await browser.newPage();
    await open(page);
    const failed = page.getByRole('region', { name: 'Failures' });
    await failed.getByRole('heading', { name: '1 order failed (1 distinct error)' }).waitFor();
    await failed.getByText('out of <b>paper</b>').waitFor();
    await failed.getByRole('link', { name: '4711' }).click();
    await page.locator('.state.active[data-state=printing]').waitFor();
    expect(await page.locator('.context .json').textContent()).toBe('{"items": ["tea"]}');
    hasPaper = true;
    await page.getByRole('button', { name: 'Retry' }).click();
    await page.locator('.state.active[data-state=sent]').waitFor();
    expect(new URL(page.url()).search).toBe('?id=4711');
    await page.goBack();
    await failed.getByRole('heading', { name: 'No failed order actors' }).waitFor();
    await page.locator('.chart .state[data-state=cart]').click();
    await page.getByRole('heading', { name: 'Orders in cart' }).waitFor();
    await page.locator('.actors').waitFor();
    expect(await page.locator('.actors a').allTextContents()).toEqual(['1', '2']);
    await page.locator('.chart .state[data-state=cart]').click();
    await page.getByRole('heading', { name: 'Orders', exact: true }).waitFor();
    expect(browserErrors).toEqual([]);
  });

  it('finds actors by text anywhere in their context', async () => {
    const page = await browser.newPage();
    await open(page);
    await page.getByRole('searchbox').fill('tea');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Orders that contain “tea”' }).waitFor();
    expect(await page.locator('.actors li').first().textContent()).toMatch(/^1cart.*s ago.*"tea"/);
    expect(await page.locator('.actors a').allTextContents()).toEqual(['1', '2', '4711']);
    await page.close();
    browserErrors.length = 0; // Discard the 404 error from looking up `tea` as an actor ID.
  });

  it('combines a context property search with the state filter', async () => {
    const page = await browser.newPage();
    await open(page, '?state=abandoned');
    await page.getByRole('searchbox').fill('items.0=tea');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Orders in abandoned with items.0 = tea' }).waitFor();
    expect(await page.getByRole('combobox', { name: 'state' }).inputValue()).toBe('abandoned');
    await page.close();
  });

  it('keeps the search text, even if it is not submitted, when the status or state filter changes', async () => {
    const page = await browser.newPage();
    await open(page);
    const [searchBox, status] = [page.getByRole('searchbox').first(), page.getByLabel('status')];
    const heading = (name: string) => page.getByRole('heading', { name, exact: true }).waitFor();
    await searchBox.fill('items.0=milk');
    await status.selectOption('failed');
    await heading('Failed orders with items.0 = milk: none');
    expect(await page.getByRole('button', { name: 'Retry' }).count()).toBe(0);
    await searchBox.fill('tea');
    await searchBox.press('Enter');
    await heading('Failed orders that contain “tea”: none');
    await page.reload();
    await heading('Failed orders that contain “tea”: none');
    expect([await searchBox.inputValue(), await status.inputValue()]).toEqual(['tea', 'error']);
    await page.locator('.chart .state[data-state=cart]').click();
    await heading('Failed orders in cart that contain “tea”: none');
    await status.selectOption('running');
    await heading('Running orders in cart that contain “tea”');
    await page.goBack();
    await heading('Failed orders in cart that contain “tea”: none');
    await searchBox.fill('4711');
    await searchBox.press('Enter');
    await page.getByRole('heading', { name: '4711 sent' }).waitFor();
    await status.selectOption('running');
    await page.getByText('Matching ID: order 4711: sent').waitFor();
    await page.close();
    browserErrors.length = 0; // Discard the 404 error from looking up `tea` as an actor ID.
  });

  it('explains why an actor cannot migrate and suggests a renamed export', async () => {
    const dataDir = await mkdtemp(join(tmpdir(), 'console-'));
    const machine = (state: string) =>
      createMachine({ id: 'parcel', initial: state, states: { [state]: {} } });
    const before = await serve(machine('packed'), { port: 0, dataDir, log: () => {} });
    await before.start('1');
    await before.close();
    let output = '';
    const after = await serve(machine('sent'), {
      port: 0,
      dataDir,
      log: (text) => (output += text),
    });
    await waitUntil(() => output.includes('is listening on'));
    const page = await browser.newPage();
    await page.goto(/http:\S+\d/.exec(output)?.[0] as string);
    const waiting = page.locator('section', { hasText: '1 parcel waiting' });
    await waiting.getByText('export const renamed').waitFor();
    await waiting.getByRole('link', { name: '1', exact: true }).click();
    await page.locator('h1 .badge', { hasText: 'waiting' }).waitFor();
    expect(await page.locator('.waits').textContent()).toContain('export const renamed');
    await page.close();
    await after.close();
    await rm(dataDir, { recursive: true });
  });

  it('links to the recipient of an undelivered event and resends the event', async () => {
    const parcel = createMachine({
      id: 'parcel',
      initial: 'packed',
      states: {
        packed: { on: { send: 'sent' } },
        sent: { entry: sendTo(() => actorRef('depot', 'east'), { type: 'take' }) },
      },
    });
    const depot = createMachine({
      id: 'depot',
      initial: 'open',
      states: { open: { on: { take: 'open', close: 'closed' } }, closed: { type: 'final' } },
    });
    let output = '';
    const app = await serve({ parcel, depot }, { log: (text) => (output += text) });
    await app.depot.send('east', { type: 'close' });
    await app.parcel.send('1', { type: 'send' });
    await waitUntil(() => output.includes('was not delivered'));
    const page = await browser.newPage();
    await page.route('**/*', async (route) => {
      const request = route.request();
      const [method, headers, body] = [request.method(), request.headers(), request.postData()];
      const forwarded = new Request(request.url(), { method, headers, body });
      const response = await app.fetch(forwarded, () => true);
      const { status } = response;
      const responseHeaders = Object.fromEntries(response.headers);
      await route.fulfill({ status, headers: responseHeaders, body: await response.text() });
    });
    await page.goto('http://localhost/parcel');
    const events = page.getByRole('region', { name: 'Undelivered events' });
    await events.getByText('Actor depot/east has finished in state "closed"').waitFor();
    await events.getByRole('link', { name: 'parcel 1' }).click();
    await page.getByText('Exchanges events with').waitFor();
    // Deleting the actor lets the event create a new actor with this ID.
    await app.depot.end('east');
    await events.getByRole('button', { name: 'Resend' }).click();
    await events.waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'depot east' }).click();
    await page.getByRole('heading', { name: 'east open' }).waitFor();
    expect(new URL(page.url()).pathname).toBe('/depot');
    await page.close();
    await app.close();
  });

  it('steps through the history of an actor and gives each position a shareable URL', async () => {
    const page = await browser.newPage();
    await open(page, '?id=2');
    await page.locator('.row', { hasText: 'starts, add' }).waitFor();
    await orders.send('2', { type: 'add', item: 'milk' });
    const change = page.locator('.context .changes');
    await change.getByText('"milk"').waitFor();
    expect(await page.locator('.row').allTextContents()).toEqual([
      expect.stringMatching(/starts, addcartassign items$/),
      expect.stringMatching(/addassign items$/),
    ]);
    await page.keyboard.press('ArrowLeft');
    await page.locator('.context .json', { hasText: '{"items": ["tea"]}' }).waitFor();
    expect(await page.getByRole('slider').inputValue()).toBe('0');
    const secondPage = await browser.newPage();
    await open(secondPage, new URL(page.url()).search);
    await secondPage.locator('.context .json', { hasText: '{"items": ["tea"]}' }).waitFor();
    expect(await secondPage.getByRole('slider').inputValue()).toBe('0');
    await page.keyboard.press('End');
    await change.getByText('"milk"').waitFor();
    expect(new URL(page.url()).search).toBe('?id=2');
    const older = secondPage.getByText('Older events are no longer retained');
    expect(await older.count()).toBe(0);
    for (const item of ['ink', 'pen']) await orders.send('2', { type: 'add', item });
    await secondPage.reload();
    await older.waitFor();
    expect(browserErrors).toEqual([]);
  });

  it('sends an event to an actor and stops the actor', async () => {
    const page = await browser.newPage();
    await open(page, '?id=1');
    await page.getByText('after 30 min in cart').waitFor();
    // The form copies the last event from the history, which loads after the actor.
    await page.locator('.row', { hasText: 'starts, add' }).waitFor();
    await page.getByRole('button', { name: 'add', exact: true }).click();
    const event = page.getByLabel('Event JSON');
    expect(await event.inputValue()).toBe('{"type":"add","item":"tea"}');
    await event.fill('{"type":"add","item":"milk"}');
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText('Event handled. Current state: cart').waitFor();
    await page.getByText('{"items": ["tea", "milk"]}').waitFor();
    await event.fill('{"type":');
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText('The request body is not valid JSON').waitFor();
    await event.press('Escape'); // Removes the focus, so that keyboard shortcuts work again.
    expect(await page.locator('textarea:focus').count()).toBe(0);
    page.on('dialog', (dialog) => void dialog.accept());
    await page.getByRole('button', { name: 'Stop 1' }).click();
    await page.locator('h1 .badge', { hasText: 'stopped' }).waitFor();
  });

  it('keeps an actor that ends while the Stop confirmation is open', async () => {
    await orders.start('ending');
    const page = await browser.newPage();
    await open(page, '?id=ending');
    const end = () => fetch(`${address}/order/ending`, { method: 'DELETE' });
    page.on('dialog', (dialog) => void end().then(() => dialog.accept()));
    await page.getByRole('button', { name: 'Stop ending' }).click();
    await page.getByText('Not stopped').waitFor();
    await page.close();
    expect(await orders.get('ending')).toMatchObject({ status: 'stopped' });
    await end();
  });

  it('groups failed actors by error and retries a whole group', async () => {
    let isBankDown = true;
    const calls: string[] = [];
    const charge = fromPromise(async ({ input: id }: { input: string }) => {
      calls.push(id);
      if (Number(id) % 10 === 0) throw new Error(`card of order ${id} was declined`);
      if (Number(id) % 2 === 0 && isBankDown) throw new Error('the bank answers 503');
      await new Promise(() => {});
    });
    const payment = setup({
      types: { input: {} as string, context: {} as { id: string } },
      actors: { charge },
    }).createMachine({
      id: 'payment',
      context: ({ input }) => ({ id: input }),
      invoke: { src: 'charge', input: ({ context }) => context.id },
    });
    let output = '';
    const payments = await serve(payment, { port: 0, log: (text) => (output += text) });
    await waitUntil(() => output.includes('is listening on'));
    const ids = Array.from({ length: 20 }, (_, index) => String(100 + index));
    for (const id of ['100', '110']) await payments.start(id, id);
    await delay(10); // Give the other failures a later timestamp.
    await Promise.all(ids.map((id) => payments.start(id, id)));
    const page = await browser.newPage();
    page.setDefaultTimeout(30_000);
    await page.goto(/http:\S+\d/.exec(output)?.[0] as string);
    const failures = page.getByRole('region', { name: 'Failures' });
    await failures
      .getByRole('heading', { name: '10 payments failed (2 distinct errors)' })
      .waitFor();
    expect(await page.locator('.statuses').textContent()).toBe('10 failed');
    const [newest, other] = [failures.locator('li').first(), failures.locator('li').last()];
    expect(await newest.textContent()).toMatch(/^8the bank answers 503.* ago.*3 moreRetry all 8$/);
    expect(await other.textContent()).toContain('card of order … was declined');
    isBankDown = false;
    calls.length = 0;
    await newest.getByRole('button', { name: 'Retry all' }).dblclick();
    await failures.getByText('8 payments retried; no new failures so far').waitFor();
    expect(calls.toSorted()).toEqual(ids.filter((id) => Number(id) % 2 === 0 && !id.endsWith('0')));
    await failures.getByRole('heading', { name: '2 payments failed (1 distinct error)' }).waitFor();
    await failures.getByRole('button', { name: 'Retry all' }).click();
    await page.mouse.move(0, 0);
    await failures.getByText('2 payments retried; 2 failed again').waitFor();
    // The groups keep their order after a retry, even when the pointer isn't over the list.
    expect(await newest.textContent()).toMatch(/^0the bank answers 503.*cleared$/);
    await failures.getByRole('link', { name: '110' }).click();
    await page.getByRole('button', { name: 'Retry' }).click();
    await page.getByText('Retried, but the actor failed again').waitFor();
    await payments.close();
    await page.close();
  });
});
