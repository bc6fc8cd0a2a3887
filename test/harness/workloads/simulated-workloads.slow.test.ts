import { describe, expect, it } from '@jest/globals';
import type { Fault } from '../../../src/harness/faults/fault.ts';
import { createEventParser } from '../../../src/harness/history/event-parser.ts';
import type { HistoryEvent } from '../../../src/harness/history/history.ts';
import { TestChecker } from '../../../src/harness/checkers/test-checker.ts';
import { runSimulation } from '../../../src/harness/runner/simulate.ts';
import {
  completeOptions,
  type TestOptions,
  resolveTestWorkload,
} from '../../../src/harness/runner/test-options.ts';
import { builtInWorkloads } from '../../../src/harness/workloads/built-in.ts';
import {
  type Settings,
  resolveWorkloadSettings,
} from '../../../src/harness/workloads/generators/settings.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
import { stringifyExact } from '../../../src/node/wire/json/exact-json.ts';
import { createCorrectProgram } from '../../support/plain/correct-node.ts';
import { createFaultOfEachKind, faultFreeTestOptions } from '../../support/simulated-test.ts';

/** Returns the options for a 10-second test with two nodes. */
const createOptions = (workload: string, settings: Settings = {}): TestOptions => ({
  ...faultFreeTestOptions,
  ...completeOptions({ workload, settings, seed: 1 }),
  nodeCount: 2,
  concurrency: 5,
  timeLimit: 10,
  rate: 50,
});

async function run(options: TestOptions) {
  const history: HistoryEvent[] = [];
  const journals = [{ add: (event: HistoryEvent) => void history.push(event) }];
  const program = createCorrectProgram(resolveTestWorkload(options).name);
  const { results } = await runSimulation({ options, program, journals });
  return { results, history };
}

/** The workloads that generate enough operations in 10 seconds. */
const busyWorkloads = [
  'actors',
  'unique-ids',
  'g-counter',
  'pn-counter',
  'kafka',
  'lin-kv',
  'txn-list-append',
  'txn-rw-register',
];

describe('a correct cluster in simulated time', () => {
  it.each(busyWorkloads)(
    'passes the %s workload in both Maelstrom and strict mode',
    async (name) => {
      const { results, history } = await run(createOptions(name));
      expect(results).toMatchObject({ 'valid?': true, 'strictly-valid?': true });
      const { 'ok-count': ok } = results.stats;
      expect(ok).toBeGreaterThan(200);
      for (const f of Object.keys(findWorkload(name).operations)) {
        expect(history.some((event) => event.f === f)).toBe(true);
      }
    },
  );
});

describe('a run with every fault', () => {
  const services = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso'];
  const schedule: Fault[] = [
    ...createFaultOfEachKind(1, 3).filter(({ kind }) => kind !== 'kill' && kind !== 'one-way'),
    { kind: 'kill', from: 3, to: 4, nodes: ['n1'] },
    { kind: 'service-pause', from: 1, to: 2, services },
    { kind: 'service-slow', from: 2, to: 3, services, delayMs: 100 },
  ];

  it.each(builtInWorkloads.map(({ name }) => name))(
    '%s: the serialized history parses back and produces the same results',
    async (name) => {
      const faulty = { schedule, nodeCount: 5, timeLimit: 5, quietTime: 2 };
      const { results, history } = await run({ ...createOptions(name), ...faulty });
      expect(history.filter(({ process }) => process === 'nemesis').length).toBeGreaterThan(30);
      const parse = createEventParser(findWorkload(name));
      const parsedEvents = history.map((event) => parse(stringifyExact(event)));
      expect(parsedEvents).toEqual(history);
      const { net, nemesis, unanswered, hasUntestedRestarts } = results;
      const checker = new TestChecker(
        findWorkload(name).createChecker(resolveWorkloadSettings(findWorkload(name), {})),
      );
      for (const event of parsedEvents) checker.add(event);
      expect(checker.conclude({ net, nemesis, unanswered, hasUntestedRestarts })).toEqual(results);
    },
  );
});

describe('operation generators', () => {
  const getInvocations = async (
    name: string,
    settings: Settings = {},
    changes: Partial<TestOptions> = {},
  ) =>
    (await run({ ...createOptions(name, settings), ...changes })).history.filter(
      ({ type }) => type === 'invoke',
    );

  it('lin-kv reads and writes every key with any number of workers', async () => {
    for (const concurrency of [1, 5, 11]) {
      const operations = await getInvocations('lin-kv', {}, { concurrency });
      const keys = new Set(operations.map(({ value }) => (value as [number])[0]));
      expect(keys.size).toBe(Math.ceil(concurrency / 4));
      for (const key of keys) {
        const keyOperations = operations.filter(({ value }) => (value as [number])[0] === key);
        const reads = keyOperations.filter(({ f }) => f === 'read').length / keyOperations.length;
        expect(Math.abs(reads - 0.5)).toBeLessThan(0.15);
        expect(new Set(keyOperations.map(({ f }) => f)).size).toBe(3);
      }
    }
  });

  it('txn respects the limits on transaction length, key count, and writes per key', async () => {
    const settings = { maxTxnLength: 7, keyCount: 3, maxWritesPerKey: 5 };
    const txns = (await getInvocations('txn-rw-register', settings)).map(
      ({ value }) => value as [string, number, number][],
    );
    expect(Math.max(...txns.map(({ length }) => length))).toBe(7);
    const writes = new Map<number, number[]>();
    for (const [f, key, value] of txns.flat()) {
      if (f === 'w') writes.set(key, [...(writes.get(key) ?? []), value]);
    }
    for (const [key, values] of writes) {
      expect([key, values]).toEqual([key, values.map((_, index) => index + 1)]);
      expect(values.length).toBeLessThanOrEqual(5);
    }
    const earlyOperations = txns.flat().slice(0, 300);
    const lastKeyCount = earlyOperations.filter(([, key]) => key === 2).length;
    expect(lastKeyCount).toBeGreaterThan(0); // The last key in the pool is chosen most often.
  });

  it('kafka ends with every worker reading all logs from the beginning', async () => {
    const { history, results } = await run(createOptions('kafka'));
    expect(results.workload['valid?']).toBe(true);
    const final = history.filter((event) => event['final?']);
    const assigns = final.filter(({ f, type }) => f === 'assign' && type === 'ok');
    expect(assigns).toHaveLength(5);
    expect(assigns.every((event) => event['seek-to-beginning?'])).toBe(true);
    expect(final.filter(({ f }) => f === 'poll').length).toBeGreaterThanOrEqual(10);
  });
});
