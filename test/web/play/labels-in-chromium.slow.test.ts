import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';
import { findLabelOverlaps } from './overlaps.ts';

const cli = createCliRunner();
const machines = join(import.meta.dirname, '../../../machines');

/** An extra scenario in which the leader of seven nodes has many messages in flight. */
const sevenNodeScenario = '6|start+7;pass+50;deliver;ask+n0+write+x+7;deliver;pass+100;deliver';

(chromiumPath ? describe : describe.skip)('player labels', () => {
  let browser: Browser;

  beforeAll(async () => {
    browser = await launchChromium();
  });
  afterAll(() => browser?.close());

  it.each(
    some(
      [
        ['simple-gossip', 'broadcast', 1280, 800, true],
        ['lin-kv', 'lin-kv', 400, 860, false],
        ['lin-kv', 'lin-kv', 1280, 800, true],
        ['lin-kv', 'lin-kv', 1920, 1080, false],
      ],
      1,
    ),
  )(
    'do not overlap in any step of any scenario (%s, %s, %d × %d px, large: %s)',
    async (node, workload, width, height, isLarge) => {
      const file = join(cli.folder, `${node}.html`);
      const bin = join(machines, node, `${node}.ts`);
      await cli.run(['play', '-w', workload, '--bin', bin, '-o', file]);
      const viewport = { width, height };
      const page = await browser.newPage({ viewport, reducedMotion: 'reduce' });
      await page.goto(
        `${pathToFileURL(file).href}${node === 'lin-kv' ? `#${sevenNodeScenario}` : ''}`,
      );
      if (isLarge) await page.keyboard.press('l');
      expect(await findLabelOverlaps(page)).toEqual([]);
      const scenarioSelect = page.getByLabel('Start a scenario');
      const count = await scenarioSelect.locator('option').count();
      for (let index = 1; index < count; index++) {
        await scenarioSelect.selectOption({ index });
        expect(await findLabelOverlaps(page)).toEqual([]);
      }
      await page.addStyleTag({ content: '.stage text { transform: translate(-9999px); }' });
      expect(await findLabelOverlaps(page)).not.toEqual([]);
      await page.close();
    },
    120_000,
  );
});
