import { execFileSync } from 'node:child_process';
import { once as onceOf } from 'node:events';
import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { parseScenario } from '../../../src/harness/stepper/step.ts';
import { encodeBranches } from '../../../src/harness/player/branches.ts';
import { readInspectorUrl } from '../processes/inspector-url.ts';
import { type createCliRunner, cliBin } from '../processes/cli-runner.ts';
import { some } from '../runs.ts';

const root = join(import.meta.dirname, '../../..');
const nodes = join(root, 'test/harness/nodes');
const tellOnce = join(root, 'test/support/nodes/tell-once.ts');

/** The `maelstate test` arguments for each report. Most workloads have a valid run and an invalid run. */
const runs = {
  'broadcast with all faults, invalid': `broadcast --bin ${root}/bin/broadcast --simulate --nemesis partition,one-way,loss,duplicate,reorder,slow,pause,kill --nemesis-interval 1`,
  'lin-kv, invalid': `lin-kv --bin ${nodes}/registers --time-limit 3 --rate 60 -- lww`,
  'txn-list-append, invalid': `txn-list-append --bin ${nodes}/transactions --time-limit 3 --rate 60 -- blind`,
  'kafka, valid': `kafka --bin ${root}/bin/kafka --simulate --rate 30`,
  'broadcast, valid': `broadcast --bin ${root}/bin/broadcast --simulate --rate 10`,
  'broadcast with a partition, valid': `broadcast --bin ${root}/bin/simple-gossip --simulate --nemesis partition`,
  'broadcast, aborted': `broadcast --bin ${nodes}/faulty --time-limit 3 -- crashes`,
  'echo, valid': `echo --bin ${root}/bin/echo --simulate`,
  'echo, invalid': `echo --bin ./parrot --time-limit 3`,
  'g-set, valid': `g-set --bin ${root}/bin/g-set --simulate --nemesis kill`,
  'g-set, invalid': `g-set --bin ${tellOnce} --simulate --nemesis partition`,
  'g-counter, valid': `g-counter --bin ${root}/bin/g-counter --simulate --nemesis partition`,
  'g-counter, invalid': `g-counter --bin ${nodes}/counter --time-limit 3 -- forgets`,
  'pn-counter, valid': `pn-counter --bin ${root}/bin/pn-counter --simulate --nemesis kill`,
  'pn-counter, invalid': `pn-counter --bin ${nodes}/counter --time-limit 3 -- wild`,
  'unique-ids, valid': `unique-ids --bin ${root}/bin/unique-ids --simulate --nemesis partition`,
  'unique-ids, invalid': `unique-ids --bin ${nodes}/ids --time-limit 3 -- alike`,
  'kafka, invalid': `kafka --bin ${nodes}/log --time-limit 3 --rate 60 -- skips`,
  'lin-kv, valid': `lin-kv --bin ${root}/bin/lin-kv --simulate --nemesis partition,kill --rate 30`,
  'txn-list-append, valid': `txn-list-append --bin ${root}/bin/txn-list-append --simulate --nemesis partition --rate 30`,
  'txn-rw-register, valid': `txn-rw-register --bin ${root}/bin/txn-rw-register --simulate --rate 30 --consistency-models read-committed`,
  'txn-rw-register, invalid': `txn-rw-register --bin ${nodes}/transactions --time-limit 3 --rate 60 -- no-isolation`,
  'actors, valid': `actors --bin order.ts --simulate --nemesis kill -- --data-dir data`,
  'actors that could not be replayed':
    'actors --bin invoice.ts --simulate --nemesis kill -- --data-dir data',
};
const load = '--node-count 5 --concurrency 10 --time-limit 10 --seed 1';

const order = `import { createMachine } from 'xstate';
export default createMachine({
  id: 'order',
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'paying' }, after: { 1800000: 'abandoned' } },
    paying: { on: { paid: 'paid', refused: 'cart' } },
    paid: { type: 'final' },
    abandoned: {},
  },
});`;

/** An order machine that fails with two different errors. */
const shop = `import { createMachine, fromPromise } from 'xstate';
const failing = (text) => fromPromise(async () => { throw new Error(text); });
export default createMachine({
  id: 'order',
  initial: 'cart',
  states: {
    cart: { on: { checkout: 'paying', pack: 'packing' }, after: { 1800000: 'abandoned' } },
    paying: { invoke: { src: failing('connect ECONNREFUSED 127.0.0.1:4444'), onDone: 'packing' } },
    packing: { invoke: { src: failing("Cannot read properties of undefined (reading 'street')"), onDone: 'sent' } },
    sent: { type: 'final' },
    abandoned: {},
  },
});`;

const invoice = `import { assign, createMachine } from 'xstate';
let last = 0; // Bug: this resets on restart, so two invoices get the same number.
export default createMachine({
  id: 'invoice',
  context: { numbers: [] as number[] },
  on: { issue: { actions: assign({ numbers: ({ context }) => [...context.numbers, ++last] }) } },
});`;

/** A faulty echo node that replies to every third request with the first request's text. */
const faultyEcho = `#!/usr/bin/env node
import('${pathToFileURL(join(nodes, 'node.mjs')).href}').then(({ serve }) => {
  const heard = [];
  serve({ echo: ({ echo }) => ({ echo: heard.push(echo) % 3 ? echo : heard[0] }) });
});`;

const leaderCutOff = 'start+5;pass+50;deliver;cut+n0;ask+n0+write+x+1;kill+n3';

/** A page to audit. `visit` opens the page and yields once for each UI state to check. */
export interface PageScenario {
  name: string;
  visit: (page: Page) => AsyncGenerator;
}

/** Returns a scenario for every page. Runs and servers are created on first use and then shared. */
export function createPageScenarios(cli: ReturnType<typeof createCliRunner>): PageScenario[] {
  const cache = new Map<string, Promise<string>>();
  /** Creates a shared resource, or returns the cached promise for it. */
  const once = (name: string, make: () => Promise<string>): Promise<string> => {
    const promise = cache.get(name) ?? make();
    cache.set(name, promise);
    return promise;
  };
  const write = (name: string, text: string, mode = 0o644) =>
    writeFileSync(join(cli.folder, name), text, { mode });
  write('order.ts', order);
  write('shop.ts', shop);
  write('invoice.ts', invoice);
  write('parrot', faultyEcho, 0o755);

  const getReportUrl = (name: keyof typeof runs) =>
    once(name, async () => {
      const { stdout, stderr } = await cli.run(`test ${load} -w ${runs[name]}`.split(' '));
      const report = /report {2}(.+\.html)/.exec(stdout)?.[1];
      if (!report) throw new Error(`no report:\n${stdout}${stderr}`);
      return pathToFileURL(join(cli.folder, report)).href;
    });
  const reports = (Object.keys(runs) as (keyof typeof runs)[]).map((name): PageScenario => ({
    name: `report (${name})`,
    async *visit(page) {
      await page.goto(await getReportUrl(name));
      await page.locator('#messages canvas').first().waitFor();
      yield;
      for (const summary of await page.locator('summary').all()) await summary.click();
      yield;
    },
  }));

  const startInspector = () =>
    once('inspector', async () => {
      const command = `test -w broadcast --bin ${root}/bin/broadcast --node-count 10 --time-limit 2`;
      await cli.run([...command.split(' '), '--simulate', '--inspect']);
      return readInspectorUrl(cli.start(['serve', 'store/latest', '--port', '0']));
    });
  /** Starts a service with both running and failed orders, and returns its address. */
  const startService = () =>
    once('service', async () => {
      const { child } = cli.start(['run', 'shop.ts', '--in-memory', '--port', '0']);
      let address: string | undefined;
      while (address === undefined) {
        const [chunk] = await onceOf(child.stderr as NodeJS.ReadableStream, 'data');
        [address] = /http:[/.\d]+:\d+/.exec(String(chunk)) ?? [];
      }
      const send = (id: string, type: string) =>
        fetch(`${address}/order/${id}`, { method: 'POST', body: JSON.stringify({ type }) });
      for (const id of ['1', '2', '3']) await fetch(`${address}/order/${id}`, { method: 'PUT' });
      for (let id = 10; id < 22; id++) await send(String(id), id % 4 === 0 ? 'pack' : 'checkout');
      return address;
    });
  const buildPlayer = (workload: string, bin: string) =>
    once(bin, async () => {
      await cli.run(['play', '-w', workload, '--bin', bin, '-o', `play-${workload}.html`]);
      return pathToFileURL(join(cli.folder, `play-${workload}.html`)).href;
    });
  const createDiagramScenario = (name: string, file: string, ...flags: string[]): PageScenario => ({
    name: `diagram of ${name}`,
    async *visit(page) {
      const cwd = cli.folder;
      const svg = execFileSync(cliBin, ['diagram', file, ...flags], { cwd, encoding: 'utf8' });
      write('diagram.svg', svg);
      const image = '<img src="diagram.svg" alt="A statechart" style="max-width: 100%">';
      write(
        'diagram.html',
        `<!doctype html><html lang="en"><title>Diagram</title><meta name="color-scheme" content="light dark"><main><h1>${name}</h1>${image}</main>`,
      );
      await page.goto(pathToFileURL(join(cli.folder, 'diagram.html')).href);
      yield;
    },
  });

  return [
    ...some(reports, 3),
    {
      name: 'run comparison',
      async *visit(page) {
        const gossip = readFileSync(`${root}/machines/simple-gossip/simple-gossip.ts`, 'utf8');
        write(
          'forgetful.ts',
          gossip.replace('union(context.messages, event.body.known)', 'event.body.known'),
        );
        const test = (bin: string) =>
          cli.run(
            `test ${load} -w broadcast --bin ${bin} --simulate --nemesis partition`.split(' '),
          );
        await test(`${root}/machines/simple-gossip/simple-gossip.ts`);
        const before = realpathSync(join(cli.folder, 'store/latest'));
        await test('forgetful.ts');
        const { stdout } = await cli.run(['report', before, 'store/latest']);
        await page.goto(
          pathToFileURL(join(cli.folder, stdout.trim().split('\n').at(-1) ?? '')).href,
        );
        await page
          .getByText(/Then n\d sends .*gossip.* to n\d in both runs, but the contents differ/)
          .waitFor();
        await page.getByRole('row', { name: /^bytes per operation [\d.]+ k?B/ }).waitFor();
        await page.locator('canvas').nth(3).waitFor();
        yield;
      },
    },
    {
      name: 'run list',
      async *visit(page) {
        const nodesPage = await startInspector();
        for (const name of ['broadcast with all faults, invalid', 'kafka, invalid'] as const)
          await getReportUrl(name);
        await page.goto(new URL('/', nodesPage).href);
        await page.locator('tbody tr').first().waitFor();
        yield;
      },
    },
    {
      name: 'inspector with ten nodes',
      async *visit(page) {
        await page.goto(await startInspector());
        await page.locator('.node').nth(9).waitFor();
        await page.getByRole('button', { name: 'Pause' }).click();
        await page.locator('.row').last().click();
        await page.locator('.detail').waitFor();
        yield;
        await page.locator('.node').first().press('Enter');
        await page.locator('.focus .chart').waitFor();
        yield;
      },
    },
    {
      name: 'actor console',
      async *visit(page) {
        const address = await startService();
        await page.goto(address);
        await page.locator('.failures li').nth(1).waitFor();
        yield;
        await page.getByRole('link', { name: '21', exact: true }).first().click();
        await page.locator('.row').first().waitFor();
        yield;
        await page.keyboard.press('ArrowLeft');
        yield;
      },
    },
    {
      name: 'player with Raft',
      async *visit(page) {
        const file = await buildPlayer('lin-kv', `${root}/machines/lin-kv/lin-kv.ts`);
        await page.goto(`${file}#5|${leaderCutOff}|start+5;kill+n1`);
        const leader = page.getByRole('button', { name: /^n0 .*leader/ });
        await leader.waitFor();
        yield;
        await leader.press('Enter');
        await page.getByRole('menuitem', { name: 'Kill' }).waitFor();
        yield;
        await page.getByRole('menuitem', { name: 'Show statechart' }).click();
        await page.getByRole('button', { name: 'Timeline' }).click();
        await page.getByRole('group', { name: 'Context of n0' }).waitFor();
        yield;
      },
    },
    {
      name: 'player with a node that has no view',
      async *visit(page) {
        await page.goto(
          `${await buildPlayer('g-set', tellOnce)}#3|start+5;ask+n0+add+7;cut+n3;deliver+n0+n1`,
        );
        await page.locator('.node').nth(4).waitFor();
        yield;
      },
    },
    {
      name: 'embedded player',
      async *visit(page) {
        const file = await buildPlayer('lin-kv', `${root}/machines/lin-kv/lin-kv.ts`);
        const script = `${root}/machines/lin-kv/scenarios/3-leader-cut-off.txt`;
        const choices = parseScenario(readFileSync(script, 'utf8'));
        const link = encodeBranches({
          choices,
          at: choices.indexOf('ask n3 write x 2'),
          others: [],
        });
        await page.goto(`${file}?embedded#${link}`);
        await page.getByRole('button', { name: /^n3 .*leader/ }).waitFor();
        yield;
      },
    },
    ...some(
      [
        createDiagramScenario('an order', 'order.ts'),
        createDiagramScenario('Raft', `${root}/machines/lin-kv/lin-kv.ts`),
        createDiagramScenario(
          'Raft for a slide',
          `${root}/machines/lin-kv/lin-kv.ts`,
          '--brief',
          '--only',
          'follower,candidate,leader',
        ),
        createDiagramScenario('gossip', `${root}/machines/broadcast/broadcast.ts`),
      ],
      1,
    ),
  ];
}
