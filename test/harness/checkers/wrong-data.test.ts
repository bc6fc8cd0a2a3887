import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { getRunVerdict } from '../../../src/harness/results/summary/run-verdict.ts';
import { checkWorkloadHistory } from '../../support/histories/recorded.ts';
import { buildSequentialHistory, type Step } from '../../support/histories/sequential-history.ts';

/** Builds the steps of a sequential store that has the given flaw at its `at`th write. */
type Store = (values: number[], at: number, flaw: string) => Step[];

const NEVER_WRITTEN = 999;
const FINAL = { 'final?': true };

const createSet =
  (f: string): Store =>
  (values, at, flaw) => {
    const extra = { 'invents a value': [NEVER_WRITTEN], 'repeats a value': [values[0]] }[flaw];
    const read = (result: unknown[], fields?: object): Step => {
      return ['read', null, 'ok', result, undefined, fields];
    };
    const omitted = values.toSpliced(at, 1);
    return [
      ...values.flatMap((value, i): Step[] => [
        [f, value, 'ok'],
        read([...values.slice(0, i + 1), ...((i === at && extra) || [])]),
      ]),
      read(flaw === 'has a stale read' ? omitted : values),
      read(flaw === 'omits a value from a final read' ? omitted : values, FINAL),
      read(values, FINAL),
    ];
  };

const counter: Store = (values, at, flaw) => {
  const sum = (count: number) => values.slice(0, count).reduce((total, value) => total + value, 0);
  const flawed = { 'invents a sum': sum(at + 1) + 1, 'has a stale read': sum(at) }[flaw];
  return [
    ...values.flatMap((value, i): Step[] => [
      ['add', value, 'ok'],
      ['read', null, 'ok', (i === at && flawed) || sum(i + 1)],
    ]),
    ['read', null, 'ok', sum(values.length), undefined, FINAL],
  ];
};

const register: Store = (values, at, flaw) =>
  values.flatMap((value, i): Step[] => {
    const key = value % 3;
    const flawed: Record<string, Step> = {
      'reads null': ['read', [key, null], 'ok'],
      'finds no key': ['read', [key, null], 'fail', undefined, ['key-does-not-exist']],
      'refuses a cas': ['cas', [key, [value, 0]], 'fail', undefined, ['precondition-failed']],
    };
    return [
      ['write', [key, value], 'ok'],
      ...(i === at && flawed[flaw] ? [flawed[flaw]] : []),
      ['read', [key, null], 'ok', [key, value]],
    ];
  });

const log: Store = (values, at, flaw) =>
  values.flatMap((value, i): Step[] => {
    const offset = 2 * i + 1;
    const has = (name: string) => i === at && flaw === name;
    const invented = has('invents a message') ? [[offset + 1, NEVER_WRITTEN]] : [];
    const committed =
      has('invents an offset') || has('invents an offset after a failed poll')
        ? NEVER_WRITTEN
        : has('reports offset 0')
          ? 0
          : offset;
    const failure: Step[] = flaw.endsWith('after a failed poll')
      ? [['poll', [['poll']], 'fail']]
      : [];
    return [
      ...failure,
      ['send', [['send', 'k', value]], 'ok', [['send', 'k', [offset, value]]]],
      ['poll', [['poll']], 'ok', [['poll', { k: [[offset, value], ...invented] }]]],
      ['assign', ['k'], 'ok', ['k'], undefined, { committed: { k: committed } }],
    ];
  });

const createTransactions =
  (write: 'w' | 'append'): Store =>
  (values, at, flaw) =>
    values.flatMap((value, i): Step[] => {
      const read = (result: unknown): Step => ['txn', [['r', 0, null]], 'ok', [['r', 0, result]]];
      const stateAfter = (count: number) =>
        write === 'w' ? values[count - 1] : values.slice(0, count);
      const invented = write === 'w' ? NEVER_WRITTEN : [NEVER_WRITTEN];
      const update: Step = ['txn', [[write, 0, value]], 'ok'];
      if (flaw === 'reads only null')
        return [
          [
            'txn',
            [
              [write, 0, value],
              ['r', 0, null],
            ],
            'ok',
          ],
          read(null),
        ];
      const flawed: Record<string, Step> = {
        'invents a value': ['txn', [['r', 1, null]], 'ok', [['r', 1, invented]]],
        'has a stale read': read(stateAfter(i) ?? null),
        'returns an overwritten value': read(values[0]),
      };
      return [update, read(stateAfter(i + 1)), ...(i === at && flawed[flaw] ? [flawed[flaw]] : [])];
    });

/** For each flaw, the verdicts under Maelstrom's rules, the default rules, and the strict rules. */
const PASSES = [true, true, true];
const WARNS = [true, true, false];
const FAILS = [true, false, false];
const STOPS_MAELSTROM = ['unknown', false, false];

const setFlaws = {
  'invents a value': FAILS,
  'omits a value from a final read': FAILS,
  'repeats a value': WARNS,
  'has a stale read': PASSES,
};
const readCommitted = { consistencyModels: ['read-committed'] };

describe.each<[string, Store, Record<string, unknown[]>, Record<string, unknown>?]>([
  ['broadcast', createSet('broadcast'), setFlaws, {}],
  ['g-set', createSet('add'), setFlaws, {}],
  ['g-counter', counter, { 'invents a sum': FAILS, 'has a stale read': PASSES }, {}],
  ['lin-kv', register, { 'reads null': FAILS, 'finds no key': FAILS, 'refuses a cas': WARNS }, {}],
  [
    'kafka',
    log,
    {
      'invents a message': STOPS_MAELSTROM,
      'invents an offset': FAILS,
      'invents an offset after a failed poll': FAILS,
      'is correct after a failed poll': PASSES,
      'reports offset 0': WARNS,
    },
    {},
  ],
  [
    'txn-rw-register',
    createTransactions('w'),
    { 'invents a value': FAILS, 'reads only null': FAILS, 'has a stale read': PASSES },
    readCommitted,
  ],
  [
    'txn-list-append',
    createTransactions('append'),
    { 'invents a value': STOPS_MAELSTROM, 'has a stale read': PASSES },
    readCommitted,
  ],
  [
    'txn-rw-register',
    createTransactions('w'),
    { 'returns an overwritten value': FAILS },
    { consistencyModels: ['strict-serializable'] },
  ],
])('a generated %s history', (workload, store, flaws, settings) => {
  // Maelstrom fails a history in which no `cas` succeeds.
  const prefix: Step[] =
    workload === 'lin-kv'
      ? [
          ['write', [9, 1], 'ok'],
          ['cas', [9, [1, 2]], 'ok'],
        ]
      : [];
  const writes = fc.uniqueArray(fc.integer({ min: 1, max: 99 }), { minLength: 3, maxLength: 12 });

  it.each(Object.entries({ ...flaws, 'is correct': PASSES }))(
    'of a store that %s has the verdicts %j',
    (flaw, expected) => {
      const property = fc.property(writes, fc.nat(), (values, at) => {
        const steps = [...prefix, ...store(values, 1 + (at % (values.length - 1)), flaw)];
        const results = checkWorkloadHistory(workload, buildSequentialHistory(steps), settings);
        const verdicts = (['maelstrom', 'default', 'strict'] as const).map((rules) =>
          getRunVerdict(results, rules),
        );
        expect(verdicts.map((verdict) => verdict['valid?'])).toEqual(expected);
        const saysMaelstromAccepts = verdicts[1]!.reason?.endsWith(
          'Maelstrom accepts this history',
        );
        expect(saysMaelstromAccepts ?? false).toBe(expected === FAILS);
      });
      fc.assert(property, { numRuns: 25 });
    },
  );
});

it.each([
  [[], false],
  [[['poll', [['poll']], 'fail']], true],
])('a skip after an empty poll and %j has the verdict %s', (failures, expected) => {
  const poll = (records: number[][]): Step => [
    'poll',
    [['poll']],
    'ok',
    [['poll', { k: records }]],
  ];
  const send = (n: number): Step => ['send', [['send', 'k', n]], 'ok', [['send', 'k', [n, n]]]];
  const steps = [
    ...[1, 2, 3].map(send),
    poll([[1, 1]]),
    poll([]),
    ...failures,
    poll([[3, 3]]),
    ['assign', [], 'ok'],
    poll([[2, 2]]),
  ];
  const results = checkWorkloadHistory('kafka', buildSequentialHistory(steps), {});
  expect(getRunVerdict(results, 'default')['valid?']).toBe(expected);
});
