import { existsSync } from 'node:fs';
import { type Browser, chromium } from 'playwright-core';

const candidates = [
  process.env.CHROMIUM_BIN ?? '',
  '/usr/bin/chromium-headless-shell', // It opens pages with less CPU time than the full browser.
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
];

/** The path of an installed browser. If it is `undefined`, the browser tests are skipped. */
export const chromiumPath = candidates.find((path) => path !== '' && existsSync(path));

/** Launches headless Chromium. */
export function launchChromium(): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath as string });
}
