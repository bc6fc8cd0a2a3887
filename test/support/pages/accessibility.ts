import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { AxeResults } from 'axe-core';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { some } from '../runs.ts';

const axeSource = readFileSync(
  createRequire(import.meta.url).resolve('axe-core/axe.min.js'),
  'utf8',
);

/** The color scheme and viewport width, in pixels, with which a page is displayed. */
export interface DisplaySettings {
  colorScheme: 'light' | 'dark';
  width: number;
}

const allVariants: DisplaySettings[] = [
  { colorScheme: 'light', width: 400 },
  { colorScheme: 'dark', width: 1280 },
  { colorScheme: 'light', width: 1280 },
  { colorScheme: 'light', width: 1920 },
  { colorScheme: 'dark', width: 400 },
  { colorScheme: 'dark', width: 1920 },
];

/** Color schemes at phone, laptop, and desktop widths. */
export const displayVariants = some(allVariants, 1);

/**
 * Opens a browser context that bypasses the page's Content Security Policy, so that axe can run.
 */
export function openAuditContext(
  browser: Browser,
  { colorScheme, width }: DisplaySettings,
): Promise<BrowserContext> {
  return browser.newContext({
    colorScheme,
    viewport: { width, height: 900 },
    reducedMotion: 'reduce',
    bypassCSP: true,
  });
}

/** Applies a color scheme and viewport width to an open page, and waits for it to render again. */
export async function applyDisplaySettings(
  page: Page,
  { colorScheme, width }: DisplaySettings,
): Promise<void> {
  await page.setViewportSize({ width, height: 900 });
  await page.emulateMedia({ colorScheme });
  await page.evaluate(
    'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done))))',
  );
}

/**
 * Returns the page's axe violations and horizontal overflow. The list is empty if there are none.
 */
export async function findAccessibilityProblems(page: Page): Promise<string[]> {
  await page.evaluate(axeSource);
  const { violations } = await page.evaluate(() =>
    (globalThis as unknown as { axe: { run: () => Promise<AxeResults> } }).axe.run(),
  );
  const problems = violations.flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)}\n${failureSummary}`),
  );
  const overflowPx: number = await page.evaluate(
    'document.documentElement.scrollWidth - document.documentElement.clientWidth',
  );
  return overflowPx > 0
    ? [...problems, `the page is ${overflowPx} pixels wider than the viewport`]
    : problems;
}
