import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { StatelyInspectionEvent } from '@statelyai/inspect';
import type { Browser } from 'playwright-core';
import { WebSocket } from 'ws';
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
  let receiverServer: Server;

  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(async () => {
    node?.kill();
    receiverServer?.close();
    await browser?.close();
  });

  it('opens the inspector in a new window and forwards each event once with --forward', async () => {
    const receiver = buildReceiver();
    receiverServer = createServer(async (_, response) => {
      // Sent while the inspector window is still loading.
      await node.ask({ type: 'broadcast', message: 42 });
      response.setHeader('content-type', 'text/html');
      response.end(`<link rel="icon" href="data:,"><script>${receiver}</script>`);
    });
    await once(receiverServer.listen(0, '127.0.0.1'), 'listening');
    const receiverUrl = `http://127.0.0.1:${(receiverServer.address() as AddressInfo).port}/`;
    const address = await readInspectorUrl(
      cli.start(['serve', '--port', '0', '--forward', receiverUrl]),
    );
    node = new NodeProcess([`--inspect=${new URL('/', address.replace('http', 'ws')).href}`]);
    await node.init();
    const context = await browser.newContext();
    const page = await context.newPage();
    await page.goto(address);
    await page.locator('.node').waitFor();
    const opening = context.waitForEvent('page');
    await page.getByRole('button', { name: /Stately/ }).click();
    const inspector = await opening;
    expect(inspector.url()).toBe(receiverUrl);
    await inspector.waitForLoadState();
    const reloading = inspector.waitForEvent('load');
    await page.getByRole('button', { name: /Stately/ }).click();
    await reloading;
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
    expect(new Set(received.map(({ id }) => id)).size).toBe(received.length);
  });

  it("offers Stately's hosted inspector if --forward has no URL", async () => {
    const address = await readInspectorUrl(cli.start(['serve', '--port', '0', '--forward']));
    const socket = new WebSocket(new URL('/view', address.replace('http', 'ws')));
    const [data] = await once(socket, 'message');
    socket.terminate();
    expect(JSON.parse(String(data)).forwardUrl).toBe('https://stately.ai/inspect');
  });

  it('hides the button without --forward', async () => {
    const address = await readInspectorUrl(cli.start(['serve', '--port', '0']));
    const page = await browser.newPage();
    await page.goto(address);
    await page.locator('.time').waitFor();
    expect(await page.getByRole('button', { name: /Stately/ }).count()).toBe(0);
  });
});
