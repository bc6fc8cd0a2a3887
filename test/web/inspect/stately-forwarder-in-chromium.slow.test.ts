import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { StatelyInspectionEvent } from '@statelyai/inspect';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { readInspectorUrl } from '../../support/processes/inspector-url.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { NodeProcess } from '../../support/processes/node-process.ts';

const cli = createCliRunner();
const describeInChromium = chromiumPath ? describe : describe.skip;

/** Bundles the fake hosted inspector and returns its script. */
function buildReceiver(): string {
  const root = join(import.meta.dirname, '../../..');
  const file = join(cli.folder, 'receiver.js');
  const source = join(root, 'test/support/pages/stately-receiver.ts');
  const options = ['--file', file, '--format', 'iife', '--platform', 'browser'];
  spawnSync(join(root, 'node_modules/.bin/rolldown'), [source, ...options], { cwd: root });
  return readFileSync(file, 'utf8');
}

describeInChromium('forwarding to the Stately inspector', () => {
  let browser: Browser;
  let node: NodeProcess;

  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(async () => {
    node?.kill();
    await browser?.close();
  });

  it('opens the inspector in a new window and forwards events with --forward', async () => {
    const address = await readInspectorUrl(cli.start(['inspect', '--port', '0', '--forward']));
    node = new NodeProcess([`--inspect=${new URL('/', address.replace('http', 'ws')).href}`]);
    await node.init();
    const context = await browser.newContext();
    const receiver = buildReceiver();
    await context.route('https://stately.ai/**', async (route) => {
      // Sent while the inspector window is still loading.
      await node.ask({ type: 'broadcast', message: 42 });
      await route.fulfill({ contentType: 'text/html', body: `<script>${receiver}</script>` });
    });
    const page = await context.newPage();
    await page.goto(address);
    await page.locator('.node').waitFor();
    const opening = context.waitForEvent('page');
    await page.getByRole('button', { name: /Stately/ }).click();
    const inspector = await opening;
    expect(inspector.url()).toBe('https://stately.ai/inspect');
    const hasReceived = (text: string) =>
      JSON.stringify(Reflect.get(window, 'received')).includes(text);
    await inspector.waitForFunction(hasReceived, '"message":42');
    await node.ask({ type: 'broadcast', message: 43 });
    await inspector.waitForFunction(hasReceived, '"message":43');
    const received = (await inspector.evaluate(() =>
      Reflect.get(window, 'received'),
    )) as StatelyInspectionEvent[];
    const [first] = received;
    expect(first).toMatchObject({ type: '@xstate.actor', sessionId: 'n0/x:0' });
    const { definition } = first as { definition?: string };
    expect(JSON.parse(definition ?? '')).toMatchObject({ id: 'broadcast' });
    expect(received.every(({ type }) => type.startsWith('@xstate.'))).toBe(true);
  });

  it('hides the button without --forward', async () => {
    const address = await readInspectorUrl(cli.start(['inspect', '--port', '0']));
    const page = await browser.newPage();
    await page.goto(address);
    await page.locator('.time').waitFor();
    expect(await page.getByRole('button', { name: /Stately/ }).count()).toBe(0);
  });
});
