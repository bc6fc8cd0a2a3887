import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { isThorough } from '../../support/runs.ts';

const { run } = createCliRunner();
const nodes = join(import.meta.dirname, '../nodes');

/** A workload, a node, the bug that the node simulates, and the expected exit code and output. */
type Case = [workload: string, node: string, fault: string, status: number, output: RegExp];

const cases: Case[] = [
  ['unique-ids', 'ids', 'none', 0, /ids {2}\d+ generated/],
  ['unique-ids', 'ids', 'oracle', 0, /ids {2}\d+ generated/],
  ['unique-ids', 'ids', 'wide', 1, /duplicated {2}.*: 90071992547409\d\d, 3 times/],
  ['unique-ids', 'ids', 'alike', 1, /duplicated {2}.*: 1, 3 times/],
  [
    'unique-ids',
    'ids',
    'no-id',
    1,
    /n\d replied to .*"generate".* must have required properties id/,
  ],
  ['g-set', 'grow-only-set', 'none', 0, /values {2}\d+ added: \d+ stable, 0 lost/],
  ['g-set', 'grow-only-set', 'forgets', 1, /lost {2}.*: 1, 4/],
  ['g-set', 'grow-only-set', 'invents', 1, /invented {2}at n0, n1, n2: -1\n/],
  ['g-set', 'grow-only-set', 'repeats', 1, /repeated {2}/],
  ['g-counter', 'counter', 'none', 0, /sum {2}(\d+) expected; final reads: \1, \1/],
  ['g-counter', 'counter', 'forgets', 1, /returned a final value of \d+, but the expected sum is/],
  ['pn-counter', 'counter', 'none', 0, /sum {2}(-?\d+) expected; final reads: \1, \1/],
  ['pn-counter', 'counter', 'wild', 0, /sum {2}(-?\d+) expected; final reads: \1, \1/],
  ['kafka', 'log', 'none', 0, /logs {2}\d+ messages sent, \d+ polls/],
  ['kafka', 'log', 'loses', 1, /\blost-write\b/],
  ['kafka', 'log', 'skips', 1, /int-poll-skip {2}/],
  ['kafka', 'log', 'invents', 1, /Message 99999 /],
  ['kafka', 'log', 'races', 1, /inconsistent-offsets|lost-write|unseen/],
  ['lin-kv', 'registers', 'none', 0, /objects {2}\d+ checked\n/],
  ['lin-kv', 'registers', 'lww', 1, /not linearizable {2}.*: key \d[^]* cannot be linearized/],
  ['lin-kv', 'registers', 'stale', 1, /not linearizable {2}.*: key \d[^]* cannot be linearized/],
  ['lin-kv', 'registers', 'null-reads', 1, /not linearizable {2}.*: key 0/],
  ['lin-kv', 'registers', 'refuses', 1, /not linearizable {2}.*: key 0/],
  ['txn-list-append', 'transactions', 'none', 0, /^VALID/],
  ['txn-list-append', 'transactions', 'blind', 1, /incompatible-order|lost-update/],
  ['txn-list-append', 'transactions', 'keeps-aborted', 1, /\bG1a\b/],
  ['txn-rw-register', 'transactions', 'none', 0, /^VALID/],
  ['txn-rw-register', 'transactions', 'no-isolation', 1, /(G\S+|internal|lost-update) {2}/],
  ['txn-rw-register', 'transactions', 'invents', 1, /\b999\b/],
];

/** The smallest size runs the first passing and the first failing case of each workload. */
const selectedCases = cases.filter(
  (row) => isThorough || row === cases.find((other) => other[0] === row[0] && other[3] === row[3]),
);

describe('plain node processes that use the Maelstrom services', () => {
  it.concurrent.each(selectedCases)(
    '%s with the %s node and bug %s exits with code %d',
    async (workload, node, fault, status, expectedOutput) => {
      const args = ['test', '--strict', '-w', workload, '--bin', join(nodes, node)];
      const load = [
        '--node-count',
        '3',
        '--concurrency',
        '6',
        '--time-limit',
        '3',
        '--rate',
        '100',
        '--seed',
        '1',
      ];
      const quiet = findWorkload(workload).hasFinalOperations ? ['--quiet-time', '2'] : [];
      const folder = `${workload}-${node}-${fault}`;
      const {
        status: exitCode,
        stdout,
        stderr,
      } = await run([...args, ...load, ...quiet, '--', fault], folder);
      expect(`${stdout}${stderr}`).toMatch(expectedOutput);
      expect(exitCode).toBe(status);
    },
  );

  it('a correct counter is valid under the service-pause and service-slow faults', async () => {
    const args = ['test', '-w', 'g-counter', '--bin', join(nodes, 'counter'), '--node-count', '3'];
    const load = ['--time-limit', '5', '--rate', '40', '--seed', '1', '--quiet-time', '2'];
    const faults = ['--nemesis', 'service-pause,service-slow', '--nemesis-interval', '0.5'];
    const { status, stdout, stderr } = await run([...args, ...load, ...faults], 'services');
    expect(`${stdout}${stderr}`).toMatch(
      /\d+ messages? delayed by paused services, \d+ messages? delayed by slow services/,
    );
    expect(stdout).toMatch(/sum {2}(\d+) expected; final reads: \1, \1, \1\n/);
    expect(status).toBe(0);
  });
});
