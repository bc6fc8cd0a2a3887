import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const bin = join(import.meta.dirname, '../../harness/nodes/python/broadcast.py');

const describeInChromium = chromiumPath ? describe : describe.skip;

describeInChromium('the player with a Python node', () => {
  let browser: Browser;
  let page: Page;

  /** The player ignores input until the previous step has finished. */
  const waitForStep = (choice: string) =>
    page.locator('[aria-current]').getByText(choice, { exact: true }).waitFor();
  const choose = async (choice: string) => {
    await page.getByLabel('Type a step').fill(choice);
    await page.keyboard.press('Enter');
    await waitForStep(choice);
  };
  /** Waits for the reply to the last client request and returns the status text. */
  const waitForReply = async () => {
    const sentence = page.getByRole('status');
    await sentence.getByText('replies').waitFor();
    return sentence.textContent();
  };

  beforeAll(async () => {
    const { child } = cli.start(['play', '-w', 'broadcast', '--bin', bin]);
    const [address] = await once(child.stdout as NodeJS.ReadableStream, 'data');
    browser = await launchChromium();
    page = await browser.newPage();
    page.setDefaultTimeout(30_000);
    await page.goto(`${String(address).split(' ')[0]}#1|start+2+line`);
  });
  afterAll(() => browser?.close());

  it('holds messages and delivers them in a different order', async () => {
    await choose('ask n0 broadcast 1');
    await choose('ask n0 broadcast 2');
    await page.getByRole('button', { name: 'Deliver n0 → n1 broadcast 2' }).click();
    await waitForStep('deliver n0 n1 2');
    await page.getByRole('button', { name: 'Deliver n0 → n1 broadcast 1' }).click();
    // A process's state is not observable, so the sentence describes no state change.
    await page.getByRole('status').getByText('n1 receives “broadcast 1” from n0.').waitFor();
    await choose('ask n1 read');
    expect(await waitForReply()).toContain('n1 replies read_ok [2,1]');
  });

  it('restarts the nodes and replays earlier steps when switching to a new branch', async () => {
    await page.getByRole('button', { name: 'deliver n0 n1 2', exact: true }).click();
    await waitForStep('deliver n0 n1 2');
    await choose('drop n0 n1');
    await choose('ask n1 read');
    expect(await waitForReply()).toContain('n1 replies read_ok [2]');
  });

  it('continues after an invalid step', async () => {
    await page.getByLabel('Type a step').fill('kill n7');
    await page.keyboard.press('Enter');
    await page.getByRole('alert').getByText('Unknown node "n7"').waitFor();
    await choose('kill n1');
    await choose('restart n1');
    await choose('ask n1 read');
    expect(await waitForReply()).toContain('n1 replies read_ok []');
  });

  it('keeps a step that is submitted before the previous step has finished', async () => {
    const input = page.getByLabel('Type a step');
    await input.fill('kill n0');
    // Both actions run in one task, so the page can't receive the server's response between them.
    await page.getByRole('button', { name: 'Back' }).evaluate((backButton: HTMLElement) => {
      backButton.click();
      document.querySelector<HTMLFormElement>('form.command')?.requestSubmit();
    });
    await waitForStep('restart n1');
    expect(await input.inputValue()).toBe('kill n0');
    await input.press('Enter');
    await waitForStep('kill n0');
    expect(await input.inputValue()).toBe('');
  });
});
