import { describe, expect, it } from '@jest/globals';
import {
  buildFindingRows,
  buildShortFindingRows,
} from '../../../../src/harness/results/summary/describe-findings.ts';
import { buildStatisticsRows } from '../../../../src/harness/results/summary/statistics-rows.ts';
import { formatSummaryRows } from '../../../../src/harness/results/summary/format-rows.ts';
import { getRunVerdict } from '../../../../src/harness/results/summary/run-verdict.ts';
import {
  type Evidence,
  Suspicion,
  createUnknownFinding,
} from '../../../../src/harness/checkers/finding.ts';
import type { Checker } from '../../../../src/harness/checkers/checker.ts';
import { TestChecker } from '../../../../src/harness/checkers/test-checker.ts';
import {
  buildSequentialHistory,
  type Step,
} from '../../../support/histories/sequential-history.ts';
import { checkWorkloadHistory } from '../../../support/histories/recorded.ts';

const final = { 'final?': true };
const added: Step[] = [1, 2].map((value) => ['add', value, 'ok']);
const read = (values: number[]): Step => ['read', null, 'ok', values, undefined, final];
const checkSteps = (...steps: Step[]) =>
  checkWorkloadHistory('g-set', buildSequentialHistory([...added, ...steps]));

describe('getRunVerdict', () => {
  it("returns Maelstrom's verdict by default and the strict verdict on request", () => {
    const repeated = checkSteps(read([1, 2, 2]));
    expect(getRunVerdict(repeated, 'maelstrom')).toEqual({ 'valid?': true, reason: null });
    expect(getRunVerdict(repeated, 'strict')).toEqual({
      'valid?': false,
      reason: 'One read contained 2 copies of the value 2',
    });
  });

  it('uses the most severe finding as the reason', () => {
    const { reason } = getRunVerdict(checkSteps(read([1, 1])), 'maelstrom');
    expect(reason).toBe('A value was lost: 2');
  });

  it('returns unknown when the test was interrupted', () => {
    const emptyChecker: Checker = { conclude: () => ({ findings: [] }) };
    const results = new TestChecker(emptyChecker).conclude(
      {},
      { abortFinding: createUnknownFinding('stopped', 'interrupted') },
    );
    expect(getRunVerdict(results, 'maelstrom')).toEqual({
      'valid?': 'unknown',
      reason: 'interrupted',
    });
  });
});

describe('the rows of missing values', () => {
  const getRows = (...findings: Suspicion[]) =>
    buildShortFindingRows({ findings }, 'maelstrom').map(([, text]) => text);
  const createLost = (count: number, describeValue: (value: number) => Evidence) => {
    const finding = new Suspicion('lost', 'Values are missing.');
    for (let value = 0; value < count; value++) finding.add({ value, ...describeValue(value) });
    return finding;
  };

  it('give the location of a sample for the sample only', () => {
    expect(getRows(createLost(9, (value) => ({ node: value < 8 ? 'n1' : 'n2' })))).toEqual([
      'Values are missing: 0, 1, 2, 3, 4, 5, 6, 7 at n1; and 1 more value',
    ]);
  });

  it('have one example of explanations that differ only in their numbers', () => {
    const causes = ['0 never reached n1', '1 never reached n1, n2', '2 was ignored'];
    expect(getRows(createLost(3, (value) => ({ precededBy: [causes[value]!] })))).toEqual([
      'Values are missing: 0, 1, 2\n0 never reached n1\n2 was ignored',
    ]);
  });

  it('have one example of causes whose first sentences differ only in their numbers', () => {
    const causes = ['0 stopped at n1. It sent nothing', '1 stopped at n2. It sent 3 messages'];
    expect(getRows(createLost(2, (value) => ({ precededBy: [causes[value]!] })))).toEqual([
      `Values are missing: 0, 1\n${causes[0]}`,
    ]);
  });

  it('count the values that are not replicated in the row of the lost ones', () => {
    const hidden = new Suspicion('hidden', 'Values are not replicated.', true);
    hidden.add({ value: 9 });
    expect(getRows(hidden)).toHaveLength(1);
    expect(
      getRows(
        createLost(1, () => ({})),
        hidden,
      ),
    ).toEqual(['Values are missing: 0 and 1 more']);
  });

  it('count the other cases of a Kafka anomaly that gets one line', () => {
    const unseen = new Suspicion('unseen', 'Messages were never polled.');
    for (const message of [1, 2, 3]) unseen.add({ message }, `Message ${message} was never polled`);
    expect(
      getRows(
        createLost(1, () => ({})),
        unseen,
      )[1],
    ).toBe('Message 1 was never polled (and 2 more cases)');
  });

  it('omit the staleness, which does not cover lost values', () => {
    const getLabels = (values: number[]) => checkSteps(read(values)).summary?.map(([name]) => name);
    expect([getLabels([1, 2]), getLabels([1])]).toEqual([['values', 'staleness'], ['values']]);
  });

  it('call a value lost only if no final read returns it', () => {
    const { reason } = getRunVerdict(checkSteps(read([1]), read([])), 'maelstrom');
    expect(reason).toBe('2 values were missing from the last read: 1 and 2');
  });
});

describe('a finding that quotes a huge value', () => {
  const huge = 'x'.repeat(15_000);

  it.each<[string, Evidence]>([
    ['its sentence', {}],
    ['a value', { value: huge, expected: 'short' }],
    ['a nested value', { value: { echo: [huge] } }],
    ['another field', { error: huge }],
    ['a list', { missing: [...huge] }],
    ['an explanation', { why: [huge] }],
    ['a cause', { precededBy: [huge] }],
    ['a question', { asks: [huge] }],
  ])('is clipped in the summary: %s', (part, evidence) => {
    const finding = new Suspicion('wrong', 'A reply was wrong.');
    finding.add(evidence, part === 'its sentence' ? huge : undefined);
    const results = new TestChecker({ conclude: () => ({ findings: [finding] }) }).conclude({});
    const text = `${getRunVerdict(results, 'maelstrom').reason}\n${buildFindingRows(results, 'maelstrom').flat().join(' ')}`;
    expect(text).toContain('…');
    expect(text.length).toBeLessThan(3000);
  });
});

describe('the summary rows for findings', () => {
  it('name the affected nodes and mark findings that Maelstrom accepts', () => {
    const rows = buildFindingRows(
      checkSteps(read([1, 1])),
      'maelstrom',
      (process) => `n${process}`,
    );
    expect(formatSummaryRows(rows)).toBe(
      [
        '      lost  Values that were acknowledged or read earlier are missing from the last read at n0: 2',
        '  repeated  Reads contained several copies of these values at n0: 1. This alone does not fail the test.',
        '            One read contained 2 copies of the value 1',
      ].join('\n'),
    );
  });

  it('show the deciding finding and a sentence for each other finding in the short form', () => {
    const results = checkSteps(read([1, 1]));
    expect(formatSummaryRows(buildShortFindingRows(results, 'maelstrom'))).toBe(
      [
        '      lost  Values that were acknowledged or read earlier are missing from the last read at client 0: 2',
        '  repeated  One read contained 2 copies of the value 1. This alone does not fail the test.',
      ].join('\n'),
    );
    // In strict mode, a finding that Maelstrom accepts can decide the verdict.
    const accepted = checkSteps(read([1, 2, 2]));
    expect(buildShortFindingRows(accepted, 'strict')).toEqual(buildFindingRows(accepted, 'strict'));
  });

  it('group values that affect the same nodes', () => {
    const missing = new Suspicion('lost', 'Values are missing.');
    for (const value of [1, 2, 3]) missing.add({ value, process: [2, 10] });
    const getRowText = () =>
      buildFindingRows({ findings: [missing] }, 'maelstrom', (process) => `n${process}`)[0]?.[1];
    expect(getRowText()).toBe('Values are missing at n2, n10: 1, 2, 3');
    missing.add({ value: 4, process: 0 });
    missing.add({ value: 1, process: 4 });
    expect(getRowText()).toBe('Values are missing: 1 at n2, n4, n10; 2, 3 at n2, n10; 4 at n0');
    for (let value = 5; value < 30; value++) missing.add({ value, process: 0 });
    expect(getRowText()).toMatch(/; 4, 5, 6, 7, 8 at n0; and 21 more values$/);
  });

  it('mark a finding that fails in Maelstrom but not in strict mode', () => {
    const failedCas = checkWorkloadHistory(
      'lin-kv',
      buildSequentialHistory([
        ['cas', [0, [1, 2]], 'fail', undefined, ['precondition-failed', '']],
      ]),
    );
    expect(getRunVerdict(failedCas, 'maelstrom')['valid?']).toBe(false);
    expect(getRunVerdict(failedCas, 'strict')['valid?']).toBe(true);
    expect(formatSummaryRows(buildFindingRows(failedCas, 'strict'))).toMatch(
      /^ *no success  No cas operation succeeded. This affects only the Maelstrom verdict/,
    );
  });

  it('only warn in strict mode about a partition between nodes that exchange no messages', () => {
    const none = { 'msg-count': 0, 'msgs-per-op': 0 };
    const results = new TestChecker({ conclude: () => ({ findings: [] }) }).conclude({
      net: { servers: none, clients: none },
      nemesis: { affected: { partition: 0 } },
    });
    expect(getRunVerdict(results, 'strict')['valid?']).toBe(true);
    expect(formatSummaryRows(buildFindingRows(results, 'strict'))).toMatch(
      /untested .* This alone does not fail the test\./,
    );
  });

  it('include all findings, figures, and summary lines of a custom checker', () => {
    const sour = new Suspicion('sour', 'The mood is not what it was.');
    sour.add({ mood: { before: 'sweet', after: ['sour', 'bitter'] }, why: ['Nobody knows.'] });
    const customChecker: Checker = {
      conclude: () => ({ findings: [sour], figures: { moods: 2 } }),
    };
    const results = new TestChecker(customChecker).conclude();
    expect(
      formatSummaryRows([
        ...buildFindingRows(results, 'maelstrom'),
        ...buildStatisticsRows(results),
      ]),
    ).toBe(
      [
        '      sour  The mood is not what it was: mood {"before":"sweet","after":["sour","bitter"]}',
        '            Nobody knows.',
        '',
        'operations  0 total: 0 ok, 0 failed, 0 indeterminate; 100.0 % availability',
        '     moods  2',
      ].join('\n'),
    );
    const checkerWithSummary: Checker = {
      conclude: () => ({
        findings: [],
        figures: { moods: 2 },
        summary: [['moods', 'two of them']],
      }),
    };
    expect(buildStatisticsRows(new TestChecker(checkerWithSummary).conclude())).toContainEqual([
      'moods',
      'two of them',
    ]);
  });
});

it.each<[string, Step[]]>([
  ['unique-ids', [1, 1, 'a'].map((id) => ['generate', null, 'ok', id])],
  ['txn-list-append', [['txn', [['r', 1, null]], 'ok', [['r', 1, [7, 7]]]]]],
  [
    'kafka',
    [
      ['send', [['send', '1', 5]], 'ok', [['send', '1', [0, 5]]]],
      ['poll', [['poll']], 'ok', [['poll', { 1: [[0, 6]] }]]],
    ],
  ],
])('no %s anomaly is called harmless if Maelstrom cannot reach a verdict', (workload, steps) => {
  const results = checkWorkloadHistory(workload, buildSequentialHistory(steps));
  expect(results.findings.map(({ maelstrom }) => maelstrom).slice(0, 2)).toEqual(['unknown', true]);
  for (const build of [buildFindingRows, buildShortFindingRows])
    expect(build(results, 'maelstrom').join()).not.toContain('does not fail');
});

it('a value that a client adds after a read returned it is not called never added', () => {
  const results = checkSteps(['read', null, 'ok', [1, 2, 3]], ['add', 3, 'ok'], read([1, 2, 3]));
  expect(getRunVerdict(results, 'strict').reason).toBe(
    'Reads returned values that had not been added: 3',
  );
});

it('the operations row says that availability counts unfinished operations', () => {
  const stats = { count: 3, 'ok-count': 3, 'fail-count': 0, 'info-count': 0 };
  const results = { stats, availability: { 'ok-fraction': 0.75 } };
  expect(buildStatisticsRows(results as never)).toEqual([
    [
      'operations',
      '3 finished: 3 ok, 0 failed, 0 indeterminate; 75.0 % availability, counting the unfinished ones',
    ],
  ]);
});
