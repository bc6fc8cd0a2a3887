import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';
import { eventually } from '../../support/wait-until.ts';

const cli = createCliRunner();

/** A value that would run a script if the page rendered it as HTML. */
const htmlPayload = '</script><img src=x onerror="document.title = \'broken\'">';

/** One broadcast every 60 ms. The last broadcast contains the HTML payload. */
const operations = Array.from({ length: 200 }, (_, index) => ({
  time: index * 3e7 + (index % 7) * 4e6,
  worker: index % 3,
  f: index % 2 === 0 ? 'broadcast' : 'read',
  value: index % 2 === 1 ? null : index === 198 ? htmlPayload : index,
}));

const schedule = [
  { kind: 'partition', from: 1, to: 3, shape: 'one', cuts: { n0: ['n1', 'n2'] } },
  { kind: 'kill', from: 4, to: 5, nodes: ['n2'] },
];

const describeInChromium = chromiumPath ? describe : describe.skip;

describeInChromium('the report in Chromium', () => {
  let browser: Browser;
  let page: Page;
  let url: string;
  const pageErrors: string[] = [];
  const requests: string[] = [];

  beforeAll(async () => {
    const files = {
      operations: join(cli.folder, 'ops.json'),
      schedule: join(cli.folder, 's.json'),
    };
    writeFileSync(files.operations, JSON.stringify(operations));
    writeFileSync(files.schedule, JSON.stringify(schedule));
    const run = await cli.run([
      'test',
      '-w',
      'broadcast',
      '--bin',
      broadcastBin,
      '--node-count',
      '3',
      '--time-limit',
      '8',
      '--latency',
      '20',
      '--simulate',
      '--seed',
      '1',
      '--operations',
      files.operations,
      '--schedule',
      files.schedule,
    ]);
    const report = /report {2}(.+\.html)/.exec(run.stdout)?.[1];
    if (!report) throw new Error(`no report:\n${run.stdout}${run.stderr}`);
    url = pathToFileURL(join(cli.folder, report)).href;
    browser = await launchChromium();
    page = await browser.newPage({ viewport: { width: 1200, height: 900 } });
    page.setDefaultTimeout(30_000);
    page.on('console', (message) => {
      if (['error', 'warning'].includes(message.type())) pageErrors.push(message.text());
    });
    page.on('pageerror', (error) => pageErrors.push(String(error)));
    page.on('request', (request) => requests.push(request.url()));
  });

  afterEach(() => {
    if (pageErrors.length > 0) throw new Error(pageErrors.join('\n'));
  });
  afterAll(() => browser?.close());

  const shownCount = async () => Number(await page.locator('#messages output').textContent());
  const diagram = () => page.locator('#messages canvas').first();
  const showAll = async () => {
    await page.goto(url);
    await page.getByRole('button', { name: 'Whole run' }).click();
  };

  /** Counts the pixels of a canvas that differ from its top left pixel. */
  const countPaintedPixels = (selector: string) =>
    page
      .locator(selector)
      .first()
      .evaluate((canvas) => {
        const { width, height } = canvas as HTMLCanvasElement;
        const copy = new OffscreenCanvas(width, height).getContext('2d', {
          willReadFrequently: true,
        })!;
        copy.drawImage(canvas as HTMLCanvasElement, 0, 0);
        const pixels = new Uint32Array(copy.getImageData(0, 0, width, height).data.buffer);
        return pixels.filter((pixel) => pixel !== pixels[0]).length;
      });

  /** Sweeps the pointer across the diagram until it hovers over a message. */
  const pointAtMessage = async () => {
    await diagram().scrollIntoViewIfNeeded();
    const box = (await diagram().boundingBox())!;
    for (let x = 30; x < box.width; x += 40) {
      for (let y = 20; y < box.height - 30; y += 4) {
        await page.mouse.move(box.x + x, box.y + y);
        if ((await page.locator('#messages .tip').count()) > 0) return;
      }
    }
    throw new Error('No message found under the pointer');
  };

  it('shows the verdict, results, charts, and messages without network requests', async () => {
    await page.goto(url);
    await page.locator('.verdict').waitFor();
    expect(await page.locator('.verdict').textContent()).toMatch(/Valid|Invalid/);
    expect(await page.locator('.summary').first().textContent()).toMatch(/operations\d+ total/);
    const traffic = page.getByRole('table', { name: 'Bytes by message type' });
    expect(await traffic.getByRole('row').nth(1).innerText()).toMatch(/\d+ B\s+[\d.]+ kB/);
    expect(await page.locator('.fault').allTextContents()).toEqual([
      'n0 cannot receive from n1 n2',
      'n2',
    ]);
    // A valid run has no throughput chart.
    expect(await page.locator('.uplot canvas').count()).toBe(2);
    for (const canvasSelector of ['.uplot canvas', '.propagation-map canvas', '#messages canvas']) {
      expect([canvasSelector, await countPaintedPixels(canvasSelector)]).toEqual([
        canvasSelector,
        expect.any(Number),
      ]);
      expect(await countPaintedPixels(canvasSelector)).toBeGreaterThan(500);
    }
    expect(requests.filter((request) => !request.startsWith('data:'))).toEqual([url]);
    expect(await page.title()).toMatch(/^broadcast \d{8}T/);
  });

  it('shows the options of the run and a copyable command that reproduces it', async () => {
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.goto(url);
    const command = (await page.locator('.command code').first().textContent()) ?? '';
    expect(command).toMatch(
      / test -w broadcast .*--simulate --seed 1 .*--schedule \S+ --operations \S+$/,
    );
    await page.getByRole('button', { name: 'Copy' }).first().click();
    await page.getByText('Copied').waitFor();
    expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(
      /^sh -c "\$\(node -p '.*\.command' '\.\/store\/broadcast\/[\w.]+\/run\.json'\)"$/,
    );
    const reproduceText = await page.locator('.repetition').textContent();
    expect(reproduceText).not.toContain(broadcastBin);
    expect(reproduceText).toContain('node command…/broadcast');
    expect(reproduceText).toContain('time limit8');
    const startedAt = await page.locator('h1 time').getAttribute('datetime');
    expect(Date.now() - Date.parse(startedAt ?? '')).toBeLessThan(600_000);
    expect(await page.locator('h1').textContent()).toMatch(/seed 1.*took .*s$/);
  });

  it('lists series in the legend and shows their values on hover', async () => {
    await page.goto(url);
    const legend = page.locator('#operations .legend').nth(1);
    const items = await legend.locator('li').allTextContents();
    expect(items).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/^read \d+$/),
        expect.stringMatching(/^broadcast \d+$/),
      ]),
    );
    const rates = page.locator('#operations .chart').last();
    await rates.scrollIntoViewIfNeeded();
    const box = (await rates.locator('.u-over').boundingBox())!;
    await page.mouse.move(box.x + box.width / 4, box.y + 40);
    await rates.locator('.legend .at').waitFor();
    expect(await rates.locator('.legend').textContent()).toMatch(/read \d.*at \d\.\d\d s/);
    await page.mouse.move(0, 0);
  });

  it('explains why client requests have latency', async () => {
    await page.goto(url);
    expect(await page.locator('#operations').textContent()).toContain(
      "a request can still wait about 20 ms in a node's inbox",
    );
  });

  it('shows a note instead of the latency chart when all latencies are zero', async () => {
    const load = ['--time-limit', '5', '--rate', '30', '--simulate', '--seed', '1'];
    const kafkaBin = join(import.meta.dirname, '../../../bin/kafka');
    const { stdout } = await cli.run(['test', '-w', 'kafka', '--bin', kafkaBin, ...load]);
    expect(stdout).toMatch(/[1-9]\d* indeterminate/);
    const report = /report {2}(.+\.html)/.exec(stdout)?.[1] as string;
    await page.goto(pathToFileURL(join(cli.folder, report)).href);
    expect(await page.locator('#operations .hint').allTextContents()).toContain(
      'All operations that received a reply took less than 1 ms.',
    );
  });

  it('filters messages by type', async () => {
    await showAll();
    const totalCount = await shownCount();
    const gossip = page.getByRole('button', { name: /^gossip/ });
    const count = Number((await gossip.textContent())?.match(/\d+/)?.[0]);
    await gossip.click();
    expect(await shownCount()).toBe(totalCount - count);
    await gossip.click();
    expect(await shownCount()).toBe(totalCount);
  });

  it('filters messages by node and hides client messages', async () => {
    await showAll();
    const totalCount = await shownCount();
    await page.getByRole('button', { name: 'n1', exact: true }).click();
    const nodeCount = await shownCount();
    expect(nodeCount).toBeGreaterThan(0);
    expect(nodeCount).toBeLessThan(totalCount);
    await page.getByRole('button', { name: 'Only n1' }).click();
    await page.getByLabel('clients').uncheck();
    const internalCount = await shownCount();
    expect(internalCount).toBeGreaterThan(0);
    expect(internalCount).toBeLessThan(totalCount);
  });

  it('filters messages by value and shows how the value propagated', async () => {
    await showAll();
    const totalCount = await shownCount();
    await page.getByRole('textbox', { name: 'value' }).fill('14');
    await page.keyboard.press('Enter');
    await page.getByText('Value 14').waitFor();
    expect(await page.locator('.value-detail li').count()).toBe(3);
    await page.getByRole('button', { name: 'Whole run' }).click();
    const carried = await shownCount();
    expect(carried).toBeGreaterThan(0);
    expect(carried).toBeLessThan(totalCount);
  });

  it('selects a value from the heat map and renders it as text', async () => {
    await page.goto(url);
    await page
      .getByRole('textbox', { name: 'value' })
      .fill(JSON.stringify(htmlPayload).slice(0, 20));
    await page.keyboard.press('Enter');
    expect(await page.locator('.value-detail').count()).toBe(0);
    await page.locator('.propagation-map canvas').scrollIntoViewIfNeeded();
    const box = (await page.locator('.propagation-map canvas').boundingBox())!;
    for (let x = 2; x < box.width; x += 3) {
      await page.mouse.move(box.x + x, box.y + 5);
      const tip = page.locator('.propagation-map .tip');
      if ((await tip.count()) > 0 && (await tip.textContent())?.includes('</script>')) break;
    }
    await page.mouse.down();
    await page.mouse.up();
    expect(await page.locator('.value-detail').textContent()).toContain('</script><img');
    expect(await page.title()).not.toBe('broken');
  });

  it('filters messages by time with the inputs, the zoom keys, and a chart selection', async () => {
    await showAll();
    const totalCount = await shownCount();
    await page.getByLabel('Start time in seconds').fill('2');
    await page.getByLabel('End time in seconds').fill('3');
    await page.keyboard.press('Enter');
    await diagram().focus();
    const second = await shownCount();
    expect(second).toBeGreaterThan(0);
    expect(second).toBeLessThan(totalCount);
    await page.keyboard.press('+');
    expect(await shownCount()).toBeLessThan(second);
    await page.keyboard.press('0');
    expect(await shownCount()).toBe(totalCount);
    const chart = page.locator('#operations .u-over').first();
    await chart.scrollIntoViewIfNeeded();
    const box = (await chart.boundingBox())!;
    await page.mouse.move(box.x + box.width / 4, box.y + 50);
    await page.mouse.down();
    await page.mouse.move(box.x + box.width / 2, box.y + 50, { steps: 4 });
    await page.mouse.up();
    expect(await shownCount()).toBeLessThan(totalCount);
  });

  it.each(['.propagation-map canvas', '.track'])(
    'selects a period by a drag across %s',
    async (chart) => {
      await page.goto(url);
      await page.locator(chart).first().scrollIntoViewIfNeeded();
      const readPeriod = () =>
        Promise.all(
          ['Start', 'End'].map(async (end) =>
            Number(await page.getByLabel(`${end} time in seconds`).inputValue()),
          ),
        );
      const drag = async (from: number, to: number) => {
        const box = (await page.locator(chart).first().boundingBox())!;
        await page.mouse.move(box.x + from * box.width, box.y + 5);
        await page.mouse.down();
        await page.mouse.move(box.x + to * box.width, box.y + 5, { steps: 4 });
        await page.mouse.up();
        return readPeriod();
      };
      const [start = 0, middle = 0] = await drag(0.1, 0.2);
      const [from = 0, to = 0] = await drag(0.4, 0.2);
      expect(from).toBeCloseTo(middle, 1);
      expect((to - from) / (middle - start)).toBeCloseTo(2, 0);
      expect(await page.locator('.value-detail').count()).toBe(0);
    },
  );

  it('links a value that was sent to a killed node to its lost request', async () => {
    await page.goto(url);
    const link = page
      .locator('#story')
      .getByRole('link', { name: /^value \d+$/ })
      .first();
    const text = (await link.textContent())!.replace('value', 'Value');
    await page.getByLabel('clients').uncheck();
    await link.click();
    expect(await page.locator('.value-detail').textContent()).toContain(`${text}, added at 4.`);
    await eventually(async () => expect(await shownCount()).toBe(1));
  });

  it('keeps the words in a table whole on a narrow screen', async () => {
    await page.goto(url);
    await page.setViewportSize({ width: 300, height: 900 });
    const lineCounts = await page.locator('.figure-table tbody th').evaluateAll((cells) =>
      cells.map((cell) => {
        const range = document.createRange();
        range.selectNodeContents(cell);
        return range.getClientRects().length;
      }),
    );
    await page.setViewportSize({ width: 1200, height: 900 });
    expect(new Set(lineCounts)).toEqual(new Set([1]));
  });

  it('stops panning when the pointer is released outside the diagram', async () => {
    await page.goto(url);
    await diagram().scrollIntoViewIfNeeded();
    const box = (await diagram().boundingBox())!;
    const edge = box.x + box.width;
    await page.mouse.move(edge - 1, box.y + 50);
    await page.mouse.down();
    await page.mouse.move(edge + 30, box.y + 50);
    await page.mouse.up();
    const before = await page.getByLabel('Start time in seconds').inputValue();
    await page.mouse.move(edge - 200, box.y + 50);
    expect(await page.getByLabel('Start time in seconds').inputValue()).toBe(before);
  });

  it('shows a tooltip on hover and keeps the message details after a click', async () => {
    await page.goto(url);
    await pointAtMessage();
    const tip = await page.locator('#messages .tip').textContent();
    expect(tip).toMatch(/n\d → |c\d+ → /);
    expect(tip).toMatch(/"type":/);
    await page.mouse.down();
    await page.mouse.up();
    await page.mouse.move(0, 0);
    expect(await page.locator('#messages > [aria-live] > .message').textContent()).toBe(tip);
  });

  it('follows a change from the light to the dark color scheme', async () => {
    await page.emulateMedia({ colorScheme: 'light' });
    await page.goto(url);
    const getColors = () =>
      page.evaluate(() => {
        const { backgroundColor, color } = getComputedStyle(document.body);
        return { backgroundColor, color };
      });
    const light = await getColors();
    await page.emulateMedia({ colorScheme: 'dark' });
    const dark = await getColors();
    expect(dark.backgroundColor).not.toBe(light.backgroundColor);
    expect(dark.color).not.toBe(light.color);
    expect(await countPaintedPixels('#messages canvas')).toBeGreaterThan(500);
  });
});
