import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { WebSocket } from 'ws';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { readInspectorUrl } from '../../support/processes/inspector-url.ts';
import { createCliRunner, type StartedCli } from '../../support/processes/cli-runner.ts';
import { eventually, waitUntil } from '../../support/wait-until.ts';

const cli = createCliRunner();
const bin = join(import.meta.dirname, '../../../bin/simple-gossip');
const describeInChromium = chromiumPath ? describe : describe.skip;

/** Text that would run a script if the page rendered it as HTML. */
const htmlPayload = '<img src=x onerror=alert(1)>';

describeInChromium('the inspector in Chromium', () => {
  let browser: Browser;
  let page: Page;
  let server: StartedCli;
  let run: StartedCli;
  let address: string;
  const pageErrors: string[] = [];

  const readNumber = async (selector: string) =>
    Number.parseFloat((await page.locator(selector).textContent()) ?? '');
  const countMessages = async () => {
    const [, count] =
      /(\d+) total/.exec((await page.locator('.filters').textContent()) ?? '') ?? [];
    return Number(count);
  };
  const waitForMessageCountAbove = (count: number) =>
    page.waitForFunction(
      (least) =>
        Number(/(\d+) total/.exec(document.querySelector('.filters')?.textContent ?? '')?.[1]) >
        least,
      count,
    );
  const getPlaybackSeconds = () => readNumber('.moment');
  const position = async () =>
    Number(await page.getByRole('slider', { name: 'Playback position' }).inputValue());
  const press = async (key: string) => {
    await page.keyboard.press(key);
    await page.waitForTimeout(60);
  };
  const nodes = (name: string | RegExp) =>
    page.getByRole('group', { name: 'Nodes' }).getByRole('button', { name });
  const inspectAddress = () => new URL('/', address.replace('http', 'ws')).href;

  async function open(url: string): Promise<void> {
    await page.goto(url);
    await page.locator('.time').waitFor();
  }

  beforeAll(async () => {
    server = cli.start(['serve', '--port', '0']);
    address = await readInspectorUrl(server);
    browser = await launchChromium();
    page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    page.setDefaultTimeout(20_000);
    page.on('console', (message) => {
      if (['error', 'warning'].includes(message.type())) pageErrors.push(message.text());
    });
    page.on('dialog', (dialog) => {
      pageErrors.push(dialog.message());
      void dialog.dismiss();
    });
    page.on('pageerror', (error) => pageErrors.push(String(error)));
    await open(address);
    const test = ['test', '-w', 'broadcast', '--bin', bin, '--node-count', '5'];
    const load = ['--time-limit', '300', '--rate', '20', '--latency', '20'];
    run = cli.start([...test, ...load, `--inspect=${inspectAddress()}`]);
  });

  afterEach(() => {
    const errors = pageErrors.splice(0);
    if (errors.length > 0) throw new Error(errors.join('\n'));
  });
  afterAll(() => browser?.close());

  it('shows five nodes and a growing number of messages', async () => {
    await nodes(/^n\d/).nth(4).waitFor({ timeout: 50_000 });
    expect(await page.locator('.node').count()).toBe(5);
    await page.waitForFunction(() => document.querySelectorAll('.records .row').length > 10);
    const before = await countMessages();
    await waitForMessageCountAbove(before + 10);
    const colorCount = await page
      .locator('.diagram canvas')
      .first()
      .evaluate((element) => {
        const canvas = element as HTMLCanvasElement;
        const { data } = (canvas.getContext('2d') as CanvasRenderingContext2D).getImageData(
          0,
          0,
          canvas.width,
          canvas.height,
        );
        return new Set(new Uint32Array(data.buffer)).size;
      });
    expect(colorCount).toBeGreaterThan(20);
  });

  it('pauses and steps backward and forward through events', async () => {
    await page.getByRole('button', { name: 'Pause' }).click();
    const paused = await getPlaybackSeconds();
    const seen = await countMessages();
    await page.waitForTimeout(300);
    expect(await getPlaybackSeconds()).toBe(paused);
    await waitForMessageCountAbove(seen); // Recording continues while playback is paused.
    const steps = [await position()];
    for (let step = 0; step < 5; step++) {
      await press('ArrowLeft');
      steps.push(await position());
    }
    expect(steps).toEqual([...new Set(steps)].toSorted((a, b) => b - a));
    expect(await getPlaybackSeconds()).toBeLessThanOrEqual(paused);
    expect(await page.locator('.row.selected').count()).toBe(1);
    await press('ArrowRight');
    expect(await position()).toBe(steps.at(-2));
    await page.getByRole('slider', { name: 'Playback position' }).fill('3');
    await nodes('not started').first().waitFor();
  });

  it('scrolls through all events', async () => {
    await page.getByRole('button', { name: 'Live' }).click();
    await waitForMessageCountAbove(300);
    await page.getByRole('button', { name: 'Pause' }).click();
    const list = page.locator('.records');
    const scrollTo = (fraction: number) =>
      list.evaluate((element, to) => element.scrollTo(0, to * element.scrollHeight), fraction);
    const firstRow = list.locator('.row', { hasText: '5 nodes' });
    await firstRow.waitFor({ state: 'detached' });
    await scrollTo(0);
    await firstRow.waitFor();
    await scrollTo(1);
    await firstRow.waitFor({ state: 'detached' });
    expect(await list.locator('.row').count()).toBeLessThanOrEqual(120);
  });

  it('shows the effects of a message when it is clicked', async () => {
    await page.getByRole('button', { name: 'Live' }).click();
    await page.waitForTimeout(300);
    await page.getByRole('button', { name: 'Pause' }).click();
    const canvas = page.locator('.diagram canvas').first();
    const box = await canvas.boundingBox();
    if (!box) throw new Error('The message diagram is not visible');
    for (let x = box.width * 0.2; x < box.width * 0.9; x += 4) {
      await page.mouse.move(box.x + x, box.y + 60);
      if ((await page.locator('.tip').count()) > 0) break;
    }
    expect(await page.locator('.tip').textContent()).toContain('gossip');
    await page.mouse.down();
    await page.mouse.up();
    const detail = page.locator('.detail');
    await detail.waitFor();
    expect(await detail.textContent()).toMatch(/: gossip[^]*\/ mergeGossip[^]*Context/);
    const sentence = (await detail.locator('b').first().textContent()) ?? '';
    expect(sentence).toMatch(/^n\d receives “gossip” from n\d/);
    expect(await page.locator('.row.selected').textContent()).toContain(sentence);
    expect(await page.locator('.cluster .sentence').textContent()).toBe(sentence);
  });

  it('filters events by node and by search text', async () => {
    await page.getByRole('button', { name: 'n2', exact: true }).click();
    await page.getByRole('searchbox').fill('"type":"broadcast"');
    const expectRows = (pattern: RegExp) =>
      eventually(async () => {
        const rows = await page.locator('.row').allTextContents();
        const events = rows.filter((row) => !row.includes('5 nodes'));
        expect(events.length).toBeGreaterThan(0);
        for (const event of events) expect(event).toMatch(pattern);
      });
    await expectRows(
      /n2 receives “broadcast \d+” from c\d+: n2 learns \d+; n2 replies “broadcast_ok”/,
    );
    await page.getByRole('searchbox').fill('N2 learns');
    await page.locator('.row', { hasText: '“gossip”' }).first().waitFor();
    await expectRows(/n2 learns/);
    await page.getByRole('button', { name: 'n2', exact: true }).click();
    await page.getByRole('searchbox').fill('');
  });

  it('fits a phone screen with touch targets of at least 40 px', async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    const { scrollWidth, clientWidth, small } = await page.evaluate(() => {
      const sizes = [...document.querySelectorAll('#viewer button, #viewer select')].map(
        (element) => {
          const { width, height } = element.getBoundingClientRect();
          return { text: element.textContent, least: Math.min(width, height) };
        },
      );
      const [root, records] = [document.documentElement, document.querySelector('.records')];
      return {
        scrollWidth: Math.max(root.scrollWidth, records?.scrollWidth ?? 0),
        clientWidth: root.clientWidth,
        small: sizes.filter(({ least }) => least > 0 && least < 40),
      };
    });
    expect(scrollWidth).toBeLessThanOrEqual(clientWidth);
    expect(small).toEqual([]);
    await page.setViewportSize({ width: 1440, height: 900 });
  });

  /** Returns the on-screen font size of a statechart's titles, in pixels. */
  const getFontSize = (chart: string) =>
    page
      .locator(`${chart} .title`)
      .first()
      .evaluate((text) => {
        const { a: scale } = (text as SVGTextElement).getScreenCTM() as DOMMatrix;
        return scale * Number.parseFloat(getComputedStyle(text).fontSize);
      });

  it("opens a node's statechart, which supports zoom, pan, and Escape", async () => {
    await page.getByRole('button', { name: 'Live' }).click();
    await nodes(/^n1/).locator('circle').first().click();
    const focus = page.locator('.focus[aria-label="Details of n1"]');
    await focus.locator('.chart').waitFor();
    expect(await focus.textContent()).toContain('/ gossipToNeighbors');
    expect(await focus.locator('.state.active').last().textContent()).toContain('waiting');
    const name = await focus.locator('.chart').getAttribute('aria-label');
    expect(name).toMatch(/^Statechart simple-gossip of n1: waiting/);
    expect(await getFontSize('.focus .chart')).toBeGreaterThanOrEqual(11);
    await page.getByRole('button', { name: 'Fit' }).click();
    const fittedFontSize = await getFontSize('.focus .chart');
    await page.getByRole('button', { name: 'Zoom in' }).click();
    expect(await getFontSize('.focus .chart')).toBeGreaterThan(fittedFontSize);
    const view = () => focus.locator('.chart').getAttribute('viewBox');
    const before = await view();
    await focus.locator('.window').focus();
    await page.keyboard.press('ArrowRight');
    expect(await view()).not.toBe(before);
    await page.keyboard.press('0');
    expect(await getFontSize('.focus .chart')).toBeCloseTo(fittedFontSize, 3);
    await page.keyboard.press('Escape');
    await page.locator('.stage').waitFor();
  });

  it('shows context changes and reveals the full context on request', async () => {
    await page.getByRole('searchbox').fill('broadcast');
    await page.getByRole('button', { name: 'Pause' }).click();
    await page
      .locator('.row', { hasText: /storeMessage|mergeGossip/ })
      .last()
      .click();
    const context = page.locator('.context');
    await context.locator('.changes').waitFor();
    expect(await context.locator('.changes dt').allTextContents()).toContain('messages');
    const rest = context.locator('details .json');
    expect(await rest.isVisible()).toBe(false);
    await context.locator('summary').click();
    expect(await rest.textContent()).toContain('"nodeId": "n');
    expect(await rest.textContent()).toMatch(/"messages": \["… \d+ earlier items", \d/);
    const { wrapped, text } = await rest.evaluate((element) => ({
      wrapped: getComputedStyle(element).overflowWrap,
      text: element.textContent ?? '',
    }));
    expect(wrapped).toBe('normal'); // Names and numbers must not wrap.
    expect(text).toMatch(/"incarnation": \d{13},/); // No number is taken for a time.
    await page.getByRole('searchbox').fill('');
    await page.keyboard.press('Escape');
  });

  it('renders record content as text instead of HTML', async () => {
    const socket = new WebSocket(inspectAddress());
    await new Promise((resolve) => socket.once('open', resolve));
    const base = {
      _version: '1',
      createdAt: '0',
      rootId: 'x',
      node: htmlPayload,
      at: Date.now(),
    };
    const config = { id: htmlPayload, initial: htmlPayload, states: { [htmlPayload]: {} } };
    const definition = JSON.stringify(config);
    const actor = {
      ...base,
      sessionId: `${htmlPayload}/x:0`,
      type: '@xstate.actor',
      name: htmlPayload,
    };
    const rest = { transitions: [], sent: [], known: 1, event: { type: htmlPayload } };
    const snapshot = {
      status: 'active',
      value: htmlPayload,
      context: { [htmlPayload]: htmlPayload },
    };
    socket.send(JSON.stringify({ ...actor, definition, snapshot: {} }));
    socket.send(JSON.stringify({ ...actor, ...rest, type: '@xstate.snapshot', snapshot }));
    await page.getByRole('button', { name: 'Live' }).click();
    await nodes(htmlPayload).press('Enter');
    await page.locator('.focus .chart').waitFor(); // The server computes the layout asynchronously.
    await page.getByRole('button', { name: 'Pause' }).click();
    await page.getByRole('searchbox').fill('onerror');
    await page.locator('.row', { hasText: htmlPayload }).last().click();
    expect(await page.locator('.detail').textContent()).toContain(htmlPayload);
    expect(await page.locator('img').count()).toBe(0);
    socket.terminate();
  });

  it('rejects WebSocket connections from another origin', async () => {
    const foreign = await browser.newPage();
    await foreign.route('http://evil.example/', (route) =>
      route.fulfill({ contentType: 'text/html', body: '<p>evil</p>' }),
    );
    await foreign.goto('http://evil.example/');
    const outcomes = await foreign.evaluate(
      (urls) =>
        Promise.all(
          urls.map(
            (url) =>
              new Promise((resolve) => {
                const socket = new WebSocket(url);
                socket.addEventListener('open', () => resolve('open'));
                socket.addEventListener('error', () => resolve('refused'));
              }),
          ),
        ),
      ['', '/view', '/events'].map((path) => inspectAddress() + path),
    );
    await foreign.close();
    expect(outcomes).toEqual(['refused', 'refused', 'refused']);
  });

  it('shows a disconnected status when the server dies, and the test keeps running', async () => {
    server.child.kill('SIGKILL');
    await page.locator('.connection.off').waitFor();
    pageErrors.length = 0; // The browser logs an error for each failed reconnection.
    await page.goto('about:blank');
    await new Promise((resolve) => setTimeout(resolve, 500));
    run.child.kill('SIGINT');
    const { status, stdout } = await run.end;
    pageErrors.length = 0;
    expect(status).toBe(2); // The test was interrupted and found no violations.
    expect(stdout).toContain('0 failed, 0 indeterminate');
  });

  it('shows loading progress and then plays a saved run', async () => {
    const saved = cli.start(['serve', 'store/latest', '--port', '0']);
    await page.addInitScript(() => {
      const statuses = new Set<string>();
      Object.assign(globalThis, { statuses });
      new MutationObserver(() => {
        statuses.add(document.querySelector('.connection')?.textContent ?? '');
      }).observe(document, { childList: true, subtree: true, characterData: true });
    });
    await open(await readInspectorUrl(saved));
    await nodes(/^n\d/).nth(4).waitFor();
    const statuses = await page.evaluate(() => [
      ...(globalThis as unknown as { statuses: Set<string> }).statuses,
    ]);
    expect(statuses).toContainEqual(expect.stringMatching(/^Loading \(records: \d+\)$/));
    const captureDiagram = () =>
      page
        .locator('.diagram canvas')
        .first()
        .evaluate((element) => (element as HTMLCanvasElement).toDataURL());
    const before = await captureDiagram();
    await waitUntil(
      async () => (await captureDiagram()) !== before,
      'messages move during playback',
    );
    await page.getByRole('button', { name: 'Pause' }).click();
    const paused = await getPlaybackSeconds();
    await press('ArrowLeft');
    expect(await getPlaybackSeconds()).toBeLessThanOrEqual(paused);
    saved.child.kill('SIGTERM');
    expect((await saved.end).status).toBe(0);
    await page.goto('about:blank');
    pageErrors.length = 0;
  });
});
