import { expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import type {
  ListState,
  Transaction,
} from '../../../../src/harness/checkers/transactions/transaction.ts';
import { runs } from '../../../support/runs.ts';
import { type Isolation, runDatabase } from './support/database.ts';
import {
  type AnomalyFinder,
  findMaelstromAnomalies,
  extractTransactions,
} from './support/checkers.ts';
import { mutate } from './support/mutate.ts';
import { seeded } from './support/seeded.ts';

type Txn = Transaction<ListState>;
/** An adjacency matrix: `relation[a][b]` is true if transaction a must precede transaction b. */
type Relation = boolean[][];

const compose = (first: Relation, second: Relation): Relation =>
  first.map((row) =>
    second.map((_, to) => row.some((isRelated, by) => isRelated && second[by]?.[to])),
  );
const union = (...relations: Relation[]): Relation =>
  (relations[0] as Relation).map((row, from) =>
    row.map((_, to) => relations.some((relation) => relation[from]?.[to])),
  );

function hasCycle(relation: Relation): boolean {
  let reached = relation;
  for (let steps = 1; steps < relation.length; steps *= 2) {
    reached = union(reached, compose(reached, reached));
  }
  return reached.some((row, index) => row[index]);
}

type Order = 'none' | 'session' | 'real time';
/**
 * The edges that a prohibited cycle can contain. Each level includes the previous ones. `rw apart`
 * allows only nonadjacent anti-dependencies.
 */
type Rule = [order: Order, steps: 'ww' | 'wr' | 'rw apart' | 'rw'];

/** The definitions from `cycle-exists-specs` in Elle 0.2.2. */
const RULES: Record<string, Rule> = {
  'read-uncommitted': ['none', 'ww'],
  'read-committed': ['none', 'wr'],
  'snapshot-isolation': ['none', 'rw apart'],
  'repeatable-read': ['none', 'rw'],
  serializable: ['none', 'rw'],
  'strong-session-read-uncommitted': ['session', 'ww'],
  'strong-session-read-committed': ['session', 'wr'],
  'strong-session-snapshot-isolation': ['session', 'rw apart'],
  'strong-session-serializable': ['session', 'rw'],
  'strong-read-uncommitted': ['real time', 'ww'],
  'strong-read-committed': ['real time', 'wr'],
  'strong-snapshot-isolation': ['real time', 'rw apart'],
  'strict-serializable': ['real time', 'rw'],
};

/**
 * Returns whether a list-append history has a cycle that the rule prohibits, or `undefined` if the
 * order of a list is ambiguous.
 */
function isForbidden(transactions: readonly Txn[], [order, steps]: Rule): boolean | undefined {
  const possible = transactions.filter(({ outcome }) => outcome !== 'fail');
  const reads = possible.flatMap((by) =>
    by.operations.flatMap(({ f, key, value }) =>
      f === 'read' && by.outcome === 'ok' ? [{ by, key, state: (value ?? []) as unknown[] }] : [],
    ),
  );
  const writes = possible.flatMap((by) =>
    by.operations.flatMap(({ f, key, value }) => (f === 'write' ? [{ by, key, value }] : [])),
  );
  const findWriter = (key: unknown, value: unknown) =>
    writes.find((write) => write.key === key && write.value === value)?.by;
  const longest = new Map<unknown, unknown[]>();
  for (const { key, state } of reads) {
    const longestSoFar = longest.get(key) ?? [];
    if (state.length === longestSoFar.length && `${state}` !== `${longestSoFar}`) return undefined;
    if (state.length > longestSoFar.length) longest.set(key, state);
    const isWritten = (value: unknown) =>
      transactions.some(({ operations }) =>
        operations.some(
          (operation) =>
            operation.f === 'write' && operation.key === key && operation.value === value,
        ),
      );
    if (new Set(state).size < state.length || !state.every(isWritten)) return undefined;
  }
  /**
   * Returns the element that precedes `value`. If `value` was never read, returns the last element
   * that was read.
   */
  const getPreviousElement = (key: unknown, value: unknown) => {
    const list = longest.get(key) ?? [];
    const index = list.indexOf(value);
    return index === -1 ? list.at(-1) : list[index - 1];
  };
  const relate = (isBefore: (first: Txn, second: Txn) => boolean): Relation =>
    possible.map((first) => possible.map((second) => first !== second && isBefore(first, second)));

  const ww = relate((first, second) =>
    writes.some(
      ({ by, key, value }) =>
        by === second && findWriter(key, getPreviousElement(key, value)) === first,
    ),
  );
  const wr = relate((first, second) =>
    reads.some(({ by, key, state }) => by === second && findWriter(key, state.at(-1)) === first),
  );
  const rw = relate((first, second) =>
    writes.some(
      ({ by, key, value }) =>
        by === second &&
        reads.some(
          (read) =>
            read.by === first &&
            read.key === key &&
            read.state.at(-1) === getPreviousElement(key, value),
        ),
    ),
  );
  const time = relate((first, second) => {
    if (order === 'none' || first.outcome !== 'ok') return false;
    if (order === 'real time') return first.completed < second.invoked;
    return first.process === second.process && first.id < second.id && second.outcome === 'ok';
  });
  const flow = steps === 'ww' ? union(ww, time) : union(ww, wr, time);
  if (steps === 'rw') return hasCycle(union(flow, rw));
  return hasCycle(steps === 'rw apart' ? union(flow, compose(flow, rw)) : flow);
}

const histories = fc.record({
  seed: fc.integer(),
  isolation: fc.constantFrom<Isolation[]>('snapshot', 'snapshot without conflicts', 'none'),
  transactions: fc.integer({ min: 2, max: 8 }),
  processes: fc.integer({ min: 1, max: 4 }),
  keys: fc.integer({ min: 1, max: 4 }),
  mutations: fc.nat(3),
  model: fc.constantFrom(...Object.keys(RULES)),
});

const isCycle = (type: string) => /^(G0|G1c|G-single|G-nonadjacent|G2-item)/.test(type);

/**
 * Asserts that a checker agrees with the definitions, and returns whether a prohibited cycle
 * exists.
 */
function compare(
  check: AnomalyFinder,
  { model, mutations, ...options }: typeof histories extends fc.Arbitrary<infer T> ? T : never,
): boolean | undefined {
  const random = seeded(options.seed);
  const workload = 'txn-list-append';
  const uncertainty = { failing: 0.1, unanswered: 0.1 };
  let events = runDatabase({ workload, ...options, random, maxLength: 3, ...uncertainty });
  for (let i = 0; i < mutations; i++) events = mutate(workload, events, random);
  const expected = isForbidden(extractTransactions<ListState>(events), RULES[model] as Rule);
  if (expected === undefined) return undefined;
  const found = check(workload, events, model).filter(isCycle);
  expect([model, found, found.length > 0]).toEqual([model, found, expected]);
  return expected;
}

it('each consistency model prohibits exactly the cycles in its definition', () => {
  const forbidden = new Set<string>();
  const allowed = new Set<string>();
  fc.assert(
    fc.property(histories, (history) => {
      const expected = compare(findMaelstromAnomalies, history);
      if (expected !== undefined) (expected ? forbidden : allowed).add(history.model);
    }),
    { numRuns: runs(1500) },
  );
  // There are 13 models.
  for (const seen of [forbidden, allowed]) expect(seen.size).toBeGreaterThan(10);
});

it('the property detects a checker that misses process and real-time cycles with anti-dependencies', () => {
  const check: AnomalyFinder = (...history) =>
    findMaelstromAnomalies(...history).filter((type) => !/^G-(single|nonadjacent)-/.test(type));
  const property = fc.property(histories, (history) => void compare(check, history));
  expect(fc.check(property, { numRuns: 2000, endOnFailure: true }).failed).toBe(true);
});
