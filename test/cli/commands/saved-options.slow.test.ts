import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from '@jest/globals';
import { splitWords } from '../../../src/bundler/launch/shell-words.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';

const cli = createCliRunner();
const { folder } = cli;
const run = (args: string | string[]) =>
  cli.run(typeof args === 'string' ? splitWords(args) : args);

const root = join(import.meta.dirname, '../../..');
const readLatest = (name: string) => readFileSync(join(folder, 'store/latest', name), 'utf8');

const schedule = [{ kind: 'pause', from: 0.2, to: 0.3, nodes: ['n0'] }];
const operations = [{ time: 0, worker: 0, f: 'add', value: 1 }];
writeFileSync(join(folder, 'faults.json'), JSON.stringify(schedule));
writeFileSync(join(folder, 'adds.json'), JSON.stringify(operations));

/** A flag, its path in `run.json`, a value other than its default, and its arguments if they differ. */
type Row = [flag: string, path: string, value: unknown, args?: string[]];

const node = (workload: string, file: string): Row[] => [
  ['--workload', 'options.workload', workload],
  ['--bin', 'node.bin', join(root, file)],
  ['--time-limit', 'options.timeLimit', 0.5],
  ['--seed', 'options.seed', 7],
];
const simulate: Row = ['--simulate', 'isSimulated', true, []];
const oneNode: Row = ['--node-count', 'options.nodeCount', 1];
const faults = 'loss,duplicate,reorder,slow,pause,kill,service-slow,slow-disk,full-disk,clock';

/** Each test combines options that take effect together. */
const tests = {
  load: [
    ...node('broadcast', 'bin/broadcast'),
    simulate,
    ['--strict', 'isStrict', true, []],
    ['--nodes', 'options.nodes', ['a', 'b']],
    ['--concurrency', 'options.concurrency', '2n'],
    ['--quiet-time', 'options.quietTime', 2],
    ['--rate', 'options.rate', 20],
    ['--latency', 'options.latency', 1.5],
    ['--latency-dist', 'options.latencyDist', 'uniform'],
    ['--topology', 'options.topology', 'line'],
    ['--availability', 'options.availability', 'total'],
    ['--max-messages', 'options.maxMessages', 5000],
    ['--max-staleness', 'options.settings.maxStaleness', 9000],
  ],
  fault: [
    ...node('g-set', 'test/support/disk/durable-set.ts'),
    simulate,
    ['--rate', 'options.rate', 0],
    ['--nemesis', 'options.nemesis', faults.split(',')],
    ['--nemesis-interval', 'options.nemesisInterval', 0.1],
    ['--loss', 'options.loss', 0.1],
    ['--duplicate', 'options.duplicate', 0.3],
    ['--duplicate-delay', 'options.duplicateDelay', 11],
    ['--reorder', 'options.reorder', 0.4],
    ['--reorder-delay', 'options.reorderDelay', 12],
    ['--slow-nodes', 'options.slowNodes', 2],
    ['--slow-delay', 'options.slowDelay', 13],
    ['--pause-nodes', 'options.pauseNodes', 2],
    ['--kill-nodes', 'options.killNodes', 2],
    ['--kill-when', 'options.killWhen', 'replicated'],
    ['--service-delay', 'options.serviceDelay', 14],
    ['--slow-disk-nodes', 'options.slowDiskNodes', 2],
    ['--slow-disk-delay', 'options.slowDiskDelay', 15],
    ['--full-disk-nodes', 'options.fullDiskNodes', 2],
    ['--clock-skew', 'options.clockSkew', 16],
    ['--disk', 'options.disk', 'torn'],
  ],
  lasting: [
    ...node('g-set', 'bin/g-set'),
    simulate,
    ['--no-heal', 'options.noHeal', true, []],
    ['--nemesis', 'options.nemesis', ['kill']],
  ],
  file: [
    ...node('g-set', 'test/harness/nodes/grow-only-set'),
    oneNode,
    ['--quiet-time', 'options.quietTime', 0],
    ['--schedule', 'options.schedule', schedule, ['faults.json']],
    ['--operations', 'options.operations', operations, ['adds.json']],
    ['--', 'node.args', ["it's", '--seed'], ["it's", '--seed']],
  ],
  transaction: [
    ...node('txn-list-append', 'test/harness/nodes/transactions'),
    oneNode,
    ['--key-count', 'options.settings.keyCount', 2],
    ['--max-writes-per-key', 'options.settings.maxWritesPerKey', 3],
    ['--max-txn-length', 'options.settings.maxTxnLength', 5],
    ['--consistency-models', 'options.settings.consistencyModels', ['serializable', 'read-atomic']],
  ],
  checker: [
    ...node('lin-kv', 'test/harness/nodes/registers'),
    oneNode,
    ['--checker-time-limit', 'options.settings.checkerTimeLimit', 30],
    ['--maelstrom-rules', 'options.maelstromRules', true, []],
  ],
} satisfies Record<string, Row[]>;

const onNats = (url: string): Row[] => [
  ...node('echo', 'bin/echo'),
  oneNode,
  ['--nats', 'node.onNats.nats', url],
  ['--cluster', 'node.onNats.cluster', 'saved'],
];

/** These flags choose how often a test runs and how it is shown, so a run doesn't save them. */
const unsavedFlags = [
  '--coverage',
  '--watch',
  '--test-count',
  '--open',
  '--inspect',
  '--speed',
  '--log-stderr',
  '--log-net-send',
  '--log-net-recv',
  '--no-color',
  '--help',
];

/** Returns the arguments of the first `test` command in some output. */
const findTestCommand = (text: string) => splitWords(/ (test -w .*)/.exec(text)?.[1] ?? text);

/** Runs a test, its `repeat` command, and `rerun`. Returns the `run.json` of each. */
async function runThreeWays(rows: Row[]): Promise<unknown[]> {
  const saved: unknown[] = [];
  const runAndRead = async (words: string[]) => {
    const { stdout, stderr } = await run(words);
    expect(stdout + stderr).toContain(' repeat ');
    saved.push(JSON.parse(readLatest('run.json')));
    return stdout;
  };
  const flags = rows.flatMap(([flag, , value, args = [String(value)]]) => [flag, ...args]);
  const output = await runAndRead(['test', ...flags]);
  await runAndRead(findTestCommand(output));
  await runAndRead(['rerun']);
  return saved;
}

it('every option of the test command has a row', async () => {
  const { stdout } = await run('test --help');
  const flags = stdout.match(/(?<=^ {2}(-\w, )?)--[\w-]+/gm) ?? [];
  const rows = [...Object.values(tests).flat(), ...onNats('')];
  expect(new Set(['--', ...flags])).toEqual(
    new Set([...rows.map(([flag]) => flag), ...unsavedFlags]),
  );
});

it.each(Object.entries(tests))(
  'the %s options survive the saved run, the repeat command, and rerun',
  async (_, rows) => {
    for (const saved of await runThreeWays(rows))
      for (const [, path, value] of rows) expect(saved).toHaveProperty(path, value);
  },
);

describeOnNats('the NATS options', () => {
  it('survive the saved run, the repeat command, and rerun', async () => {
    const server = await NatsServer.start();
    const rows = onNats(server.url);
    for (const saved of await runThreeWays(rows).finally(() => server.stop()))
      for (const [, path, value] of rows) expect(saved).toHaveProperty(path, value);
  });
});

it('the report and rerun keep a strict failure, even if an earlier version saved it', async () => {
  const adds = [1, 2, 3, 4].map((value) => ({ ...operations[0], value }));
  writeFileSync(join(folder, 'four.json'), JSON.stringify(adds));
  const bin = join(root, 'test/harness/nodes/grow-only-set');
  await run(
    `test -w g-set --bin ${bin} --strict --node-count 1 --time-limit 1 --quiet-time 0 --operations four.json -- repeats`,
  );
  const saved = { ...JSON.parse(readLatest('run.json')), isStrict: undefined };
  writeFileSync(join(folder, 'store/latest/run.json'), JSON.stringify(saved));
  const original = readLatest('report.html');
  await run('report store/latest');
  for (const page of [original, readLatest('report.html')]) {
    const [, packed = ''] = /id="report-data">([^<]+)/.exec(page) ?? [];
    const data = gunzipSync(Buffer.from(packed, 'base64')).toString();
    expect(JSON.parse(data).headline.finding).toBe('repeated');
    expect(data).not.toContain('does not fail the test');
  }
  expect((await run('rerun')).status).toBe(1);
});

it('a report in an older format keeps the result of the control run when it is rebuilt', async () => {
  writeFileSync(join(folder, 'kill.json'), '[{"kind":"kill","from":1,"to":1.5,"nodes":["n0"]}]');
  const bin = join(root, 'bin/broadcast');
  const { stdout } = await run(
    `test -w broadcast --bin ${bin} --simulate --seed 1 --node-count 1 --time-limit 2 --rate 20 --schedule kill.json`,
  );
  expect(stdout).toContain('Without the kill of n0');
  writeFileSync(join(folder, 'store/latest/report.html'), '<html data-edition="1">');
  await run('report store/latest');
  const [, packed = ''] = /id="report-data">([^<]+)/.exec(readLatest('report.html')) ?? [];
  expect(String(gunzipSync(Buffer.from(packed, 'base64')))).toContain('Without the kill of n0');
});
