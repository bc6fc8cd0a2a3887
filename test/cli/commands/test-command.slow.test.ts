import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { eventually } from '../../support/wait-until.ts';
import { createCliRunner, faultyBin, cliBin } from '../../support/processes/cli-runner.ts';
import { broadcastBin } from '../../support/processes/node-process.ts';
import { some } from '../../support/runs.ts';

const cli = createCliRunner();

const createTestArgs = (bin: string, extraArgs: string) =>
  `test -w broadcast --node-count 3 --rate 20 --bin ${bin} ${extraArgs}`.split(' ');
const simulation = createTestArgs(broadcastBin, '--simulate --time-limit 2');
const longRun = createTestArgs(broadcastBin, '--time-limit 60');

/** Reads a file from the latest run in the working directory `name`. */
const readRunFile = (name: string, file: string) =>
  readFileSync(join(cli.folder, name, 'store/latest', file), 'utf8');

it.concurrent('maelstate test reports VALID and saves the run when the nodes are correct', async () => {
  const { status, stdout, stderr } = await cli.run(
    createTestArgs(broadcastBin, '--time-limit 3'),
    'sound',
  );
  expect(stdout).toMatch(/values {2}\d+ added: \d+ stable, 0 lost, 0 never read/);
  expect(stdout.trimEnd().split('\n').at(-1)).toBe('Everything looks good! ヽ(‘ー`)ノ');
  expect(status).toBe(0);
  // Without a terminal, progress is printed as plain lines.
  expect(stderr).toMatch(/^ +\d+ of 3 s .*\d+ operations, \d+ per second, \d+ messages between/m);
  const latest = realpathSync(join(cli.folder, 'sound/store/latest'));
  expect(latest).toMatch(/store\/broadcast\/\d{8}T\d{6}/);
  const results = JSON.parse(readRunFile('sound', 'results.json'));
  expect(results).toMatchObject({ 'valid?': true, stats: { 'valid?': true } });
  const lines = readRunFile('sound', 'history.ndjson').trimEnd().split('\n');
  expect(lines).toHaveLength(2 * results.stats.count);
  // As in Maelstrom, the first client gets two turns in a row.
  const invocations = lines.map((line) => JSON.parse(line)).filter(({ type }) => type === 'invoke');
  expect(invocations.map(({ process }) => process).join('')).toContain('001');
  expect(readdirSync(join(latest, 'node-logs')).toSorted()).toEqual(['n0.log', 'n1.log', 'n2.log']);
});

describe('maelstate test on faulty nodes', () => {
  const faults: [fault: string, says: RegExp][] = [
    ['drops-gossip', /[1-9]\d* values were missing on some nodes/],
    ['exits', /Node n\d exited unexpectedly with code 0[^]*nothing to stderr/],
    ['crashes', /Node n\d exited unexpectedly with code 1[^]*out of cheese/],
    [
      'wrong-body',
      /replied to .*"broadcast".* with an invalid body: .*\/message is not allowed[^]*thanks/,
    ],
    ['wrong-list', /replied to .*"read".* with an invalid body: \/messages must be array/],
    ['talks-to-strangers', /sent a message to unknown dest "n99"/],
    ['refuses-init', /replied to init with an error: .*not today/],
    ['silent', /did not reply to init within 10 s[^]*init_ok/],
    ['forgets', /[1-9]\d* lost/],
    ['never-answers', /[1-9]\d* indeterminate/],
  ];

  it.concurrent.each(some(faults, 2))(
    'reports INVALID with the cause: %s',
    async (fault, expectedOutput) => {
      const { status, stdout } = await cli.run(
        createTestArgs(faultyBin, `--time-limit 3 -- ${fault}`),
        fault,
      );
      expect(stdout).toMatch(expectedOutput);
      expect(stdout).toMatch(/Analysis invalid! .*\n$/);
      expect(status).toBe(1);
    },
  );
});

/**
 * Returns a node argument that distinguishes a test's nodes from all other processes on the host.
 */
const createMarker = (number: number) => `--staleness=${process.pid}.${number}`;

/** Waits for exactly `count` nodes with the marker to be running. */
async function waitForMarkedNodes(marker: string, count: number): Promise<void> {
  const countMarked = () =>
    execFileSync('ps', ['-A', '-o', 'args'], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`bin/broadcast ${marker}`)).length;
  await eventually(async () => expect(countMarked()).toBe(count));
}

describe('maelstate test when interrupted', () => {
  const signals = [
    ['SIGTERM', 2, null, 1],
    ['SIGKILL', null, 'SIGKILL', 2],
    ['SIGINT', 2, null, 3],
    ['SIGHUP', 2, null, 4],
  ] as const;

  it.concurrent.each(some(signals, 2))(
    'stops all nodes on %s',
    async (name, status, signal, number) => {
      const marker = createMarker(number);
      const { child, end } = cli.start([...longRun, '--', marker], name);
      await waitForMarkedNodes(marker, 3);
      await cli.untilUnderWay(name);
      child.kill(name);
      const run = await end;
      expect([run.status, run.signal]).toEqual([status, signal]);
      await waitForMarkedNodes(marker, 0);
      if (signal) return;
      expect(run.stdout).toMatch(
        /^UNKNOWN .*\nstopped: The test was interrupted[^]*\nNo verdict: The test was interrupted/,
      );
      expect(JSON.parse(readRunFile(name, 'results.json'))).toMatchObject({ 'valid?': 'unknown' });
      for (const line of readRunFile(name, 'history.ndjson').trimEnd().split('\n'))
        JSON.parse(line);
    },
  );

  it.concurrent('stops a simulation on SIGINT', async () => {
    const { child, end } = cli.start([...simulation, '--time-limit', '100000'], 'simulation');
    await cli.untilUnderWay('simulation');
    child.kill('SIGINT');
    const { status, stdout } = await end;
    expect(stdout).toMatch(
      /\nstopped: The test was interrupted before it finished[^]*simulated {2}[\d.]+ s/,
    );
    expect(status).toBe(2);
  });
});

describe('maelstate test --simulate on a node in an infinite loop', () => {
  const node = join(import.meta.dirname, '../../harness/nodes/stuck.ts');

  it.concurrent.each(some(['SIGINT', 'SIGTERM'], 1))('exits on %s', async (signal) => {
    const { child, end } = cli.start(['test', '--simulate', '-w', 'echo', '--bin', node], signal);
    const isStuck = new Promise<void>((resolve) => {
      child.stderr?.on('data', (text) => String(text).includes('stuck') && resolve());
    });
    await isStuck;
    child.kill(signal as NodeJS.Signals);
    expect(await end).toMatchObject({ status: null, signal });
  });
});

const fullDiskCases: [string, string[]][] = [
  ['on real processes', [...longRun, '--rate', '500', '--', createMarker(5)]],
  ['in simulated time', [...simulation, '--time-limit', '20']],
];
it.concurrent.each(some(fullDiskCases, 1))(
  'maelstate test %s exits and names the file that it cannot write when the disk is full',
  async (name, args) => {
    const command = `ulimit -f 32; exec '${cliBin}' ${args.join(' ')}`;
    const { status, stderr } = await cli.runShell(command, name.replaceAll(' ', '-'));
    expect(stderr).toMatch(/Cannot write .*\.ndjson: EFBIG[^]*the disk has free space/);
    expect(status).toBe(255);
    await waitForMarkedNodes(createMarker(5), 0);
  },
);

it.concurrent('two concurrent lab test runs share a store and finish when stdout is closed', async () => {
  const runs = [1, 2].map((seed) => cli.start([...simulation, '--seed', String(seed)], 'shared'));
  for (const { child } of runs) child.stdout?.destroy();
  expect((await Promise.all(runs.map(({ end }) => end))).map((run) => run.status)).toEqual([0, 0]);
  const store = join(cli.folder, 'shared/store');
  expect(readdirSync(join(store, 'broadcast'))).toHaveLength(3); // Two runs and `latest`.
  expect(readdirSync(store).toSorted()).toEqual(['broadcast', 'current', 'latest']);
});
