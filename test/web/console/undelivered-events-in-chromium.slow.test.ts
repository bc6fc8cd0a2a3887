import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();

/** An order that sends another order an event type that the machine doesn't define. */
const orderSource = `import { actorRef } from 'maelstate/client';
import { createMachine, sendTo } from 'xstate';
export default createMachine({
  id: 'order',
  initial: 'cart',
  states: {
    cart: { on: { notify: { actions: sendTo(actorRef('order', '2'), { type: 'misspelled' }) } } },
  },
});`;

/** Starts the order service and returns its address. */
function startService(): Promise<string> {
  writeFileSync(join(cli.folder, 'order.ts'), orderSource);
  const { child, end } = cli.start(['run', 'order.ts', '--in-memory', '--port', '0']);
  return new Promise((resolve, reject) => {
    child.stderr?.on('data', (chunk) => {
      const [address] = /http:[/.\d]+:\d+/.exec(String(chunk)) ?? [];
      if (address) resolve(address);
    });
    void end.then(({ stderr }) => reject(new Error(stderr)));
  });
}

(chromiumPath ? describe : describe.skip)('the actor console', () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser?.close());

  it('leads with rejected deliveries instead of reporting that no actors failed', async () => {
    const address = await startService();
    const page = await browser.newPage();
    const firstHeading = page.getByRole('heading', { level: 2 }).first();
    await page.goto(address);
    await page.getByText('No failed order actors').waitFor();

    await fetch(`${address}/order/1`, { method: 'POST', body: JSON.stringify({ type: 'notify' }) });
    await page.getByText('Unknown event type "misspelled"').waitFor();
    expect(await firstHeading.textContent()).toBe('Undelivered events');
    expect(await page.getByText('No failed order actors').count()).toBe(0);
  }, 120_000);
});
