import { execFileSync } from 'node:child_process';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import actorStore from '../../../src/actors/store/actors.ts';
import { actorsNode } from '../../../src/actors/actors-node.ts';
import { simulate } from '../../../src/testing.ts';
import { stringifyExact } from '../../../src/node/wire/json/exact-json.ts';
import { builtInWorkloads } from '../../../src/harness/workloads/built-in.ts';
import { checkHistory } from '../../../src/harness/results/check-history.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { resolveWorkloadSettings } from '../../../src/harness/workloads/generators/settings.ts';
import order from '../../support/actors/order.ts';
import fc from '../../support/fast-check.ts';
import { readRecorded } from '../../support/histories/recorded.ts';
import { buildSequentialHistory, type Step } from '../../support/histories/sequential-history.ts';
import { eventToEdn } from '../../support/histories/to-edn.ts';
import { runs } from '../../support/runs.ts';

const folder = mkdtempSync(join(tmpdir(), 'history-'));
afterAll(() => rmSync(folder, { recursive: true }));

const runFile = join(import.meta.dirname, '../../compatibility/runs/9725683/run.json');
const run = JSON.parse(readFileSync(runFile, 'utf8'));

const history = `{:index 0, :time 0, :type :invoke, :process 0, :f :add, :value 1}
{:index 1, :time 1, :type :ok, :process 0, :f :add, :value 1}
{:index 2, :time 2, :type :invoke, :process 1, :f :read, :value nil}
{:index 3, :time 3, :type :ok, :process 1, :f :read, :value []}`;

it.each<[string, string, boolean | string, object]>([
  ['history.edn', 'an interrupted run', 'unknown', { ...run, end: 'interrupted' }],
  ['history.edn', 'a killed run', 'unknown', { ...run, end: undefined }],
  ['history.edn', 'a completed run', false, { ...run, end: 'completed' }],
  ['history.edn', 'a run whose node crashed', 'unknown', { ...run, end: 'failed' }],
  ['history.edn', 'another tool', false, { end: 'interrupted' }],
  ['other.edn', 'an interrupted run', false, { ...run, end: 'interrupted' }],
])('%s without final reads in the directory of %s has the verdict %s', (name, _, valid, saved) => {
  writeFileSync(join(folder, 'run.json'), JSON.stringify(saved));
  writeFileSync(join(folder, name), history);
  expect(checkHistory(join(folder, name), findWorkload('g-set'), {})['valid?']).toBe(valid);
});

function checkText(name: string, contents: string | Buffer) {
  const file = join(folder, 'exported.edn');
  writeFileSync(file, contents);
  const workload = findWorkload(name);
  return checkHistory(file, workload, resolveWorkloadSettings(workload, {}))['valid?'];
}

it.each([
  ['broadcast', 'broadcast'],
  ['g-set', 'add'],
])('a %s read of null is an empty read', (name, f) => {
  const add: Step = [f, 0, 'ok'];
  const empty: Step = ['read', null, 'ok', null];
  const full: Step = ['read', null, 'ok', [0]];
  const check = (...steps: Step[]) =>
    checkText(
      name,
      buildSequentialHistory(steps)
        .map((event) => eventToEdn(event))
        .join('\n'),
    );
  expect([check(empty, add, full), check(add, full, empty)]).toEqual([true, false]);
});

it.each([
  ['a line break', '\n'],
  ['an empty list', '[]'],
])('%s is an unknown history', (_, contents) => {
  expect(checkText('lin-kv', contents)).toBe('unknown');
});

it.each([
  ['time', /:time \d+, /g, ':time -1, '],
  ['index and time', /:index \d+, :time \d+, /g, ':index -1, :time -1, '],
])("Jepsen's -1 means that an event has no %s", (_, fields, missing) => {
  const file = join(folder, 'exported.edn');
  const check = (replacement: string) => {
    writeFileSync(file, history.replace('[]', '[1]').replaceAll(fields, replacement));
    return checkHistory(file, findWorkload('g-set'), {});
  };
  const results = check(missing);
  expect(results).toEqual(check(''));
  expect(results['valid?']).toBe(true);
  expect(results.summary?.join()).not.toContain(' ms');
});

const jsonLines = buildSequentialHistory([
  ['write', [0, 1], 'ok'],
  ['read', [0, null], 'ok', [0, 2]],
]).map((event) => JSON.stringify(event));

it.each(['\r\n', '\r\r\n'])('the lines of a history can end with %j', (end) => {
  expect(checkText('lin-kv', jsonLines.join(end) + end)).toBe(false);
});

it('an error names the line in a file with CRLF line ends', () => {
  // The CRLF spans the first two chunks of the file.
  const start = jsonLines[0]!.padEnd(2 ** 16 - 1);
  expect(() => checkText('lin-kv', `${start}\r\n{}`)).toThrow('line 2:');
});

it('a CR is white space in a file with LF line ends', () => {
  const [first, ...rest] = jsonLines;
  expect(checkText('lin-kv', `${first}\n${rest.join('\n').replaceAll(',', ',\r')}`)).toBe(false);
});

it('a pipe is rejected as a history', () => {
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  // With invalid UTF-8 waiting, an attempt to read fails instead of blocking.
  const writer = openSync(pipe, 'r+');
  writeFileSync(writer, Buffer.alloc(8, 0x80));
  expect(() => checkHistory(pipe, findWorkload('echo'), {})).toThrow('is a pipe');
  closeSync(writer);
});

const names = builtInWorkloads.map(({ name }) => name);

const getSettings = (workload: string) =>
  workload === 'txn-rw-register' ? { consistencyModels: ['read-committed'] } : {};

/** Returns the verdict and the strict verdict of an interrupted run, which both formats must give. */
function checkInterrupted(name: string, events: object[], goal?: number | 'total') {
  const workload = findWorkload(name);
  writeFileSync(join(folder, 'run.json'), JSON.stringify({ ...run, end: 'interrupted' }));
  const formats = { edn: eventToEdn, ndjson: (event: object) => stringifyExact(event) };
  const [edn, json] = Object.entries(formats).map(([extension, format]) => {
    const file = join(folder, `history.${extension}`);
    writeFileSync(file, events.map(format).join('\n'));
    const results = checkHistory(
      file,
      workload,
      resolveWorkloadSettings(workload, getSettings(name)),
      goal,
    );
    return [results['valid?'], results['strictly-valid?']];
  });
  expect(edn).toEqual(json);
  return json;
}

const invalid = [false, false];
const unknown = ['unknown', 'unknown'];

it.each<[string, string, unknown[]]>([
  ['unique-ids', 'repeated-by-one-node', invalid],
  ['kafka', 'offset-given-twice', invalid],
  ['lin-kv', 'stale-reads', invalid],
  ['txn-list-append', 'appends-twice', invalid],
  ['txn-rw-register', 'aborted-but-kept', invalid],
  ['g-counter', 'loses-every-10th', invalid],
  ['g-set', 'never-added', ['unknown', false]],
  ['g-set', 'acknowledged-but-dropped', unknown],
  ['kafka', 'tail-never-shown', unknown],
  ['unique-ids', 'all-refused', unknown],
])('the %s test %s without its last event has the verdicts %j', (workload, name, verdicts) => {
  expect(checkInterrupted(workload, readRecorded(workload, name).slice(0, -1))).toEqual(verdicts);
});

it('a read that exceeded maxStaleness makes an unfinished test invalid', () => {
  const events = buildSequentialHistory([
    ['add', 1, 'ok'],
    ['read', null, 'ok', []],
    ['read', null, 'ok', [1]],
  ]);
  const file = join(folder, 'stale.ndjson');
  writeFileSync(file, events.map((event) => JSON.stringify(event)).join('\n'));
  const check = (maxStaleness: number) =>
    checkHistory(file, findWorkload('g-set'), { maxStaleness })['valid?'];
  expect([check(0), check(100)]).toEqual([false, 'unknown']);
});

it('only a failure under a goal of total availability makes an interrupted test invalid', () => {
  const events = buildSequentialHistory([
    ['generate', null, 'ok', 1],
    ['generate', null, 'fail'],
  ]);
  expect(checkInterrupted('unique-ids', events, 'total')).toEqual(invalid);
  expect(checkInterrupted('unique-ids', events, 0.9)).toEqual(unknown);
  expect(checkInterrupted('unique-ids', events.slice(0, -1), 'total')).toEqual(unknown);
});

it.each(names)('a correct %s test is unknown wherever it is interrupted', async (workload) => {
  const { history: events, valid } = await simulate({
    node:
      workload === 'actors'
        ? actorsNode(order, actorStore, 'order')
        : (await import(`../../../machines/${workload}/${workload}.ts`)).default,
    workload,
    settings: getSettings(workload),
    nodeCount: 3,
    concurrency: 6,
    timeLimit: 3,
    rate: 30,
    latency: 20,
  });
  expect(valid).toBe(true);
  const lengths = [1, 2, 3, events.length - 2, events.length - 1, events.length];
  fc.assert(
    fc.property(fc.integer({ min: 1, max: events.length }), (length) => {
      expect(checkInterrupted(workload, events.slice(0, length))).toEqual(unknown);
    }),
    { numRuns: runs(20), examples: lengths.map((length): [number] => [length]) },
  );
});

it.each(names)('an empty file is an unknown %s history', (name) => {
  const [file, workload] = [join(folder, 'export.edn'), findWorkload(name)];
  writeFileSync(file, '');
  const results = checkHistory(file, workload, resolveWorkloadSettings(workload, {}));
  expect([results['valid?'], results['strictly-valid?']]).toEqual(unknown);
});

it("a custom checker's finding is unknown while an operation is pending", () => {
  const custom = { ...findWorkload('unique-ids'), createSource: () => ({}) as never };
  const events = buildSequentialHistory([7, 7, 8].map((id) => ['generate', null, 'ok', id]));
  const file = join(folder, 'custom.ndjson');
  const verdicts = [events, events.slice(0, -1)].map((list) => {
    writeFileSync(file, list.map((event) => JSON.stringify(event)).join('\n'));
    return checkHistory(file, custom, {})['valid?'];
  });
  expect(verdicts).toEqual([false, 'unknown']);
});

it('checking a history closes its file, also after an error', () => {
  const file = join(folder, 'other.edn');
  const check = (text: string) => {
    writeFileSync(file, text);
    return checkHistory(file, findWorkload('g-set'), {});
  };
  const before = readdirSync('/dev/fd').length;
  check(history);
  expect(() => check('{"type":\n{}')).toThrow('line 1');
  expect(readdirSync('/dev/fd').length).toBeLessThanOrEqual(before);
});

it.each([
  ['completed', [7, 7], false],
  ['completed', [7, 8], true],
  ['interrupted', [7, 7], 'unknown'],
  ['failed', [7, 7], 'unknown'],
  ['failed', [7, 8], 'unknown'],
])('a custom checker gives a run that %s with the IDs %j the verdict %s', (end, ids, valid) => {
  const custom = { ...findWorkload('unique-ids'), createSource: () => ({}) as never };
  const events = buildSequentialHistory(ids.map((id) => ['generate', null, 'ok', id]));
  const runFolder = mkdtempSync(join(folder, 'run-'));
  const file = join(runFolder, 'history.ndjson');
  writeFileSync(file, events.map((event) => JSON.stringify(event)).join('\n'));
  writeFileSync(join(runFolder, 'run.json'), JSON.stringify({ ...run, end }));
  expect(checkHistory(file, custom, {})['valid?']).toBe(valid);
});

it.each(['\r', '\r\n'])('a history can end its lines with %j, which errors count', (end) => {
  const events = buildSequentialHistory([7, 7].map((id) => ['generate', null, 'ok', id]));
  const file = join(mkdtempSync(join(folder, 'ends-')), 'events.ndjson');
  const check = (...more: string[]) => {
    writeFileSync(file, [...events.map((event) => JSON.stringify(event)), ...more].join(end));
    return checkHistory(file, findWorkload('unique-ids'), {})['valid?'];
  };
  expect(check()).toBe(false);
  expect(() => check('{')).toThrow('line 5');
});
