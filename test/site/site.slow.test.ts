import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import {
  changeLook,
  faultsOf,
  type Look,
  looks,
  openLook,
} from '../support/pages/accessibility.ts';
import { chromiumPath, launchChromium } from '../support/pages/chromium.ts';

const root = join(import.meta.dirname, '../..');
const types: Record<string, string> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

/** Serves the site as a host does that packs what it sends, and notes how much that is, by paths. */
function serveSite() {
  const sent = new Map<string, number>();
  const server = createServer((request, response) => {
    const { pathname } = new URL(request.url as string, 'http://site');
    const path = pathname.endsWith('/') ? `${pathname}index.html` : pathname;
    try {
      const packed = gzipSync(readFileSync(join(root, 'dist/site', path)));
      sent.set(path, packed.length);
      const type = types[extname(path)] ?? 'application/octet-stream';
      response.writeHead(200, { 'content-type': type, 'content-encoding': 'gzip' }).end(packed);
    } catch {
      response.writeHead(404).end();
    }
  });
  return { server, sent };
}

const course = readFileSync(join(root, 'machines/README.md'), 'utf8');
const chapters = [...course.matchAll(/^\| \[\d.*?\]\((.*?)\/README/gm)].map(
  ([, name]) => name as string,
);

const describeWithBrowser = chromiumPath ? describe : describe.skip;

describeWithBrowser('the site', () => {
  let browser: Browser;
  let server: Server;
  let sent: Map<string, number>;
  let address: string;
  const weigh = () => [...sent.values()].reduce((sum, length) => sum + length, 0);

  beforeAll(async () => {
    // A link that leads nowhere ends this with an error.
    execFileSync('npm', ['run', 'site'], { cwd: root, stdio: 'pipe' });
    ({ server, sent } = serveSite());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    browser = await launchChromium();
  }, 600_000);

  afterAll(async () => {
    await browser?.close();
    server?.close();
  });

  it('should begin with a leader that can be cut off at once, and weigh at most 260 KB', async () => {
    const page = await browser.newPage({ reducedMotion: 'reduce' }); // it goes on only when asked to
    sent.clear();
    await page.goto(`${address}/`);
    const cluster = page.frameLocator('iframe');
    await cluster.getByRole('button', { name: /^n0 .*leader/ }).waitFor();
    await cluster.getByRole('button', { name: 'Cut off the leader' }).click();
    await cluster.getByText('Two leaders!').waitFor();
    expect(weigh()).toBeLessThan(260_000);
    await page.close();
  });

  it('should let captions stand until the next one', async () => {
    const page = await browser.newPage({ reducedMotion: 'reduce' });
    await page.goto(`${address}/`);
    const cluster = page.frameLocator('iframe');
    const captions: (string | null)[] = [];
    for (let step = 0; step < 4; step++) {
      await cluster.getByRole('button', { name: 'Next' }).click();
      captions.push(await cluster.getByRole('status').textContent());
    }
    const [cut, asked, delivered, passed] = captions;
    expect(cut).toContain('keeps its crown');
    expect(delivered).toBe(asked);
    expect(new Set([cut, asked, passed]).size).toBe(3);
    await page.close();
  });

  it('should have a node fail one click away, and say why', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/`);
    await page.getByRole('link', { name: 'See a node that fails' }).click();
    await page.getByRole('heading', { name: 'Invalid broadcast' }).waitFor();
    expect(await page.locator('.reason').textContent()).toMatch(
      /^A value was lost: 90. Value 90 never reached n1.*: n0 alone had it, and was killed at/,
    );
    await page.locator('header').getByRole('link', { name: 'Step through it' }).click();
    await page.getByRole('button', { name: /^n0/ }).waitFor();
    await page.getByRole('link', { name: 'maelstate' }).click();
    await page.getByRole('heading', { name: 'Break a cluster' }).waitFor();
    await page.close();
  });

  it.each(chapters)(
    'should have a cluster at work in %s, and weigh at most 150 KB without it',
    async (chapter) => {
      const page = await browser.newPage({ reducedMotion: 'reduce' });
      sent.clear();
      await page.goto(`${address}/machines/${chapter}/`, { waitUntil: 'networkidle' });
      for (const path of sent.keys()) if (path.startsWith('/play/')) sent.delete(path);
      expect(weigh()).toBeLessThan(150_000);
      for (const cluster of await page.locator('iframe').all()) {
        await cluster.scrollIntoViewIfNeeded();
        const frame = cluster.contentFrame();
        await frame.getByRole('button', { name: 'Next' }).click();
        await frame.getByRole('button', { name: 'Back' }).click(); // it can be undone
      }
      expect(await page.locator('iframe').count()).toBeGreaterThan(0);
      await page.close();
    },
  );

  it.each(chapters)(
    'should begin %s with a cluster, and cut nothing at the right',
    async (chapter) => {
      const page = await browser.newPage({ viewport: { width: 390, height: 800 } });
      await page.goto(`${address}/machines/${chapter}/`);
      const first = await page
        .locator('.vp-doc iframe, .vp-doc h2')
        .first()
        .evaluate((part) => part.tagName);
      expect(first).toBe('IFRAME');
      const blocks = page.locator(':is(.language-sh, .language-json) pre');
      const hidden = await blocks.evaluateAll((all) =>
        all.filter((one) => one.scrollWidth > one.clientWidth),
      );
      expect(hidden).toEqual([]);
      await page.close();
    },
  );

  it('should list the options that tests share once', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/reference/commands.html`);
    expect(await page.locator('td', { hasText: '--nemesis-interval <s>' }).count()).toBe(1);
    await page.close();
  });

  it('should have all commands on one page', async () => {
    const page = await browser.newPage();
    await page.goto(`${address}/reference/commands.html`);
    const headings = await page.locator('main h2').allTextContents();
    expect(headings.length).toBeGreaterThan(15);
    expect(headings.join()).toMatch(/test.*play.*serve.*run.*backup/);
    await page.close();
  });

  it('should show a chapter without scripts', async () => {
    const context = await browser.newContext({ javaScriptEnabled: false });
    const page = await context.newPage();
    await page.goto(`${address}/machines/delta-gossip/`);
    expect(await page.locator('main').textContent()).toContain('acknowledgement');
  });

  it.each([
    '/',
    '/start.html',
    '/machines/delta-gossip/',
    '/machines/play.html',
    '/reference/commands.html',
    '/reference/messages.html',
    '/code/machines/echo/echo.ts.html',
  ])(
    'should have no fault that axe finds: %s',
    async (path) => {
      const page = await (await openLook(browser, looks[0] as Look)).newPage();
      page.setDefaultTimeout(120_000); // axe takes its time on long pages
      await page.goto(address + path);
      const faults: unknown[] = [];
      for (const look of looks) {
        await changeLook(page, look);
        const found = await faultsOf(page);
        if (found.length > 0) faults.push({ ...look, found });
      }
      expect(faults).toEqual([]);
      await page.close();
    },
    300_000,
  );
});
