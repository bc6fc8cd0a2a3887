import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import type { TransactionWorkloadName } from '../../../../src/harness/checkers/transactions/transaction-checker.ts';
import { hasSerialOrder, type OrderConstraint } from './support/brute-force.ts';
import { type Isolation, runDatabase } from './support/database.ts';
import {
  createBuggyFinder,
  type AnomalyFinder,
  findMaelstromAnomalies,
  findStrictAnomalies,
  extractTransactions,
} from './support/checkers.ts';
import { mutate } from './support/mutate.ts';
import { seeded } from './support/seeded.ts';
import { runs } from '../../../support/runs.ts';

/** Number of small histories per property. */
const RUNS = runs(150, 5000);
/** Number of large histories per property. */
const LARGE_RUNS = RUNS / 5;

const WORKLOADS: TransactionWorkloadName[] = ['txn-list-append', 'txn-rw-register'];
const SERIAL_MODELS: [model: string, respected: OrderConstraint][] = [
  ['serializable', 'nothing'],
  ['strong-session-serializable', 'sessions'],
  ['strict-serializable', 'real time'],
];

/** Parameters for generating a small history. */
const historyParameters = fc.record({
  seed: fc.integer(),
  isolation: fc.constantFrom<Isolation[]>(
    'serial',
    'snapshot',
    'snapshot without conflicts',
    'none',
  ),
  transactions: fc.integer({ min: 2, max: 6 }),
  processes: fc.integer({ min: 1, max: 4 }),
  keys: fc.integer({ min: 1, max: 3 }),
  mutations: fc.nat(2),
  isUncertain: fc.boolean(),
});
type HistoryParameters = typeof historyParameters extends fc.Arbitrary<infer T> ? T : never;

function generateHistory(
  workload: TransactionWorkloadName,
  parameters: HistoryParameters,
  updatesOnly = false,
) {
  const random = seeded(parameters.seed);
  const uncertainty = parameters.isUncertain ? { failing: 0.1, unanswered: 0.2 } : {};
  const options = { workload, random, maxLength: 3, updatesOnly, ...uncertainty };
  let events = runDatabase({ ...parameters, ...options });
  for (let i = 0; i < parameters.mutations; i++) events = mutate(workload, events, random);
  return events;
}

/** Counts of histories that the checker rejected, wrongly accepted, and correctly accepted. */
interface Tally {
  ruledOut: number;
  missed: number;
  passed: number;
}

/**
 * Compares a checker with a search of all serial orders. If `isComplete` is set, the checker must
 * also reject every history that has no serial order.
 */
function compare(
  check: AnomalyFinder,
  workload: TransactionWorkloadName,
  parameters: HistoryParameters,
  { isComplete, updatesOnly = false }: { isComplete: boolean; updatesOnly?: boolean },
  tally: Tally = { ruledOut: 0, missed: 0, passed: 0 },
): void {
  const events = generateHistory(workload, parameters, updatesOnly);
  const transactions = extractTransactions(events);
  for (const [model, constraint] of SERIAL_MODELS) {
    const types = check(workload, events, model);
    const hasOrder = hasSerialOrder(transactions, constraint, workload === 'txn-list-append');
    if (types.length > 0) tally.ruledOut++;
    else if (hasOrder) tally.passed++;
    else tally.missed++;
    const isRuledOut = types.length > 0;
    const isWrong = isRuledOut ? hasOrder : isComplete && !hasOrder;
    if (isWrong)
      throw new Error(
        `${model}: found anomalies [${types.join()}], but hasSerialOrder is ${hasOrder}`,
      );
  }
}

describe('transaction checker compared with all serial orders of small histories', () => {
  it.each(WORKLOADS)(
    '%s: the Maelstrom verdict rejects only histories with no serial order',
    (workload) => {
      const tally = { ruledOut: 0, missed: 0, passed: 0 };
      fc.assert(
        fc.property(historyParameters, (parameters) =>
          compare(findMaelstromAnomalies, workload, parameters, { isComplete: false }, tally),
        ),
        { numRuns: RUNS },
      );
      expect(tally.ruledOut).toBeGreaterThan(0.4 * RUNS);
      expect(tally.passed).toBeGreaterThan(0.4 * RUNS);
    },
  );

  it('txn-list-append: the strict verdict rejects exactly the histories with no serial order', () => {
    const tally = { ruledOut: 0, missed: 0, passed: 0 };
    fc.assert(
      fc.property(historyParameters, (parameters) =>
        compare(findStrictAnomalies, 'txn-list-append', parameters, { isComplete: true }, tally),
      ),
      { numRuns: RUNS },
    );
    expect(tally.ruledOut).toBeGreaterThan(0.4 * RUNS);
    expect(tally.passed).toBeGreaterThan(0.4 * RUNS);
  });

  it('txn-rw-register: the strict verdict is sound and misses fewer anomalies than the Maelstrom verdict', () => {
    const tallies = [findMaelstromAnomalies, findStrictAnomalies].map(() => ({
      ruledOut: 0,
      missed: 0,
      passed: 0,
    }));
    fc.assert(
      fc.property(historyParameters, (parameters) => {
        [findMaelstromAnomalies, findStrictAnomalies].forEach((check, i) =>
          compare(check, 'txn-rw-register', parameters, { isComplete: false }, tallies[i]),
        );
      }),
      { numRuns: RUNS },
    );
    const [maelstromTally, strictTally] = tallies as [Tally, Tally];
    expect(strictTally.missed).toBeLessThan(maelstromTally.missed * 0.7);
  });

  it('txn-rw-register: the strict verdict is complete when every write follows a read of its key', () => {
    const tally = { ruledOut: 0, missed: 0, passed: 0 };
    fc.assert(
      fc.property(historyParameters, (parameters) => {
        const options = { isComplete: true, updatesOnly: true };
        compare(
          findStrictAnomalies,
          'txn-rw-register',
          { ...parameters, isUncertain: false },
          options,
          tally,
        );
      }),
      { numRuns: RUNS },
    );
    expect(tally.ruledOut).toBeGreaterThan(0.4 * RUNS);
    expect(tally.passed).toBeGreaterThan(0.4 * RUNS);
  });
});

describe('transaction checker on histories from a correct database', () => {
  const GUARANTEES: [Isolation, string][] = [
    ['serial', 'strict-serializable'],
    ['snapshot', 'strong-snapshot-isolation'],
  ];
  it.each(
    WORKLOADS.flatMap((workload) =>
      GUARANTEES.map((guarantee) => [workload, ...guarantee] as const),
    ),
  )('%s with %s isolation satisfies %s', (workload, isolation, model) => {
    fc.assert(
      fc.property(fc.integer(), fc.integer({ min: 2, max: 20 }), (seed, processes) => {
        const random = seeded(seed);
        const options = { workload, isolation, random, processes, failing: 0.1, unanswered: 0.1 };
        const events = runDatabase({ ...options, transactions: 80, keys: 4 });
        expect(findMaelstromAnomalies(workload, events, model)).toEqual([]);
        expect(findStrictAnomalies(workload, events, model)).toEqual([]);
      }),
      { numRuns: LARGE_RUNS },
    );
  });

  it.each(WORKLOADS)('%s: detects most histories with one mutated reply', (workload) => {
    let detected = 0;
    for (let seed = 0; seed < LARGE_RUNS; seed++) {
      const random = seeded(seed);
      const options = { workload, isolation: 'serial', random, processes: 5, keys: 4 } as const;
      const events = mutate(workload, runDatabase({ ...options, transactions: 80 }), random);
      if (findStrictAnomalies(workload, events, 'strict-serializable').length > 0) detected++;
    }
    expect(detected).toBeGreaterThan(0.7 * LARGE_RUNS);
  });
});

describe('the serial order property with an injected checker bug', () => {
  const BUGS: Record<string, AnomalyFinder> = {
    'missing rw edges': createBuggyFinder((source, target, type) =>
      type === 'rw' ? undefined : [source, target, type],
    ),
    'reversed wr edges': createBuggyFinder((source, target, type) =>
      type === 'wr' ? [target, source, type] : [source, target, type],
    ),
    'reversed ww edges': createBuggyFinder((source, target, type) =>
      type === 'ww' ? [target, source, type] : [source, target, type],
    ),
    'reversed rw edges': createBuggyFinder((source, target, type) => [
      type === 'rw' ? target : source,
      type === 'rw' ? source : target,
      type,
    ]),
    'missing time edges': createBuggyFinder(
      (source, target, type) => [source, target, type],
      false,
    ),
  };

  it.each(Object.entries(BUGS))('txn-list-append: detects %s', (_, check) => {
    const property = fc.property(historyParameters, (parameters) =>
      compare(check, 'txn-list-append', parameters, { isComplete: true }),
    );
    expect(fc.check(property, { numRuns: RUNS, endOnFailure: true }).failed).toBe(true);
  });

  it('txn-rw-register: detects reversed real-time version edges', () => {
    const check = createBuggyFinder((source, target, type) =>
      type.endsWith('-realtime') ? [target, source, type] : [source, target, type],
    );
    const property = fc.property(historyParameters, (parameters) =>
      compare(check, 'txn-rw-register', parameters, { isComplete: false }),
    );
    expect(fc.check(property, { numRuns: RUNS, endOnFailure: true }).failed).toBe(true);
  });

  it('passes when no edge is changed', () => {
    const check = createBuggyFinder((source, target, type) => [source, target, type]);
    const property = fc.property(historyParameters, (parameters) =>
      compare(check, 'txn-list-append', parameters, { isComplete: true }),
    );
    expect(fc.check(property, { numRuns: RUNS, endOnFailure: true }).failed).toBe(false);
  });
});
