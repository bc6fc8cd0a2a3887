import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser, Locator, Page } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';

const cli = createCliRunner();

(chromiumPath ? describe : describe.skip)('report touch and keyboard input', () => {
  let browser: Browser;
  let page: Page;
  let file: string;

  beforeAll(async () => {
    const load = '--simulate --node-count 3 --time-limit 5 --rate 20 --latency 20 --seed 1';
    const args = ['test', '-w', 'broadcast', '--bin', broadcastBin, ...load.split(' ')];
    const { stdout } = await cli.run(args);
    file = join(cli.folder, /report {2}(.+\.html)/.exec(stdout)?.[1] as string);
    browser = await launchChromium();
    page = await browser.newPage({ viewport: { width: 390, height: 900 }, hasTouch: true });
    page.setDefaultTimeout(30_000);
  });
  afterAll(() => browser?.close());

  const open = () => page.goto(pathToFileURL(file).href);

  /** Taps across `diagram` until `shown` appears, and returns its text. */
  const tapUntil = async (diagram: Locator, shown: Locator) => {
    await diagram.scrollIntoViewIfNeeded();
    const { x, y, width, height } = (await diagram.boundingBox())!;
    for (let across = 10; across < width; across += 12) {
      for (let down = 10; down < height - 25; down += 12) {
        await page.touchscreen.tap(x + across, y + down);
        if ((await shown.count()) > 0) return shown.textContent();
      }
    }
    throw new Error('No tap selected anything');
  };

  it('names the program in its heading, and keeps each duration on one line', async () => {
    await open();
    expect(await page.locator('h1 code').textContent()).toMatch(/\w/);
    const duration = page.locator('h1').getByText(/^[\d.]+ m?s$/);
    expect(await duration.evaluate((node) => getComputedStyle(node).whiteSpace)).toBe('nowrap');
  });

  it('selects a message on tap', async () => {
    await open();
    const selectedMessage = page.locator('#messages > [aria-live] > .message');
    expect(await tapUntil(page.locator('#messages canvas').first(), selectedMessage)).toContain(
      '"type":',
    );
  });

  it('selects consecutive messages with the up and down arrow keys', async () => {
    await open();
    const selectedMessage = page.locator('#messages > [aria-live] > .message');
    const press = async (key: string) => {
      await page.locator('#messages canvas').first().press(key);
      return selectedMessage.textContent();
    };
    const first = await press('ArrowDown');
    const second = await press('ArrowDown');
    expect(second).toContain('"type":');
    expect(second).not.toBe(first);
    expect(await press('ArrowUp')).toBe(first);
    expect(await press('ArrowUp')).toBe(first);
  });

  it('traces a value on tap', async () => {
    await open();
    const followed = page.locator('.value-detail');
    expect(await tapUntil(page.locator('.propagation-map canvas'), followed)).toMatch(/^Value \d/);
  });

  it('hides the tooltip of a message that pans away from the pointer', async () => {
    await open();
    const diagram = page.locator('#messages canvas').first();
    await diagram.focus();
    const tip = page.locator('#messages .tip');
    const { x, y, height } = (await diagram.boundingBox())!;
    for (let down = 4; (await tip.count()) === 0 && down < 4 * height; down += 4)
      await page.mouse.move(x + 40 + 40 * Math.floor(down / height), y + (down % height));
    const tooltipText = await tip.textContent();
    for (let step = 0; step < 8; step++) await page.keyboard.press('ArrowRight');
    expect(await tip.allTextContents()).not.toContain(tooltipText);
  });

  it('rejects a value that is not in the run', async () => {
    await open();
    const field = page.getByRole('textbox', { name: 'value' });
    const getValidationMessage = () =>
      field.evaluate((element: HTMLInputElement) => element.validationMessage);
    const getColor = () => field.evaluate((element) => getComputedStyle(element).color);
    const originalColor = await getColor();
    await field.fill('4711');
    await field.press('Enter');
    expect(await getColor()).not.toBe(originalColor);
    expect(await getValidationMessage()).toBe('Value 4711 not found in this report');
    await field.fill('3');
    await field.press('Enter');
    await page.getByText('Value 3').waitFor();
    expect(await getValidationMessage()).toBe('');
  });

  it('resets a time input to the displayed range when the input is out of bounds', async () => {
    await open();
    const [from, to] = [
      page.getByLabel('Start time in seconds'),
      page.getByLabel('End time in seconds'),
    ];
    await to.fill('2');
    await to.press('Enter');
    const end = await to.inputValue();
    for (const _ of [1, 2]) {
      await from.fill('-100');
      await from.press('Enter');
      expect(Number(await from.inputValue())).toBeGreaterThan(-1);
      expect(Number(await to.inputValue())).toBe(Number(end));
    }
  });

  it('shows an error when the embedded data is damaged', async () => {
    const broken = join(cli.folder, 'broken.html');
    writeFileSync(
      broken,
      readFileSync(file, 'utf8').replace(/(id="report-data">.{999}).{50}/, '$1'),
    );
    await page.goto(pathToFileURL(broken).href);
    await page.getByText('Cannot read this report').waitFor();
    expect(await page.locator('#report').textContent()).toMatch(
      /^Cannot read this report because its embedded data is damaged/,
    );
  });
});
