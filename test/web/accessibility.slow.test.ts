import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import {
  applyDisplaySettings,
  findAccessibilityProblems,
  type DisplaySettings,
  displayVariants,
  openAuditContext,
} from '../support/pages/accessibility.ts';
import { chromiumPath, launchChromium } from '../support/pages/chromium.ts';
import { createPageScenarios } from '../support/pages/page-scenarios.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

/**
 * The screenshot directory that `npm run sheet` sets. If set, pages are captured instead of
 * audited.
 */
const screenshotDir = process.env.SHEET && resolve(process.env.SHEET);

const scenarios = createPageScenarios(createCliRunner());

(chromiumPath ? describe : describe.skip)('page accessibility in Chromium', () => {
  let browser: Browser;

  beforeAll(async () => {
    if (screenshotDir) mkdirSync(screenshotDir, { recursive: true });
    browser = await launchChromium();
  });
  afterAll(() => browser?.close());
  afterAll(() => {
    if (screenshotDir)
      writeFileSync(
        join(screenshotDir, 'index.html'),
        renderContactSheet(readdirSync(screenshotDir)),
      );
  });

  it.each(scenarios)(
    `$name ${screenshotDir ? 'is captured in screenshots' : 'has no axe violations or horizontal overflow'}`,
    async ({ name, visit }) => {
      const context = await openAuditContext(browser, displayVariants[0] as DisplaySettings);
      const page = await context.newPage();
      page.setDefaultTimeout(30_000);
      const failures: unknown[] = [];
      let count = 0;
      for await (const _ of visit(page)) {
        count += 1;
        for (const settings of displayVariants) {
          await applyDisplaySettings(page, settings);
          if (screenshotDir) {
            const title = `${name} ${count} ${settings.colorScheme} ${settings.width}`;
            const path = join(screenshotDir, `${title.replaceAll(/[ ,]+/g, '-')}.png`);
            await page.screenshot({ path, fullPage: true });
          } else {
            const found = await findAccessibilityProblems(page);
            if (found.length > 0) failures.push({ ...settings, count, found });
          }
        }
      }
      expect(failures).toEqual([]);
      await context.close();
    },
    300_000,
  );

  it('the audit detects injected low contrast and overflow', async () => {
    const context = await openAuditContext(browser, { colorScheme: 'light', width: 400 });
    const page = await context.newPage();
    for await (const _ of scenarios[0]!.visit(page)) break;
    await page.addStyleTag({ content: '.hint { color: #999; } h1 { width: 500px; }' });
    expect(await findAccessibilityProblems(page)).toEqual(
      expect.arrayContaining([
        expect.stringContaining('color-contrast'),
        expect.stringMatching(/\d+ pixels wider/),
      ]),
    );
    await context.close();
  });
});

/** Renders an HTML contact sheet of all screenshots. */
function renderContactSheet(files: readonly string[]): string {
  const screenshots = files.filter((file) => file.endsWith('.png'));
  const figures = screenshots.map(
    (file) =>
      `<figure><a href="${file}"><img src="${file}" alt="" loading="lazy"></a><figcaption>${file}</figcaption></figure>`,
  );
  const style =
    'body { font: 12px sans-serif } figure { display: inline-block; margin: 8px; vertical-align: top } img { height: 420px }';
  return `<!doctype html><html lang="en"><title>All pages</title><style>${style}</style>${figures.join('')}\n`;
}
