import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { checkHistory } from '../../../src/harness/results/check-history.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { resolveWorkloadSettings } from '../../../src/harness/workloads/generators/settings.ts';
import { readRecorded, recordedTests } from '../../support/histories/recorded.ts';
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
  ['history.edn', 'a run whose node crashed', false, { ...run, end: 'failed' }],
  ['history.edn', 'another tool', false, { end: 'interrupted' }],
  ['other.edn', 'an interrupted run', false, { ...run, end: 'interrupted' }],
])('%s without final reads in the directory of %s has the verdict %s', (name, _, valid, saved) => {
  writeFileSync(join(folder, 'run.json'), JSON.stringify(saved));
  writeFileSync(join(folder, name), history);
  expect(checkHistory(join(folder, name), findWorkload('g-set'), {})['valid?']).toBe(valid);
});

function checkInterrupted(name: string, events: object[]) {
  const [file, workload] = [join(folder, 'history.edn'), findWorkload(name)];
  writeFileSync(join(folder, 'run.json'), JSON.stringify({ ...run, end: 'interrupted' }));
  writeFileSync(file, events.map(eventToEdn).join('\n'));
  return checkHistory(file, workload, resolveWorkloadSettings(workload, {}));
}

it.each([
  [[7, 7], false],
  [[7, 8], 'unknown'],
])('an interrupted history.edn with the IDs %j has the verdict %s', (ids, valid) => {
  const request = { type: 'invoke', process: 0, f: 'generate', value: null };
  const events = [...ids.flatMap((value) => [request, { ...request, type: 'ok', value }]), request];
  const timed = events.map((event, index) => Object.assign({ index, time: index }, event));
  expect(checkInterrupted('unique-ids', timed)['valid?']).toBe(valid);
});

it.each(['echo', 'unique-ids', 'lin-kv', 'txn-list-append', 'txn-rw-register'])(
  'a %s test that Maelstrom accepted is unknown if it is interrupted during a request',
  (workload) => {
    const { name } = recordedTests.find(
      (test) => test.workload === workload && test.recorded['valid?'] === true,
    )!;
    const events = readRecorded(workload, name);
    fc.assert(
      fc.property(fc.integer({ min: 1, max: events.length }), (length) => {
        const prefix = events.slice(0, length);
        const lastRequest = prefix.findLastIndex(({ type }) => type === 'invoke');
        expect(checkInterrupted(workload, prefix.slice(0, lastRequest + 1))['valid?']).toBe(
          'unknown',
        );
      }),
      { numRuns: runs(10), examples: [[1], [2], [3], [4]] },
    );
  },
);
