import { describe, expect, it } from '@jest/globals';
import {
  type Evidence,
  Suspicion,
  createUnknownFinding,
} from '../../../src/harness/checkers/finding.ts';
import type { Checker } from '../../../src/harness/checkers/checker.ts';
import { KafkaChecker } from '../../../src/harness/checkers/kafka/kafka-checker.ts';
import { SetChecker } from '../../../src/harness/checkers/workloads/set-checker.ts';
import { TestChecker } from '../../../src/harness/checkers/test-checker.ts';
import { buildSequentialHistory, type Step } from '../../support/histories/sequential-history.ts';
import { parseExact } from '../../../src/node/wire/json/exact-json.ts';
import { getVerdictsByFinding, checkWorkloadHistory } from '../../support/histories/recorded.ts';

const final = { 'final?': true };
const contradiction: Evidence = {
  picture: { kind: 'timeline', operations: [], earlier: 0, states: [] },
};
const unavailableError = ['temporarily-unavailable', 'no'];

const add = (element: number): Step => ['add', element, 'ok'];
const read = (values: unknown, extraFields?: object): Step => [
  'read',
  null,
  'ok',
  values,
  undefined,
  extraFields,
];
const readKey = (key: number, value: unknown): Step => ['read', [key, null], 'ok', [key, value]];
const write = (key: number, value: unknown): Step => ['write', [key, value], 'ok'];
const send = (message: number, offset: number): Step => [
  'send',
  [['send', '1', message]],
  'ok',
  [['send', '1', [offset, message]]],
];
const poll = (...records: [number, number][]): Step => [
  'poll',
  [['poll']],
  'ok',
  [['poll', { 1: records }]],
];
const assign = (committed: object): Step => [
  'assign',
  ['1'],
  'ok',
  ['1'],
  undefined,
  { committed },
];

const generateId = (id: unknown): Step => ['generate', null, 'ok', id];

/** By finding type, Maelstrom's verdict and the strict verdict. */
type ExpectedFindings = Record<string, [maelstrom: unknown, strict: unknown]>;

const invalid: [false, false] = [false, false];
const warning: [true, false] = [true, false];

const cases: [title: string, workload: string, steps: Step[], found: ExpectedFindings][] = [
  ['a correct echo', 'echo', [['echo', 'a', 'ok', { echo: 'a' }]], {}],
  [
    'an echo with the wrong value',
    'echo',
    [['echo', 'a', 'ok', { echo: 'b' }]],
    { 'wrong echo': invalid },
  ],
  [
    'an echo that returns an error',
    'echo',
    [
      ['echo', 'a', 'ok', { echo: 'a' }],
      ['echo', 'b', 'fail', 'b', unavailableError],
    ],
    { refused: invalid },
  ],
  ['a correct set', 'g-set', [add(1), add(2), read([2, 1], final)], {}],
  ['a lost value', 'g-set', [add(1), add(2), read([1], final)], { lost: invalid }],
  [
    'a value that a read returns twice',
    'g-set',
    [add(1), read([1, 1], final)],
    { repeated: warning },
  ],
  ['a value that was never added', 'g-set', [add(1), read([1, 2], final)], { invented: warning }],
  [
    'a value that is missing from one final read',
    'g-set',
    // The last read returns the value.
    [add(1), read([], final), read([1], final)],
    { hidden: warning },
  ],
  ['a set with no adds', 'g-set', [read([], final)], { 'nothing read': ['unknown', 'unknown'] }],
  [
    'a set whose reads all fail',
    'g-set',
    [add(1), ['read', null, 'fail', null, unavailableError, final]],
    { 'nothing read': ['unknown', 'unknown'], 'no success': invalid },
  ],
  ['a correct register', 'lin-kv', [readKey(0, null), write(0, 1), readKey(0, 1)], {}],
  [
    'a stale read',
    'lin-kv',
    [write(0, 1), write(0, 2), readKey(0, 1)],
    { 'not linearizable': invalid },
  ],
  [
    // Maelstrom accepts a read of null in any state.
    'a read of null after a write',
    'lin-kv',
    [write(0, 1), readKey(0, null)],
    { 'not linearizable': warning },
  ],
  [
    'key-does-not-exist for an existing key',
    'lin-kv',
    [
      write(0, 1),
      readKey(0, 1),
      ['read', [0, null], 'fail', [0, null], ['key-does-not-exist', '']],
    ],
    { 'not linearizable': warning },
  ],
  [
    'a cas that never succeeds',
    'lin-kv',
    [write(0, 1), ['cas', [0, [2, 3]], 'fail', [0, [2, 3]], ['precondition-failed', '']]],
    { 'no success': [false, true] },
  ],
  [
    'a cas that fails although the value matches',
    'lin-kv',
    [write(0, 2), ['cas', [0, [2, 3]], 'fail', [0, [2, 3]], ['precondition-failed', '']]],
    { 'not linearizable': warning, 'no success': [false, true] },
  ],
  ['a correct counter', 'g-counter', [add(1), add(2), read(3, final)], {}],
  [
    'a final counter value that is too low',
    'g-counter',
    [add(1), add(2), read(1), read(2, final)],
    { 'wrong sum': invalid },
  ],
  [
    // Jepsen picks one message per offset, which preserves the message order here.
    'polls that return offsets one too high',
    'kafka',
    [
      ...[1, 2, 3, 4, 5, 6, 7, 8, 9].map((message) => send(message, message - 1)),
      poll([1, 1], [2, 2], [3, 3]),
      poll([4, 4], [5, 5], [6, 6], [7, 7], [8, 8], [9, 9]),
    ],
    {
      duplicate: invalid,
      'inconsistent-offsets': invalid,
      'int-poll-skip': invalid,
      'poll-skip': invalid,
    },
  ],
  [
    'a polled message whose type differs from the sent message',
    'kafka',
    [send(1, 0), ['poll', [['poll']], 'ok', [['poll', { 1: [[0, '1']] }]]]],
    {
      'inconsistent-offsets': warning,
      'lost-write': warning,
      unseen: warning,
      'invented-message': warning,
      undecided: ['unknown', true],
    },
  ],
  [
    'registers that hold lists',
    'txn-rw-register',
    [
      ['txn', [['w', 1, 1]], 'ok'],
      ['txn', [['r', 1, null]], 'ok', [['r', 1, [1]]]],
      ['txn', [['r', 1, null]], 'ok', [['r', 1, [1]]]],
    ],
    { 'thin-air-read': warning },
  ],
  [
    'a very large process number',
    'txn-list-append',
    [
      ['txn', [['append', 1, 1]], 'ok'],
      ['txn', [['r', 1, null]], 'ok', [['r', 1, [1]]], undefined, { process: 4e9 }],
    ],
    {},
  ],
  [
    'unique IDs that include null',
    'unique-ids',
    [generateId(1), generateId(null), generateId(2)],
    {},
  ],
  [
    'duplicate IDs that include null',
    'unique-ids',
    [generateId(1), generateId(null), generateId(1)],
    { duplicated: invalid },
  ],
  [
    'IDs of mixed types that cannot be sorted',
    'unique-ids',
    [generateId(1), generateId('a'), generateId(1)],
    { undecided: ['unknown', true], duplicated: warning },
  ],
  [
    'a message that is skipped after a poll of null',
    'kafka',
    [
      ...[0, 1, 2].map((offset) => send(11 + offset, offset)),
      poll([0, 11]),
      ['poll', [['poll']], 'ok', [['poll', { 1: null }]]],
      poll([2, 13]),
      ['crash', null, 'info'],
      poll([0, 11], [1, 12], [2, 13]),
    ],
    { 'poll-skip': warning },
  ],
  [
    'a correct committed offset',
    'kafka',
    [send(11, 0), send(12, 1), poll([0, 11], [1, 12]), assign({ 1: 1 })],
    {},
  ],
  [
    'an offset that no client committed',
    'kafka',
    [send(11, 0), send(12, 1), poll([0, 11], [1, 12]), assign({ 1: 2 })],
    { 'invented-commit': warning },
  ],
  [
    'committed offsets that are never returned',
    'kafka',
    [send(11, 0), poll([0, 11]), ...[1, 2, 3, 4, 5].map(() => assign({}))],
    { 'lost-commit': warning },
  ],
  [
    'committed offsets that are returned late',
    'kafka',
    [send(11, 0), poll([0, 11]), ...[1, 2, 3, 4, 5].map(() => assign({})), assign({ 1: 0 })],
    {},
  ],
  [
    'a committed offset of 0 before any commit',
    'kafka',
    [send(11, 0), assign({ 1: 0 }), poll([0, 11])],
    {},
  ],
  [
    'a committed offset of 0 after a higher commit',
    'kafka',
    [send(11, 0), send(12, 1), poll([0, 11], [1, 12]), assign({ 1: 0 })],
    { 'invented-commit': warning },
  ],
  [
    'a committed offset from an indeterminate poll',
    'kafka',
    [
      send(11, 0),
      send(12, 5),
      ['poll', [['poll']], 'info'],
      assign({ 1: 5 }),
      poll([0, 11], [5, 12]),
    ],
    {},
  ],
  [
    'a committed offset without a message, after an indeterminate poll',
    'kafka',
    [send(11, 0), poll([0, 11]), ['poll', [['poll']], 'info'], assign({ 1: 5 })],
    { 'invented-commit': warning },
  ],
];

describe('workload checkers', () => {
  it.each(cases)(
    'report the expected findings for %s (%s)',
    (_title, workload, steps, expected) => {
      expect(
        getVerdictsByFinding(checkWorkloadHistory(workload, buildSequentialHistory(steps))),
      ).toEqual(expected);
    },
  );
});

it("the set checker doesn't take array indexes for values", () => {
  const steps = [add(0), add(1), read(['0', '1', '2'], final)];
  const [lost] = checkWorkloadHistory('g-set', buildSequentialHistory(steps)).findings;
  expect(lost?.evidence.map(({ why }) => why)).toEqual([undefined, undefined]);
});

it('the set checker explains a number that is returned as a string', () => {
  const steps = [add(1), add(2), read(['1'], final)];
  const [lost] = checkWorkloadHistory('g-set', buildSequentialHistory(steps)).findings;
  expect(lost?.evidence).toEqual([
    {
      value: 1,
      process: [0],
      why: [
        '1 is missing, and a read has the string "1"',
        expect.stringMatching(/^JSON object keys are always strings/),
      ],
    },
    { value: 2, process: [0] },
  ]);
});

describe('the unique-ids checker with duplicate IDs', () => {
  const getDuplicateProblem = (...ids: string[]) => {
    const steps = ids.map((id): Step => ['generate', null, 'ok', parseExact(id)]);
    return checkWorkloadHistory('unique-ids', buildSequentialHistory([...steps, ...steps]))
      .findings[0]?.problem;
  };

  it.each([
    ['7540217121863696384', '7540217125303025664'], // The exact value of the double.
    ['7540217121863696000'], // The shortest digits that identify the double.
  ])('reports that %s looks rounded to a double', (...ids) => {
    expect(getDuplicateProblem(...ids)).toMatch(/rounded to a double.*Send IDs as strings/);
  });

  it.each([
    ['7540217121863696385', '7540217121863696384'],
    ['7'],
    ['"7540217121863696384"'],
    ['1.0'],
  ])('does not suggest rounding for %s', (...ids) =>
    expect(getDuplicateProblem(...ids)).toBe('The same ID was generated more than once.'),
  );
});

it.each([
  ['not-supported', 'A node does not support the "echo" request'],
  ['abort', undefined],
])('the echo checker describes a %s error reply', (name, sentence) => {
  const steps: Step[] = [['echo', 'hello', 'fail', 'hello', [name, 'no']]];
  const [finding] = checkWorkloadHistory('echo', buildSequentialHistory(steps)).findings;
  expect(finding).toMatchObject({ type: 'refused', evidence: [{ error: `${name}: no` }] });
  expect(finding?.sentence).toBe(sentence);
});

describe('TestChecker', () => {
  const emptyChecker: Checker = { conclude: () => ({ findings: [] }) };
  const createChecker = (steps: Step[], goal?: number | 'total') => {
    const checker = new TestChecker(emptyChecker, goal);
    for (const event of buildSequentialHistory(steps)) checker.add(event);
    return checker;
  };
  const halfSuccessful: Step[] = [
    ['add', 1, 'ok'],
    ['add', 1, 'info'],
  ];

  it('reports availability below the goal', () => {
    expect(createChecker(halfSuccessful, 0.5).conclude().findings).toEqual([]);
    expect(getVerdictsByFinding(createChecker(halfSuccessful, 0.6).conclude())).toEqual({
      unavailable: invalid,
    });
    expect(getVerdictsByFinding(createChecker(halfSuccessful, 'total').conclude())).toEqual({
      unavailable: invalid,
    });
  });

  it.each([
    [0.9, 9, 10],
    [0.7, 7, 10],
    [0.95, 19, 20],
    [0.6, 6, 10],
    [0.75, 3, 4],
  ])(
    'compares an availability goal of %d with %d of %d successes as Maelstrom does',
    (goal, succeeded, total) => {
      const steps = Array.from({ length: total }, (_, i): Step => [
        'add',
        i,
        i < succeeded ? 'ok' : 'info',
      ]);
      const isRoundedDown = Math.fround(goal) < goal;
      expect(getVerdictsByFinding(createChecker(steps, goal).conclude())).toEqual(
        isRoundedDown ? { unavailable: [false, true] } : {},
      );
    },
  );

  it('returns an unknown strict verdict when faults may have prevented every success', () => {
    const failed = createChecker([['add', 1, 'fail', 1, unavailableError]]);
    expect(getVerdictsByFinding(failed.conclude())).toEqual({ 'no success': invalid });
    const results = failed.conclude({ nemesis: { affected: { partition: 3 } } });
    expect(getVerdictsByFinding(results)).toEqual({ 'no success': [false, 'unknown'] });
  });

  it("includes the node's error when an operation never succeeds", () => {
    const unknown = ['not-supported', 'unknown request type "read"'];
    const steps = [1, 2].map((value): Step => ['read', value, 'fail', value, unknown]);
    expect(createChecker(steps).conclude().findings[0]?.evidence).toEqual([
      { why: ['2 ended with not-supported: unknown request type "read"'] },
    ]);
  });

  it('gives no default verdict if a fault had no effect', () => {
    const results = createChecker(halfSuccessful).conclude({
      nemesis: { affected: { kill: 0, partition: 3 } },
    });
    expect(results.findings).toEqual([
      expect.objectContaining({
        maelstrom: true,
        default: 'unknown',
        evidence: [{ fault: 'kill' }],
      }),
    ]);
  });

  it('reports an ineffective fault beside an anomaly that only the strict rules reject', () => {
    const duplicates = new Suspicion('duplicates', 'Duplicates.', true, false);
    duplicates.add({ value: 7 });
    const checker = new TestChecker({ conclude: () => ({ findings: [duplicates] }) });
    for (const event of buildSequentialHistory(halfSuccessful)) checker.add(event);
    const { findings } = checker.conclude({ nemesis: { affected: { kill: 0 } } });
    expect(findings.at(-1)).toMatchObject({ type: 'untested', default: 'unknown' });
  });

  it('does not warn about ineffective faults when there is an anomaly', () => {
    const lost = new Suspicion('lost', 'Lost.', false, false);
    lost.add({ value: 7 });
    const checker = new TestChecker({ conclude: () => ({ findings: [lost] }) });
    for (const event of buildSequentialHistory(halfSuccessful)) checker.add(event);
    const results = checker.conclude({ nemesis: { affected: { kill: 0 } } });
    expect(getVerdictsByFinding(results)).toEqual({ lost: invalid });
  });

  it.each([
    [0, /^The nodes sent no messages to each other/],
    [7, /^No partition dropped a message/],
  ])('explains an ineffective partition when nodes exchanged %i messages', (sent, why) => {
    const counts = (count: number) => ({ 'msg-count': count, 'msgs-per-op': count });
    const net = { clients: counts(2), servers: counts(sent + 5), services: counts(5) };
    const { findings } = createChecker(halfSuccessful).conclude({
      net,
      nemesis: { affected: { partition: 0 } },
    });
    expect(findings[0]?.evidence[0]?.why).toEqual([expect.stringMatching(why)]);
  });

  it.each([
    ['after contradictory replies', contradiction, ['wrong', 'silent']],
    ['before missing data', {}, ['silent', 'wrong']],
  ])('lists findings about late replies %s', (_position, evidence, types) => {
    const [anomaly, silent] = ['wrong', 'silent'].map((type) => new Suspicion(type, type));
    anomaly?.add(evidence);
    silent?.add({});
    const checker = new TestChecker({ conclude: () => ({ findings: [anomaly as Suspicion] }) });
    for (const event of buildSequentialHistory(halfSuccessful)) checker.add(event);
    const { findings } = checker.conclude({}, { causes: [silent as Suspicion] });
    expect(findings.map(({ type }) => type)).toEqual(types);
  });

  it('reports only the interruption when a test is aborted', () => {
    const results = createChecker([['add', 1, 'fail']]).conclude(
      {},
      { abortFinding: createUnknownFinding('stopped', 'Ctrl+C') },
    );
    expect(getVerdictsByFinding(results)).toEqual({ stopped: ['unknown', 'unknown'] });
    expect(results['valid?']).toBe('unknown');
  });

  it.each([
    [
      'invokes two operations at once',
      [{ type: 'invoke' }, { type: 'invoke' }],
      /only one operation at a time/,
    ],
    ['completes an operation that it never invoked', [{ type: 'ok' }], /without invoking it/],
    [
      'is reused after an indeterminate operation',
      [{ type: 'invoke' }, { type: 'info' }, { type: 'invoke' }],
      /is reused after its indeterminate operation/,
    ],
  ] as const)('rejects a history in which a process %s', (_title, events, reason) => {
    const checker = new TestChecker(emptyChecker);
    expect(() => {
      for (const [index, event] of events.entries()) {
        checker.add({ index, time: index, process: 0, f: 'add', value: 1, ...event });
      }
    }).toThrow(reason);
  });
});

it('the Kafka checker does not call a message skipped that the client received', () => {
  const steps = [
    send(3, 0),
    send(4, 3),
    poll([1, 3], [2, 3]),
    poll([3, 4]),
    send(5, 5),
    poll([4, 4]),
    poll([6, 4]),
  ];
  const { findings } = checkWorkloadHistory('kafka', buildSequentialHistory(steps));
  const skip = findings.find(({ type }) => type === 'poll-skip')!;
  expect(skip.sentence ?? skip.problem).toMatch(/as a side effect/);
});

/** Returns the description of each finding in a Kafka history, by type. */
function describeKafkaFindings(steps: Step[]): Record<string, string> {
  const checker = new TestChecker(new KafkaChecker(), undefined, { nameOf: () => 'n0' });
  for (const event of buildSequentialHistory(steps)) checker.add(event);
  const { findings } = checker.conclude();
  return Object.fromEntries(
    findings.map(({ type, problem, sentence }) => [type, `${problem} ${sentence}`]),
  );
}

it.each([1, -1, 3])(
  'the Kafka checker blames neither polls nor a reused offset if sends report offsets off by %i',
  (error) => {
    const records = Array.from({ length: 12 }, (_, index): [number, number] => [
      index + 1,
      index + 1,
    ]);
    const texts = describeKafkaFindings([
      ...records.map(([offset, message]) => send(message, offset + error)),
      poll(...records.slice(0, 5)),
      poll(...records.slice(5)),
    ]);
    expect(texts['inconsistent-offsets']).toMatch(
      /^A send and a poll .* was acknowledged for message \d+, but a poll returned message \d+ there$/,
    );
    expect(Object.keys(texts).some((type) => type.includes('poll'))).toBe(true);
    expect(Object.values(texts).join()).not.toMatch(/assigned|skipped|went back|out of log order/);
  },
);

it('the Kafka checker says that later messages were polled only if they were', () => {
  expect(describeKafkaFindings([send(1, 0), send(2, 0), poll([0, 2])])).toMatchObject({
    'inconsistent-offsets': expect.stringMatching(/was assigned to messages 1 and 2 by n0$/),
    'lost-write': expect.stringMatching(
      /same or later offsets .* another message at that offset was$/,
    ),
  });
});

it('a transaction has the same name in every finding, and no other transaction has it', () => {
  const { findings } = checkWorkloadHistory(
    'txn-list-append',
    buildSequentialHistory([
      ['txn', [['append', 1, 1]], 'fail'],
      ['txn', [['r', 1, null]], 'ok', [['r', 1, [1]]]],
      ['txn', [['append', 2, 1]], 'ok'],
      [
        'txn',
        [
          ['r', 1, null],
          ['r', 2, null],
        ],
        'ok',
        [
          ['r', 1, [1]],
          ['r', 2, [1, 1]],
        ],
      ],
    ]),
  );
  const lines = findings.flatMap(({ evidence }) => evidence.flatMap(({ why = [] }) => why));
  const definitions = lines.flatMap((line) => /^T\d+ \(client \d+, events \d+/.exec(line) ?? []);
  expect([...new Set(definitions)].toSorted()).toEqual([
    'T1 (client 0, events 6',
    'T2 (client 0, events 2',
    'T3 (client 0, events 0',
  ]);
  expect(lines).toContain('T2 read 1 from key 1, which was written by the failed transaction T3.');
});

/** Checks a set on three nodes, each of which serves the process with its number. */
function checkSet(steps: Step[]) {
  const nodes = { nameOf: (process: number) => `n${process % 3}`, count: 3 };
  const checker = new TestChecker(new SetChecker('add'), undefined, nodes);
  for (const event of buildSequentialHistory(steps)) checker.add(event);
  return checker.conclude();
}
const finalRead = (process: number, values: number[]) => read(values, { ...final, process });

it('the set checker does not report that a value reached all nodes if a final read omits it', () => {
  const reads = [finalRead(3, [1]), finalRead(1, [1]), finalRead(2, [1, 2])];
  expect(checkSet([add(1), ['add', 2, 'info'], ...reads]).success).toBe(
    'The only value reached all 3 nodes; 1 unacknowledged value did not',
  );
});

it('the set checker does not say that a value is on all nodes if a node was not read', () => {
  const { summary } = checkSet([add(1), add(2), finalRead(0, [1, 2]), finalRead(1, [1])]);
  expect(summary?.[0]?.[1]).toMatch(/^2 added: 1 in all final reads, 1 missing on some/);
});

it('the actors checker quotes no error text if every send timed out', () => {
  const steps: Step[] = [['send', ['a', 1], 'info', ['a', 1], 'net-timeout']];
  const { findings } = checkWorkloadHistory('actors', buildSequentialHistory(steps));
  expect(findings[0]?.problem).toMatch(/^No actor could be checked/);
});

it('the linearizability checker does not call a truncated list of states complete', () => {
  const writes = Array.from({ length: 22 }, (_, value): Step => ['write', [0, value], 'info']);
  const { findings } = checkWorkloadHistory(
    'lin-kv',
    buildSequentialHistory([...writes, readKey(0, 99)]),
  );
  expect(findings[0]?.sentence).toMatch(/the register could be in states such as/);
  expect(findings[0]?.evidence[0]?.why?.join()).not.toMatch(/only be/);
});

it('the counter checker states no expected sum if it cannot compute one', () => {
  const adds = Array.from({ length: 18 }, (_, power): Step => ['add', 3 ** (power + 1), 'info']);
  const { summary } = checkWorkloadHistory(
    'g-counter',
    buildSequentialHistory([...adds, read(3, final)]),
  );
  expect(summary).toEqual([['sum', 'unknown; final reads: 3']]);
});
