import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { checkHistory } from '../../../src/harness/results/check-history.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';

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
