import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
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
import { some } from '../support/runs.ts';

const root = join(import.meta.dirname, '../..');
const contentTypes: Record<string, string> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

/** Serves the site with gzip compression, and records the compressed size of each response. */
function serveSite() {
  const bytesByPath = new Map<string, number>();
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url as string, 'http://site');
    const path = pathname.endsWith('/') ? `${pathname}index.html` : pathname;
    try {
      const compressed = gzipSync(readFileSync(join(root, 'dist/site', path)));
      bytesByPath.set(path, compressed.length);
      const type = contentTypes[extname(path)] ?? 'application/octet-stream';
      response.writeHead(200, { 'content-type': type, 'content-encoding': 'gzip' }).end(compressed);
    } catch {
      response.writeHead(404).end();
    }
  });
  return { server, bytesByPath };
}

const course = readFileSync(join(root, 'machines/README.md'), 'utf8');
const chapters = [...course.matchAll(/^\| \[\d.*?\]\((.*?)\/README/gm)].map(
  ([, name]) => name as string,
);

const describeWithBrowser = chromiumPath ? describe : describe.skip;

describeWithBrowser('documentation site', () => {
  let browser: Browser;
  let server: Server;
  let bytesByPath: Map<string, number>;
  let address: string;
  let buildOutput: string;
  const getTotalBytes = () => [...bytesByPath.values()].reduce((sum, length) => sum + length, 0);

  beforeAll(async () => {
    // The build fails if a page has a broken link.
    buildOutput = String(execFileSync('npm', ['run', 'site'], { cwd: root, stdio: 'pipe' }));
    ({ server, bytesByPath } = serveSite());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    browser = await launchChromium();
  }, 600_000);

  afterAll(async () => {
    await browser?.close();
    server?.close();
  });

  it('the build prints the location of the site, and no paths of intermediate files', () => {
    expect(buildOutput).toContain('Built the site in dist/site');
    expect(buildOutput).not.toContain('.cache/site/play');
  });

  it('the home page shows the install command', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/`);
    expect(await page.locator('.install pre').textContent()).toContain('npm ci && npm start');
    await page.close();
  });

  it('the home page lets visitors partition the leader and transfers less than 310 KB', async () => {
    const page = await browser.newPage({ reducedMotion: 'reduce' }); // Disables autoplay.
    bytesByPath.clear();
    await page.goto(`${address}/`);
    const cluster = page.frameLocator('iframe');
    await cluster.getByRole('button', { name: /^n0 .*leader/ }).waitFor();
    await cluster.getByRole('button', { name: 'Partition the leader' }).click();
    await cluster.getByText('There are now two leaders').waitFor();
    expect(getTotalBytes()).toBeLessThan(310_000);
    await page.close();
  });

  it('the home page shows each caption until a step has a new caption', async () => {
    const page = await browser.newPage({ reducedMotion: 'reduce' });
    await page.goto(`${address}/`);
    const cluster = page.frameLocator('iframe');
    const captions: (string | null)[] = [];
    for (let step = 0; step < 4; step++) {
      await cluster.getByRole('button', { name: 'Next' }).click();
      captions.push(await cluster.getByRole('status').textContent());
    }
    const [cut, asked, delivered, passed] = captions;
    expect(cut).toContain('still acts as the leader');
    expect(delivered).toBe(asked);
    expect(new Set([cut, asked, passed]).size).toBe(3);
    await page.close();
  });

  it('the home page links to a failure report that shows the cause', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/`);
    await page.getByRole('link', { name: 'See the report of a failed test' }).click();
    await page.getByRole('heading', { name: 'Invalid broadcast' }).waitFor();
    expect(await page.locator('.reason').textContent()).toMatch(
      /^4 values were lost: 195, .* Value 195 never reached n1.*: only n0 had the value, and it was killed at/,
    );
    await page.locator('header').getByRole('link', { name: 'Step through it' }).click();
    page.setDefaultTimeout(120_000); // The page replays up to 9,000 steps to open at the failure.
    await page.locator('.node[role=button]', { hasText: /^n0/ }).waitFor();
    await page.getByRole('link', { name: 'maelstate' }).click();
    await page.getByRole('heading', { name: 'Break a cluster' }).waitFor();
    await page.close();
  });

  it.each(some(chapters, 2))(
    'chapter %s embeds an interactive cluster and transfers less than 150 KB without it',
    async (chapter) => {
      const page = await browser.newPage({ reducedMotion: 'reduce' });
      bytesByPath.clear();
      await page.goto(`${address}/machines/${chapter}/`, { waitUntil: 'networkidle' });
      for (const path of bytesByPath.keys())
        if (path.startsWith('/play/')) bytesByPath.delete(path);
      expect(getTotalBytes()).toBeLessThan(150_000);
      for (const cluster of await page.locator('iframe').all()) {
        await cluster.scrollIntoViewIfNeeded();
        const frame = cluster.contentFrame();
        await frame.getByRole('button', { name: 'Next' }).click();
        await frame.getByRole('button', { name: 'Back' }).click();
      }
      expect(await page.locator('iframe').count()).toBeGreaterThan(0);
      await page.close();
    },
  );

  it.each(some(chapters, 2))(
    'chapter %s starts with a cluster and does not clip commands on a phone',
    async (chapter) => {
      const page = await browser.newPage({ viewport: { width: 390, height: 800 } });
      await page.goto(`${address}/machines/${chapter}/`);
      const first = await page
        .locator('.vp-doc iframe, .vp-doc h2')
        .first()
        .evaluate((element) => element.tagName);
      expect(first).toBe('IFRAME');
      const blocks = page.locator(':is(.language-sh, .language-json) pre');
      const clipped = await blocks.evaluateAll((all) =>
        all.filter((block) => block.scrollWidth > block.clientWidth),
      );
      expect(clipped).toEqual([]);
      await page.close();
    },
  );

  it('the CLI reference lists a shared option only once', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/docs/reference/cli.html`);
    expect(await page.locator('td', { hasText: '--nemesis-interval <s>' }).count()).toBe(1);
    await page.close();
  });

  it('the CLI reference has a section for each command', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/docs/reference/cli.html`);
    const headings = await page.locator('main h2').allTextContents();
    expect(headings.length).toBeGreaterThan(15);
    expect(headings.join()).toMatch(/test.*play.*serve.*run.*backup/);
    await page.close();
  });

  it.each(['configuration', 'metrics'])(
    'the %s reference does not break the names in its first column across lines',
    async (name) => {
      const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
      await page.goto(`${address}/docs/reference/${name}.html`);
      const lineCounts = await page
        .locator('td:first-child code')
        .evaluateAll((names) => names.map((code) => code.getClientRects().length));
      expect(new Set(lineCounts)).toEqual(new Set([1]));
      await page.close();
    },
  );

  it('renders a chapter with JavaScript disabled', async () => {
    const context = await browser.newContext({ javaScriptEnabled: false });
    const page = await context.newPage();
    await page.goto(`${address}/machines/delta-gossip/`);
    expect(await page.locator('main').textContent()).toMatch(/acknowledge?ment/);
  });

  it.each(
    some(
      [
        '/',
        '/machines/delta-gossip/',
        '/start.html',
        '/docs/how-to/step-through-a-run.html',
        '/docs/reference/cli.html',
        '/docs/reference/messages.html',
        '/code/machines/echo/echo.ts.html',
      ],
      2,
    ),
  )(
    '%s has no accessibility violations in axe',
    async (path) => {
      const page = await (
        await openAuditContext(browser, displayVariants[0] as DisplaySettings)
      ).newPage();
      page.setDefaultTimeout(120_000); // axe is slow on long pages.
      await page.goto(address + path);
      const violations: unknown[] = [];
      for (const look of displayVariants) {
        await applyDisplaySettings(page, look);
        const found = await findAccessibilityProblems(page);
        if (found.length > 0) violations.push({ ...look, found });
      }
      expect(violations).toEqual([]);
      await page.close();
    },
    300_000,
  );
});
