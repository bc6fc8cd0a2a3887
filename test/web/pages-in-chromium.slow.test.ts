import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../support/pages/chromium.ts';
import { readInspectorUrl } from '../support/processes/inspector-url.ts';
import { createCliRunner, echoBin } from '../support/processes/cli-runner.ts';
import { prepareClone, parseExamples } from '../support/markdown.ts';

const cli = createCliRunner();
const describeInChromium = chromiumPath ? describe : describe.skip;

// These are smoke tests. Most browser tests run with `npm run test:slow`.
describeInChromium('web pages in Chromium', () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser?.close());

  it('the run list links to the report and the inspector of a run', async () => {
    await cli.run([
      'test',
      '-w',
      'echo',
      '--bin',
      echoBin,
      '--simulate',
      '--inspect=ws://127.0.0.1:9',
    ]);
    const nodes = await readInspectorUrl(cli.start(['serve', '--port', '0']));
    const page = await browser.newPage();
    page.setDefaultTimeout(30_000);
    const pageErrors: string[] = [];
    page.on('pageerror', (error) => pageErrors.push(String(error)));
    await page.goto(new URL('/', nodes).href);
    await page.getByRole('link', { name: 'inspect nodes' }).click();
    await page.locator('.node').nth(4).waitFor();
    await page.goBack();
    await page.locator('td a').first().click();
    expect(await page.locator('.verdict').textContent()).toMatch(/Valid/);
    expect(pageErrors).toEqual([]);
  });

  it("the report for the tutorial's failing example shows the lost value and its cause without scrolling", async () => {
    const [example] = parseExamples(
      readFileSync(join(import.meta.dirname, '../../docs/tutorials/get-started.md'), 'utf8'),
    );
    const { command = '', file } = example ?? {};
    prepareClone(join(cli.folder, 'clone'), file ? [file] : []);
    const { stdout } = await cli.runShell(command, 'clone');
    const [, report = ''] = /report {2}(.+\.html)/.exec(stdout) ?? [];
    const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
    await page.goto(pathToFileURL(join(cli.folder, 'clone', report)).href);
    const diagramBox = (await page.locator('#anomalies canvas').first().boundingBox())!;
    expect(diagramBox.y + diagramBox.height).toBeLessThan(800);
    const explanation = page
      .getByText(/Value \d+ never reached n\d.*: .*was (partitioned|killed)/)
      .first();
    expect((await explanation.boundingBox())!.y).toBeLessThan(diagramBox.y);
  });
});
