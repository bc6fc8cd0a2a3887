import { expect, it } from '@jest/globals';
import { CounterChecker } from '../../../../src/harness/checkers/workloads/counter-checker.ts';
import { SetChecker } from '../../../../src/harness/checkers/workloads/set-checker.ts';
import { TestChecker } from '../../../../src/harness/checkers/test-checker.ts';
import fc from '../../../support/fast-check.ts';
import { runs } from '../../../support/runs.ts';

// Compares the checker with a brute-force reading of its rules. A value is a power of two, so one
// bit mask is both a set and a counter's sum.

const nodes = [0, 1, 2, 3, 4];
const toId = (node: number) => `n${node}`;
const node = fc.constantFrom(...nodes);
const someNodes = fc.subarray(nodes, { maxLength: 2 });
const ADD_COUNT = 4;
const mask = fc.nat(2 ** ADD_COUNT - 1);
const toValues = (bits: number) => [1, 2, 4, 8].filter((bit) => bits & bit);

const cases = fc.record({
  down: someNodes,
  paused: someNodes,
  restarted: someNodes,
  hasDisks: fc.boolean(),
  cuts: fc.array(fc.tuple(node, node), { maxLength: 14, size: 'max' }),
  adds: fc.array(fc.record({ node, isAcknowledged: fc.boolean() }), {
    minLength: ADD_COUNT,
    maxLength: ADD_COUNT,
  }),
  earlyRead: fc.record({ node, bits: mask }),
  /** Most nodes return the usual result, so that many cases converge. `null` is a failed read. */
  usualResult: fc.oneof(fc.constant(15), mask, fc.constant(null)),
  otherResults: fc.array(fc.tuple(node, fc.option(mask)), { maxLength: 1 }),
});
type Case = typeof cases extends fc.Arbitrary<infer T> ? T : never;

const isRunning = ({ down, paused }: Case, id: number) => ![...down, ...paused].includes(id);
const getResult = (test: Case, id: number) =>
  isRunning(test, id)
    ? (test.otherResults.find(([other]) => other === id) ?? [id, test.usualResult])[1]
    : null;

function check(test: Case, workload: 'g-set' | 'g-counter'): string[] {
  const checker = new TestChecker(
    workload === 'g-set' ? new SetChecker('add') : new CounterChecker(),
  );
  let index = 0;
  const record = (event: object) => checker.add({ index, time: index++, ...event } as never);
  const perform = (
    process: number,
    f: string,
    asked: unknown,
    type: string,
    value: unknown,
    extra = {},
  ) => {
    record({ type: 'invoke', process, f, value: asked, ...extra });
    record({ type, process, f, value, ...extra });
  };
  const encode = (bits: number) => (workload === 'g-set' ? toValues(bits) : bits);
  const recordNemesis = (f: string, value: object) =>
    record({ type: 'info', process: 'nemesis', f, value });

  recordNemesis('no-heal', { workload, clients: nodes.map(toId), hasDisks: test.hasDisks });
  for (const [bit, add] of test.adds.entries())
    perform(
      add.node + 5 * (bit + 1),
      'add',
      2 ** bit,
      add.isAcknowledged ? 'ok' : 'info',
      2 ** bit,
    );
  perform(test.earlyRead.node, 'read', null, 'ok', encode(test.earlyRead.bits));
  const [down, paused, restarted] = [test.down, test.paused, test.restarted].map((ids) =>
    ids.map(toId),
  );
  recordNemesis('lasted', {
    down,
    paused,
    restarted,
    cuts: test.cuts.map((pair) => pair.map(toId)),
  });
  for (const id of nodes.filter((candidate) => isRunning(test, candidate))) {
    const bits = getResult(test, id);
    perform(id, 'read', null, bits === null ? 'fail' : 'ok', bits === null ? null : encode(bits), {
      'final?': true,
    });
  }
  const types = checker.conclude().findings.map(({ type }) => type);
  return types.filter((type) => type === 'not converged' || type === 'no progress');
}

function checkByBruteForce(test: Case, workload: 'g-set' | 'g-counter'): string[] {
  const isCut = (a: number, b: number) => test.cuts.some(([src, dest]) => src === a && dest === b);
  const isLinked = (a: number, b: number) =>
    isRunning(test, a) && isRunning(test, b) && (a === b || (!isCut(a, b) && !isCut(b, a)));
  const isConnected = (a: number, b: number, hops = 3): boolean =>
    isLinked(a, b) ||
    (hops > 0 && nodes.some((via) => isLinked(a, via) && isConnected(via, b, hops - 1)));
  const mustKeep = (source: number, reader: number) =>
    !test.restarted.includes(source) && isConnected(source, reader);

  const readers = nodes.filter((id) => getResult(test, id) !== null);
  const diverges = readers.some((reader) => {
    const bits = getResult(test, reader)!;
    const early = mustKeep(test.earlyRead.node, reader) ? test.earlyRead.bits : 0;
    return (
      readers.some((other) => isConnected(reader, other) && getResult(test, other) !== bits) ||
      test.adds.some(
        (add, bit) => add.isAcknowledged && mustKeep(add.node, reader) && !(bits & (2 ** bit)),
      ) ||
      (workload === 'g-set' ? (early & ~bits) !== 0 : early > bits)
    );
  });
  const voters = nodes.filter((id) => test.hasDisks || !test.restarted.includes(id));
  const isInMajority = (a: number) =>
    voters.some((b) =>
      voters.some((c) => a < b && b < c && isLinked(a, b) && isLinked(a, c) && isLinked(b, c)),
    );
  const stalls = voters.some(
    (id) => isInMajority(id) && !readers.some((reader) => isConnected(id, reader)),
  );
  return [...(diverges ? ['not converged'] : []), ...(stalls ? ['no progress'] : [])];
}

it.each(['g-set', 'g-counter'] as const)(
  'the --no-heal rules for %s match a brute-force check',
  (workload) => {
    const seen = new Set<string>();
    fc.assert(
      fc.property(cases, (test) => {
        const expected = checkByBruteForce(test, workload);
        seen.add(expected.join());
        expect(check(test, workload)).toEqual(expected);
      }),
      { numRuns: runs(500) },
    );
    expect([...seen]).toEqual(expect.arrayContaining(['', 'not converged', 'no progress']));
  },
);

it('rejects a no-heal event with a missing field', () => {
  const event = {
    index: 0,
    time: 0,
    type: 'info',
    process: 'nemesis',
    f: 'no-heal',
    value: {},
  } as const;
  expect(() => new TestChecker(new CounterChecker()).add(event)).toThrow(/Invalid no-heal event/);
});

it('the checker counts a value that two components lack once', () => {
  const checker = new TestChecker(new SetChecker('add'));
  const perform = (process: number, f: string, value: unknown, extra = {}) =>
    ['invoke', 'ok'].map((type) => ({ type, process, f, value, ...extra }));
  const nemesis = { type: 'info', process: 'nemesis' };
  const test = { workload: 'g-set', clients: ['n0', 'n1'], hasDisks: false };
  const state = { down: [], paused: [], restarted: [], cuts: [['n0', 'n1']] };
  const events = [
    { ...nemesis, f: 'no-heal', value: test },
    ...perform(0, 'add', 7),
    ...perform(1, 'read', [7]),
    { ...nemesis, f: 'lasted', value: state },
    ...[0, 1].flatMap((process) => perform(process, 'read', [], { 'final?': true })),
  ];
  for (const [index, event] of events.entries())
    checker.add({ index, time: index, ...event } as never);
  expect(checker.conclude().findings.find(({ type }) => type === 'not converged')).toMatchObject({
    count: 1,
    evidence: [{ value: 7, node: ['n0', 'n1'] }],
  });
});
