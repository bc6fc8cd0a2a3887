import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';

const root = join(import.meta.dirname, '../../..');
const folder = mkdtempSync(join(tmpdir(), 'order-page-'));
const SCRIPT = join(folder, 'page.js');
const BANK = join(folder, 'bank');
let shop: ChildProcess;

/** Starts the shop server and returns its address. */
async function startShop(PORT = '0'): Promise<URL> {
  const args = [
    '--import',
    join(root, 'dist/typescript.js'),
    join(root, 'test/support/pages/order-shop.ts'),
  ];
  const env = { ...process.env, PORT, SCRIPT, BANK, DATA_DIR: join(folder, 'data') };
  shop = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  let stderr = '';
  for await (const text of shop.stderr as NodeJS.ReadableStream) {
    const [address] = /http\S+/.exec((stderr += text)) ?? [];
    if (address !== undefined) return new URL(address);
  }
  throw new Error(stderr);
}

(chromiumPath ? describe : describe.skip)('a React component that displays a durable order', () => {
  let browser: Browser;
  beforeAll(async () => {
    const bundle = join(root, 'test/support/pages/bundle-page.mjs');
    const page = join(root, 'test/examples/react/order-page.tsx');
    writeFileSync(SCRIPT, execFileSync(process.execPath, [bundle, page], { maxBuffer: 1e8 }));
    browser = await launchChromium();
  });
  afterAll(async () => {
    await browser?.close();
    shop?.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });

  it('keeps updating across a server restart, an actor failure, and a retry', async () => {
    const address = await startShop();
    const send = (event: object) =>
      fetch(new URL('orders/42', address), { method: 'POST', body: JSON.stringify(event) });
    await send({ type: 'add', item: 'tea' });
    const page = await browser.newPage();
    page.setDefaultTimeout(30_000);
    const pageErrors: string[] = [];
    page.on('pageerror', (error) => pageErrors.push(String(error)));
    await page.goto(address.href);
    await page.getByText('tea: to be paid').waitFor();

    shop.kill('SIGKILL');
    await once(shop, 'exit');
    await startShop(address.port);
    await send({ type: 'add', item: 'milk' });
    await page.getByText('tea, milk: to be paid').waitFor();

    await page.getByRole('button', { name: 'Check out' }).click();
    const retryButton = page.getByRole('button', { name: 'Retry (the bank is unavailable)' });
    await retryButton.waitFor();
    writeFileSync(BANK, '');
    await retryButton.click();
    await page.getByText('tea, milk: paid').waitFor();
    expect(pageErrors).toEqual([]);
  }, 120_000);
});
