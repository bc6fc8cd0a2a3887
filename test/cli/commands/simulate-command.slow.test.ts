import { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from '@jest/globals';
import { createCommandLine } from '../../support/processes/command-line.ts';
import { echoBin, faultyBin } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';

const { folder, run } = createCommandLine();

const everyFault = 'partition,one-way,loss,duplicate,reorder,slow,pause,kill';
const simulation = `test --simulate -w broadcast --bin ${broadcastBin} --time-limit 8 --latency 20`;
const simulationWithFaults = `${simulation} --nemesis ${everyFault} --nemesis-interval 2`;

const getLatestPath = (name: string) => join(folder, 'store/latest', name);
const readLatest = (name: string) => readFileSync(getLatestPath(name), 'utf8');
const readTrace = () => ['history.ndjson', 'messages.ndjson', 'results.json'].map(readLatest);
const getRowText = (stdout: string, name: string) =>
  new RegExp(`^ *${name} {2}(.*)$`, 'm').exec(stdout)?.[1] as string;
/** Returns a printed test command without the executable name. */
const getCommandArgs = (command: string) => command.slice(command.indexOf(' test ') + 1);

describe('maelstate test --simulate', () => {
  let first: Awaited<ReturnType<typeof run>>;
  let firstTrace: string[];
  beforeAll(async () => {
    first = await run(`${simulationWithFaults} --seed 42`);
    firstTrace = readTrace();
  });

  it('prints the simulation speed, the effect of each fault, and the next step', () => {
    const { stdout, status } = first;
    expect(stdout).toMatch(
      /simulated {2}[\d.]+ s in [\d.]+ s(: [1-9]\d* simulated seconds per second)?\n/,
    );
    const effects = getRowText(stdout, 'effects').split(', ');
    expect(effects).toHaveLength(everyFault.split(',').length);
    for (const effect of effects) expect(effect).toMatch(/^[1-9]\d* (message|node)s? [a-z]/);
    expect(stdout).toMatch(/ report --open opens the full report/);
    expect(stdout.trimEnd().split('\n').at(-1)).toMatch(/looks good!|Analysis invalid!/);
    expect(status).toBe(stdout.startsWith('VALID') ? 0 : 1);
  });

  it('saves the options, the verdict, and the repeat command in run.json', () => {
    expect(JSON.parse(readLatest('run.json'))).toMatchObject({
      end: 'completed',
      isSimulated: true,
      node: { bin: broadcastBin, args: [] },
      command: getRowText(first.stdout, 'repeat'),
      options: { workload: 'broadcast', seed: 42, timeLimit: 8, nemesis: everyFault.split(',') },
      verdict: { 'valid?': JSON.parse(readLatest('results.json'))['valid?'] },
    });
  });

  it('reproduces a run byte for byte with the printed command, rerun, or the saved schedule', async () => {
    const schedule = join(folder, 'schedule.json');
    writeFileSync(schedule, readLatest('schedule.json'));
    for (const args of [
      getCommandArgs(getRowText(first.stdout, 'repeat')),
      'rerun',
      `${simulation} --seed 42 --schedule ${schedule}`,
    ]) {
      const before = realpathSync(getLatestPath('.'));
      expect((await run(args)).status).toBe(first.status);
      expect(realpathSync(getLatestPath('.'))).not.toBe(before);
      expect(readTrace()).toEqual(firstTrace);
    }
    await run('rerun --seed 43');
    expect(readTrace()).not.toEqual(firstTrace);
  });

  it('reports UNKNOWN when a fault had no effect, except with --maelstrom-rules', async () => {
    const rareLossCommand = `${simulation} --nemesis loss --loss 0.000001 --seed 1`;
    const { status, stdout } = await run(rareLossCommand);
    expect(stdout).toMatch(
      /^UNKNOWN .*\nSome faults had no effect, [^]*untested {2}.*: fault loss\n/m,
    );
    const readResult = (name: string) => readFileSync(join(folder, 'store/latest', name), 'utf8');
    expect(readResult('results.edn')).toMatch(/:valid\? :unknown}\n$/);
    expect(JSON.parse(readResult('results.json'))).toMatchObject({
      'valid?': 'unknown',
      'maelstrom-valid?': true,
    });
    expect([status, (await run(`${rareLossCommand} --maelstrom-rules`)).status]).toEqual([2, 0]);
  });

  it('mentions immediate disk syncs when play cannot reproduce a failure in a run with disks', async () => {
    await run(`${simulation} --time-limit 1 --disk keep --seed 1`);
    const { status, stderr } = await run('play store/latest');
    expect(stderr).toMatch(
      /could not be reproduced step by step, where disk writes sync immediately/,
    );
    expect(status).toBe(254);
  });

  it('runs --test-count tests with consecutive seeds, and stops at the first that is not valid', async () => {
    const multiTestCommand = `${simulation} --time-limit 2 --seed 9 --test-count 3`;
    const { stdout } = await run(multiTestCommand);
    expect(stdout.match(/^ *repeat .*/gm)?.map((line) => /--seed (\d+)/.exec(line)?.[1])).toEqual([
      '9',
      '10',
      '11',
    ]);
    const limited = await run(`${multiTestCommand} --max-messages 9`);
    expect(limited.stdout).toMatch(
      /Test 1 of 3[^]*\nstopped: Message limit exceeded: more than 9 messages were sent in/,
    );
    expect(limited.stdout).not.toMatch(/Test 2/);
    expect(limited.status).toBe(2);
  });

  it('rejects an executable that is not a maelstate node, and suggests alternatives', async () => {
    const { status, stderr } = await run(`test --simulate -w broadcast --bin ${faultyBin}`);
    expect(stderr).toMatch(
      /faulty is not a maelstate node\. This command requires a module[^]*as real processes/,
    );
    expect(status).toBe(254);
  });
});

describe('saved runs', () => {
  it('are listed by store, and store --keep 1 deletes all but the newest', async () => {
    const { stdout } = await run('store');
    expect(stdout).toMatch(/^ +\d+\.\d MB {2}\w+ +store\/broadcast\/\S+ {2}\S+ {2}\S+/);
    const { stdout: pruned } = await run('store --keep 1');
    expect(pruned).toMatch(/Deleted \d+ runs and freed [\d.]+ MB\n.*\n1 run in store, /);
  });

  it('produce an identical report when it is rebuilt', async () => {
    await run(`${simulation} --seed 1`);
    const originalReport = readLatest('report.html');
    expect(originalReport).toMatch(/^<!doctype html>/);
    rmSync(getLatestPath('report.html'));
    expect(await run('report')).toMatchObject({ status: 0, stdout: 'store/latest/report.html\n' });
    expect(readLatest('report.html')).toBe(originalReport);
  });

  it.each([
    ['messages.ndjson', '{"type":"post"}\n', /messages\.ndjson, line 1: invalid message record/],
    ['run.json', '{}', /store\/latest\/run\.json is not in the format that this version expects: /],
  ])('cause a usage error in report when %s is invalid', async (file, text, problem) => {
    writeFileSync(getLatestPath(file), text);
    expect(await run('report')).toMatchObject({
      status: 254,
      stderr: expect.stringMatching(problem),
    });
  });
});

describe('maelstate challenge', () => {
  it('lists the challenges with their options and targets', async () => {
    const { status, stdout } = await run('challenge');
    expect(stdout).toContain(
      '3d  Efficient broadcast, part I: meet targets for message count and latency\n' +
        '      test -w broadcast --node-count 25 --time-limit 20 --rate 100 --latency 100\n',
    );
    expect(stdout).toContain('messages per operation < 30, median latency < 400 ms');
    expect(stdout).toMatch(/6b {2}.*\n.*read-uncommitted\n.*--availability total --nemesis/);
    expect(status).toBe(0);
  });

  it('runs one challenge, records the result, and prints any overridden options', async () => {
    const echo = `challenge 1 --bin ${echoBin} --simulate --seed 1`;
    const { status, stdout } = await run(echo);
    expect(stdout).toMatch(/repeat .* challenge 1 --bin \S+ --simulate --seed 1\n/);
    expect(stdout).toMatch(/\nNext challenge: 2, Unique IDs: .*\nChallenge 1, Echo: passed\n$/);
    expect(status).toBe(0);
    expect((await run('challenge')).stdout).toMatch(
      /^1 {3}\[passed\] Echo:.*\n.*\n2 {3}Unique IDs:/,
    );
    expect((await run(`${echo} --time-limit 2`)).stdout).toMatch(
      /passed, with .*--time-limit 2\n$/,
    );
    const rerun = await run('rerun --rate 10');
    expect(rerun.stdout).toMatch(/Challenge 1, Echo: passed, with .*--time-limit 2 .*--rate 10\n$/);
  });

  it('gives a run that misses a target one verdict everywhere', async () => {
    const first = await run(
      `challenge 3d --bin ${broadcastBin} --simulate --seed 1 --time-limit 1 --node-count 3 --latency 900`,
    );
    const reason = /Challenge 3d failed: \w+ latency: \d+ ms, which is \w+ the limit/;
    expect(first.stdout).toMatch(new RegExp(`^INVALID .*\n${reason.source}`, 'm'));
    expect((await run('store')).stdout).toMatch(
      new RegExp(`invalid.*${reason.source.slice(0, 19)}`),
    );
    const page = readFileSync(join(folder, 'store/latest/report.html'), 'utf8');
    const [, packed] = /id="report-data">([^<]*)/.exec(page)!;
    const report = JSON.parse(String(gunzipSync(Buffer.from(packed!, 'base64'))));
    expect(report.run.verdict).toEqual({ 'valid?': false, reason: expect.stringMatching(reason) });
    const [, command] = /repeat .*? (challenge .*)/.exec(first.stdout)!;
    const repeats = [await run(command!), await run('rerun'), await run('rerun --test-count 1')];
    expect([first, ...repeats].map(({ status }) => status)).toEqual([1, 1, 1, 1]);
  });

  it('runs every challenge that has a node with --all, and reports challenges that cannot run', async () => {
    mkdirSync(join(folder, 'nodes'));
    symlinkSync(echoBin, join(folder, 'nodes/echo'));
    symlinkSync(broadcastBin, join(folder, 'nodes/3a'));
    // Not a maelstate node, so it cannot be simulated.
    symlinkSync(faultyBin, join(folder, 'nodes/4'));
    const { status, stdout } = await run(
      'challenge --all --bin-dir nodes --simulate --time-limit 2',
    );
    expect(stdout).toMatch(/^1 {3}Echo {28}passed$/m);
    expect(stdout).toMatch(/^3d {2}Efficient broadcast, part I {5}no node {7}.* has no 3d or/m);
    expect(stdout).toMatch(/^4 {3}Grow-only counter {15}cannot run .* is not a maelstate node/m);
    expect(stdout.trimEnd().split('\n').at(-1)).toBe('2 passed, 1 cannot run, 11 no node');
    expect(status).toBe(2);
  });

  it.each([
    ['challenge 7', /Unknown challenge "7"\. Valid challenges: 1, 2, 3a/],
    ['challenge 3a', /Challenge 3a requires --bin/],
    ['challenge --all', /--all requires --bin-dir/],
    ['challenge --all --bin-dir gone', /gone does not exist/],
  ])('rejects %s', async (args, text) => {
    expect(await run(args)).toMatchObject({ status: 254, stderr: expect.stringMatching(text) });
  });
});
