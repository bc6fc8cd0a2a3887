import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import type { Browser, Page } from 'playwright-core';
import { emit } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import gossip from '../../../machines/simple-gossip/simple-gossip.ts';
import { chromiumPath, launchChromium } from '../../support/pages/chromium.ts';
import { runGeneratedTest } from '../../support/pages/run-generated-test.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const machines = join(import.meta.dirname, '../../../machines');

const describeInChromium = chromiumPath ? describe : describe.skip;

describeInChromium('the player in Chromium', () => {
  let browser: Browser;
  let page: Page;
  const pageErrors: string[] = [];

  const open = async (url: string) => {
    const opened = await browser.newPage({ reducedMotion: 'reduce' });
    opened.setDefaultTimeout(30_000);
    opened.on('console', (message) => pageErrors.push(message.text()));
    opened.on('pageerror', (error) => pageErrors.push(String(error)));
    await opened.goto(url);
    return opened;
  };
  const build = async (node: string, workload: string, ...flags: string[]) => {
    const [file, bin] = [
      join(cli.folder, `${node}${flags.join('')}.html`),
      join(machines, node, `${node}.ts`),
    ];
    if (existsSync(file)) return pathToFileURL(file).href;
    const { stderr } = await cli.run(['play', '-w', workload, '--bin', bin, '-o', file, ...flags]);
    expect(stderr).toBe('');
    return pathToFileURL(file).href;
  };
  const press = (name: string | RegExp) => page.getByRole('button', { name }).first().click();
  const chooseMenuItem = async (id: string, name: string) => {
    await press(new RegExp(`^${id}`));
    await page.getByRole('menuitem', { name }).click();
  };
  const sentence = () => page.getByRole('status').textContent();

  beforeAll(async () => {
    browser = await launchChromium();
    page = await open(`${await build('simple-gossip', 'broadcast')}#1|start+3+line`);
  });
  afterEach(() => {
    if (pageErrors.length > 0) throw new Error(pageErrors.join('\n'));
  });
  afterAll(() => browser?.close());

  it('reports a lost value when its only holder is killed', async () => {
    await chooseMenuItem('n0', 'Send: broadcast 0');
    expect(await sentence()).toContain('n0 learns 0; n0 replies broadcast_ok');
    await chooseMenuItem('n0', 'Fire timer');
    await press('Drop n0 → n1 gossip [0]');
    await chooseMenuItem('n0', 'Kill');
    await page.getByText('no node will ever return value 0').waitFor();
  });

  it('creates a branch when a different step is chosen after going back', async () => {
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('ArrowLeft');
    await press('Deliver n0 → n1 gossip [0]');
    await chooseMenuItem('n0', 'Kill');
    await page.getByRole('button', { name: /^n1 0$/ }).waitFor();
    await page.getByText('5 steps, ending with kill n0').waitFor(); // The old run is now a branch.
    await page.waitForTimeout(1000); // Wait for the failure prediction.
    expect(await page.getByRole('alert').textContent()).toBe('');
  });

  it('restores the same run from its URL in another window', async () => {
    const other = await open(page.url());
    await other.getByRole('button', { name: /^n1 0$/ }).waitFor();
    const getMainText = (target: Page) => target.locator('main').textContent();
    expect(await getMainText(other)).toBe(await getMainText(page));
    await other.close();
  });

  it('generates a test that passes on the node and fails on a buggy node', async () => {
    await page.evaluate(() => {
      navigator.clipboard.writeText = async (copied) => void Object.assign(window, { copied });
    });
    await press('Jest test');
    await press('Copied');
    const text: string = await page.evaluate('copied');
    await runGeneratedTest(text, gossip);
    const buggyNode = gossip.provide({
      actions: {
        gossipToNeighbors: emit(({ context }) => ({
          type: 'send',
          dest: context.topology[context.nodeId] ?? [],
          body: { type: 'gossip', known: [] },
        })),
      },
    });
    await expect(runGeneratedTest(text, buggyNode)).rejects.toThrow('lost');
  });

  it('predicts failures with the given consistency models', async () => {
    const name = 'txn-rw-register';
    const other = await open(await build(name, name, '--consistency-models', 'serializable'));
    await other.getByLabel('Start a scenario').selectOption({ label: '3 nodes' });
    for (const [node, value] of [
      ['n0', 1],
      ['n1', 2],
    ]) {
      await other.getByLabel('Type a step').fill(`ask ${node} txn [["r",0,null],["w",0,${value}]]`);
      await other.keyboard.press('Enter');
      await other.getByRole('status').getByText(`to ${node}:`).waitFor();
    }
    const prediction = other.getByRole('alert').getByText('--consistency-models read-committed');
    // Under the default model, the prediction would also report a stale read.
    expect(await prediction.textContent()).not.toContain('Stale read');
    await other.close();
  });

  it('explains why a step is invalid, and keeps its text', async () => {
    await page.keyboard.press('/');
    await page.keyboard.type('kill n7');
    await page.keyboard.press('Enter');
    expect(await page.getByRole('alert').textContent()).toContain('Unknown node "n7"');
    expect(await page.locator('#command').inputValue()).toBe('kill n7');
    await page.locator('#command').fill('');
  });

  it('restores keyboard shortcuts when the input loses focus', async () => {
    const choice = () => page.locator('[aria-current]').textContent();
    const before = await choice();
    await page.keyboard.press('ArrowLeft'); // Inside the input, this only moves the caret.
    expect(await choice()).toBe(before);
    await page.keyboard.press('Escape');
    await page.keyboard.press('ArrowLeft');
    expect(await choice()).not.toBe(before);
  });

  it('toggles playback with the space bar after a control was clicked', async () => {
    const playing = page.getByRole('button', { name: 'Pause' });
    const expectPlaying = async () => {
      await page.keyboard.press('Space');
      await playing.waitFor();
      await page.keyboard.press('Space');
      await page.getByRole('button', { name: /^Play/ }).waitFor();
    };
    await page.getByLabel('Playback speed').selectOption('slow');
    await page.getByLabel('Playback speed').focus();
    await expectPlaying();
    await chooseMenuItem('n1', 'Partition');
    await expectPlaying();
    expect(await playing.count()).toBe(0);
    await page.getByLabel('Playback speed').selectOption('medium');
  });

  it('starts a larger cluster from a typed step', async () => {
    const other = await open(page.url());
    await other.getByLabel('Type a step').fill('start 25 grid');
    await other.keyboard.press('Enter');
    await other.locator('.node').nth(24).waitFor();
    expect(await other.locator('.node').count()).toBe(25);
    await other.close();
  });

  it('keeps the layout stable when stepping forward and backward', async () => {
    const other = await open(`${page.url().split('#')[0]}#1|start+3+line`);
    const next = other.getByRole('button', { name: 'Next' });
    const getPositions = async () => {
      const elements = [next, other.locator('.node circle').first(), other.locator('#steps')];
      return Promise.all(elements.map(async (target) => (await target.boundingBox())?.y));
    };
    const before = await getPositions();
    await other.getByLabel('Type a step').fill('ask n0 broadcast 7');
    await other.keyboard.press('Enter');
    await other.keyboard.press('Escape');
    for (const key of ['ArrowRight', 'ArrowRight', 'ArrowLeft', 'ArrowLeft']) {
      await other.keyboard.press(key);
      expect(await getPositions()).toEqual(before);
    }
    await other.close();
  });

  it('shows each caption long enough to read when embedded', async () => {
    const other = await browser.newPage();
    await other.clock.install();
    await other.goto(`${page.url().split('#')[0]}?embedded#5+nodes`);
    const status = other.getByRole('status');
    await other.getByRole('button', { name: 'Pause' }).waitFor();
    const first = await status.textContent();
    await other.clock.runFor(2000);
    expect(await status.textContent()).toBe(first);
    await other.clock.runFor(3000);
    expect(await status.textContent()).not.toBe(first);
    await other.close();
  });

  it('exports the stage as PNG and SVG without controls', async () => {
    const exportImage = async (format: string) => {
      const download = page.waitForEvent('download');
      await press(`Save ${format}`);
      return readFileSync(await (await download).path());
    };
    const png = await exportImage('PNG');
    expect(png.subarray(1, 4).toString()).toBe('PNG');
    expect([png.readUInt32BE(16), png.readUInt32BE(20)]).toEqual([1920, 1080]);
    const svg = String(await exportImage('SVG'));
    expect(svg).toMatch(/>n0<[^]*>n1<[^]*font-size="23"/); // The caption uses font size 23.
    expect(svg).not.toMatch(/var\(|color-mix|class=|<title|click to deliver/);
  });

  it('plays each lin-kv scenario to the end', async () => {
    page = await open(await build('lin-kv', 'lin-kv'));
    const scenarioSelect = page.getByLabel('Start a scenario');
    const names = (await scenarioSelect.locator('option').allTextContents()).slice(1, 7);
    expect(names).toEqual([
      'election',
      'replication',
      'leader cut off',
      'split vote',
      'figure 8',
      'a committed entry survives',
    ]);
    for (const name of names) {
      await scenarioSelect.selectOption({ label: name });
      await page.locator('.ahead button').last().click();
      await page.getByRole('button', { name: /^n\d .*leader/ }).waitFor();
      expect(await page.getByRole('alert').textContent()).toBe('');
      expect(await sentence()).toContain('End of the scenario');
    }
    await scenarioSelect.selectOption({ label: 'figure 8' });
    await page.getByRole('button', { name: 'deliver n0 n2' }).last().click();
    expect(await sentence()).toContain('Is it committed?');
  });

  it("shows a node's active state and its context changes", async () => {
    await page.getByLabel('Start a scenario').selectOption({ label: '3 nodes' });
    await chooseMenuItem('n1', 'Show statechart');
    const active = page.locator('.chart .active:not(.outer)');
    expect(await active.textContent()).toContain('follower');
    await chooseMenuItem('n1', 'Fire timer');
    expect(await active.textContent()).toContain('preCandidate');
    await page.getByLabel('Context of n1').locator('.changes').getByText('votes').waitFor();
    await page.keyboard.press('0');
    expect(await active.textContent()).toContain('follower');
    await page.getByText('No changes.').waitFor();
    await page.keyboard.press('Escape');
    expect(await active.count()).toBe(0);
  });

  it('expands a state in a large statechart by click and by keyboard', async () => {
    await chooseMenuItem('n1', 'Show statechart');
    const chart = page.locator('.chart');
    const leader = chart.getByRole('button', { name: 'leader', exact: true });
    const entry = chart.getByText('entry / becomeLeader');
    for (const choose of [() => leader.click(), () => leader.press('Enter')]) {
      expect(await entry.count()).toBe(0);
      await choose();
      await entry.waitFor();
      await press('Outline');
      await leader.waitFor();
    }
    await page.keyboard.press('Escape');
  });

  it('keeps a statechart readable and marks the edges where it overflows', async () => {
    const originalViewport = page.viewportSize()!;
    await page.setViewportSize({ width: 844, height: 390 }); // A phone in landscape orientation.
    await chooseMenuItem('n1', 'Show statechart');
    const view = page.locator('.chart-view .window');
    await view.and(page.locator('[data-beyond="top bottom"]')).waitFor();
    const scale = await page.locator('.chart').evaluate((chart) => {
      const { width, viewBox } = chart as SVGSVGElement;
      return width.baseVal.value / viewBox.baseVal.width;
    });
    expect(13 * scale).toBeGreaterThan(10.9); // State names use a 13 px font.
    await page.setViewportSize(originalViewport);
    await view.and(page.locator('[data-beyond=""]')).waitFor();
    await page.keyboard.press('Escape');
  });

  it('shows a timeline of messages', async () => {
    await page.getByLabel('Start a scenario').selectOption({ label: 'election' });
    await page.locator('.ahead button').last().click();
    await page.getByRole('button', { name: 'Timeline' }).click();
    const diagram = page.getByRole('img', { name: 'Messages between nodes over time' });
    const { width } = (await diagram.boundingBox()) ?? { width: 0 };
    for (let y = 4; (await page.locator('.tip').count()) === 0 && y < 90; y += 4) {
      await diagram.hover({ position: { x: width / 2, y } });
    }
    expect(await page.locator('.tip').textContent()).toMatch(
      /sent at step \d+, arrived at step \d+/,
    );
    await page.keyboard.press('t');
    expect(await diagram.count()).toBe(0);
  });

  it('plays automatically until a leader is elected', async () => {
    await page.getByLabel('Start a scenario').selectOption({ label: '3 nodes' });
    await page.getByLabel('Playback speed').selectOption('very fast');
    await page.getByLabel('Stop condition').selectOption('until a leader is elected');
    await page.keyboard.press('Escape');
    await press('Play');
    await page.getByRole('button', { name: /^n\d .*leader/ }).waitFor();
    await page.getByRole('button', { name: 'Play', pressed: false }).waitFor();
    expect(await sentence()).toMatch(/n\d becomes leader/);
  });

  it('lets the user cause a split vote and resolve it', async () => {
    await page.getByLabel('Start a scenario').selectOption({ label: '5 nodes' });
    const deliver = (label: string, from: string, to: string) =>
      press(`Deliver ${from} → ${to} ${label}`);
    for (const candidate of ['n1', 'n2']) {
      await chooseMenuItem(candidate, 'Fire timer');
      for (const voter of ['n3', 'n4']) await deliver('pre-vote? term 1', candidate, voter);
      for (const voter of ['n3', 'n4']) await deliver('pre-vote: yes', voter, candidate);
    }
    await deliver('vote? term 1', 'n1', 'n3');
    await deliver('vote? term 1', 'n2', 'n4');
    await deliver('vote? term 1', 'n2', 'n3');
    expect(await sentence()).toContain('n3 replies “no: voted for n1”');
    await deliver('yes', 'n3', 'n1');
    await deliver('yes', 'n4', 'n2');
    for (const candidate of ['n1', 'n2']) {
      const name = new RegExp(`^${candidate} .*candidate has 2 of 5 votes`);
      await page.getByRole('button', { name }).waitFor();
    }
    await deliver('vote? term 1', 'n1', 'n0');
    await deliver('yes', 'n0', 'n1');
    expect(await sentence()).toContain('n1 becomes leader');
  });

  it('aligns the logs of all nodes by index', async () => {
    const steps = 'start+3;fire+n0;deliver;deliver;deliver;deliver;deliver;cut+n0;ask+n0+write+x+1';
    const other = await open(`${await build('lin-kv', 'lin-kv')}#9|${steps}`);
    const logs = other.getByRole('img', { name: 'Node logs.' });
    expect(await logs.getAttribute('aria-label')).toMatch(
      /^Node logs\. n0: no-op in term 1.*; x=1 in term 1\. n1: no-op in term 1[^;]*\. n2: no-op/,
    );
    const lefts = await logs
      .locator('rect')
      .evaluateAll((boxes) => boxes.map((box) => Math.round(box.getBoundingClientRect().left)));
    expect(new Set(lefts).size).toBe(2);
    expect(lefts).toHaveLength(4);
    // The partitioned leader's messages are not dimmed, even though they can't be delivered.
    expect(await other.locator('.message').count()).toBe(2);
    expect(await other.locator('.message.idle').count()).toBe(0);
    await other.close();
  });

  it('challenges the user to lose a value when embedded, and reports the result', async () => {
    const name = '#a+value+reaches+all+nodes';
    const other = await open(
      `${(await build('simple-gossip', 'broadcast')).split('#')[0]}?embedded${name}`,
    );
    const click = (button: string | RegExp) =>
      other.getByRole('button', { name: button }).first().click();
    const challengeButton = other.getByRole('button', { name: 'Your turn' });
    while (!(await challengeButton.isVisible()))
      await other.locator('.controls .main, .controls button:text-is("Next")').first().click();
    await challengeButton.click();
    await other.getByText('make the cluster lose a value').waitFor();
    const choose = async (node: string, item: string | RegExp) => {
      await click(new RegExp(`^${node}`));
      await other.getByRole('menuitem', { name: item }).first().click();
    };
    await choose('n0', /^Send: broadcast/);
    await other.getByText('No guarantee is violated.').waitFor();
    await choose('n0', 'Kill');
    const verdict = await other.locator('.lost').textContent();
    expect(verdict).toMatch(/^You did it\. .*no node will ever return value/);
    await other.close();
  });

  it('prints the log() values of the displayed step, but not of previews', async () => {
    const [bin, file] = [join(cli.folder, 'logging.ts'), join(cli.folder, 'logging.html')];
    writeFileSync(
      bin,
      `import { defineProtocol } from 'maelstate';
      import { log, setup } from 'xstate';
      export default setup({ schemas: defineProtocol({}) }).createMachine({
        entry: log(() => ({ color: 'red' }), 'started'),
        after: { 100: { actions: log('fired') } },
      });`,
    );
    await cli.run(['play', '-w', 'echo', '--bin', bin, '-o', file]);
    const other = await open(`${pathToFileURL(file).href}#1|start+1`);
    await waitUntil(() => pageErrors.length > 0);
    await other.waitForTimeout(1000); // Wait for the failure prediction.
    await other.close();
    expect(pageErrors.splice(0)).toEqual(['n0: started {color: red}']);
  });

  it('replays a failure that explore found', async () => {
    const bin = join(machines, 'simple-gossip/simple-gossip.ts');
    const subject = ['-w', 'broadcast', '--bin', bin, '--node-count', '3', '--rate', '20'];
    const faults = ['--nemesis', 'kill', '--kill-nodes', '3', '--time-limit', '2', '--jobs', '1'];
    const exploration = await cli.run([
      'explore',
      '--runs',
      '20',
      '--seed',
      '1',
      '--fail-fast',
      ...subject,
      ...faults,
    ]);
    const [, folder] = /replay .* play (\S+)/.exec(exploration.stdout) ?? [];
    const file = join(cli.folder, 'wrong.html');
    expect(await cli.run(['play', folder as string, '-o', file])).toMatchObject({ status: 0 });
    page = await open(pathToFileURL(file).href);
    await page.getByText(/no node will ever return value/).waitFor();
    await page.locator('.fatal [aria-current=step]').waitFor();
    expect(await page.locator('.fatal').textContent()).toMatch(/^kill/);
  });
});
