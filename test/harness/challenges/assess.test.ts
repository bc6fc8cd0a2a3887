import { describe, expect, it } from '@jest/globals';
import { assessChallenge } from '../../../src/harness/challenges/assess.ts';
import { challenges, findChallenge } from '../../../src/harness/challenges/challenges.ts';

const valid = { 'valid?': true, reason: null } as const;

/**
 * Returns valid broadcast results with the given message count per operation and latencies in ms.
 */
function createResults(perOperation: number, median: number, maximum: number) {
  return {
    'valid?': true,
    findings: [],
    net: { servers: { 'msgs-per-op': perOperation } },
    workload: { 'valid?': true, 'stable-latencies': { 0.5: median, 1: maximum } },
  } as never;
}

describe('assessChallenge', () => {
  const efficient = findChallenge('3d');

  it('passes a valid run that meets every performance target', () => {
    const tests = [{ verdict: valid, results: createResults(29.99, 399, 599) }];
    expect(assessChallenge(efficient, tests)).toEqual({
      passed: true,
      reached: [
        'messages per operation: 29.99 (target: below 30)',
        'median latency: 399 ms (target: below 400 ms)',
        'maximum latency: 599 ms (target: below 600 ms)',
      ],
      missed: [],
    });
  });

  it('states no latency if a value was lost', () => {
    const workload = { 'lost-count': 1, 'stable-latencies': { 0.5: 1, 1: 1 } };
    const results = { ...(createResults(1, 1, 1) as object), workload } as never;
    expect(assessChallenge(efficient, [{ verdict: valid, results }]).missed).toEqual([
      'median latency: not measured (target: below 400 ms)',
      'maximum latency: not measured (target: below 600 ms)',
    ]);
  });

  it('states no latency if a value is missing on some nodes', () => {
    const findings = [{ type: 'hidden', maelstrom: true, strict: false, problem: 'Some lack 3.' }];
    const results = { ...(createResults(1, 1, 1) as object), findings } as never;
    expect(assessChallenge(efficient, [{ verdict: valid, results }]).missed).toEqual([
      'median latency: not measured (target: below 400 ms)',
      'maximum latency: not measured (target: below 600 ms)',
    ]);
  });

  it('warns about a finding that passes in Maelstrom but fails with --strict', () => {
    const findings = [{ type: 'hidden', maelstrom: true, strict: false, problem: 'Some lack 3.' }];
    const results = { ...(createResults(1, 1, 1) as object), findings } as never;
    const { passed, reached } = assessChallenge({}, [{ verdict: valid, results }]);
    expect([passed, reached]).toEqual([
      true,
      ['Warning: the challenge passed, but --strict would fail on this finding: Some lack 3.'],
    ]);
  });

  it('warns about every finding that fails with --strict', () => {
    const findings = ['A.', 'B.'].map((problem) => ({ maelstrom: true, strict: false, problem }));
    const results = { ...(createResults(1, 1, 1) as object), findings } as never;
    const { reached } = assessChallenge({}, [{ verdict: valid, results }]);
    expect(reached.map((line) => line.slice(-2))).toEqual(['A.', 'B.']);
  });

  it('fails when a node was disconnected for printing an invalid message', () => {
    const why = ['Node n2 printed a line that is not JSON', 'stdout, line 8: nine now'];
    const findings = [{ type: 'not heard', evidence: [{ why }] }];
    const results = { ...(createResults(1, 1, 1) as object), findings } as never;
    const { passed, missed } = assessChallenge({}, [{ verdict: valid, results }]);
    expect([passed, missed]).toEqual([
      false,
      [expect.stringMatching(/disconnected.*\n.*nine now$/)],
    ]);
  });

  it.each([
    ['default', false],
    ['maelstrom', true],
  ] as const)(
    'under the %s rules, a valid test with an ignored node passes: %s',
    (rules, passed) => {
      const findings = [{ type: 'not heard', maelstrom: true, problem: '', evidence: [] }];
      const results = { ...(createResults(1, 1, 1) as object), findings } as never;
      expect(assessChallenge({}, [{ verdict: valid, results }], rules).passed).toBe(passed);
    },
  );

  it.each<[number, number, number, string[]]>([
    [1, 400, 1, ['median', 'path']],
    [30, 400, 600, ['messages', 'use', 'median', 'maximum', 'path']],
    [30, 1, 1, ['messages', 'use']],
    [1, 1, 1, []],
  ])('computes only the explanations that it prints: %d, %d, %d', (rate, median, max, words) => {
    const computed: string[] = [];
    const [use, path] = ['use', 'path'].map((text) => () => (computed.push(text), text));
    const bounds = efficient.bounds!.map((item) => ({
      ...item,
      explain: item.figure !== 'messagesPerOperation' ? path! : use!,
    }));
    const results = createResults(rate, median, max);
    const run = { schedule: [], options: { workload: 'broadcast' } } as never;
    const { missed } = assessChallenge({ bounds }, [
      { verdict: valid, results, run, recording: {} as never },
    ]);
    expect(missed.map((line) => line.split(' ')[0])).toEqual(words);
    expect(computed).toEqual(words.filter((word) => !word.startsWith('m')));
  });

  it('fails if every node stayed down until the end', () => {
    const results = { findings: [], workload: { components: [] } } as never;
    expect(assessChallenge({}, [{ verdict: valid, results }]).passed).toBe(false);
  });

  it('fails when nodes stopped replying', () => {
    const findings = [
      { type: 'silent', strict: false, evidence: [{ why: ['n0 and n1 wait for each other'] }] },
      { type: 'silent', strict: true, evidence: [{ why: ['n2 was slow for a while'] }] },
    ];
    const results = { ...(createResults(1, 1, 1) as object), findings } as never;
    const { missed } = assessChallenge({}, [{ verdict: valid, results }]);
    expect(missed).toEqual(['A node did not reply in time: n0 and n1 wait for each other']);
  });

  it('reports a message loop as the reason that nodes stopped replying', () => {
    const findings = [
      { type: 'loop', strict: true, evidence: [{ why: ['n0 sent n1 2000 times the same'] }] },
      { type: 'unserved', strict: false, evidence: [{ why: ['n0 waits for n1'] }] },
    ];
    const createTest = (...found: object[]) => ({
      verdict: valid,
      results: { ...(createResults(1, 1, 1) as object), findings: found } as never,
    });
    const getMissedTargets = (...tests: ReturnType<typeof createTest>[]) =>
      assessChallenge({}, tests).missed;
    const [loop, unserved] = findings;
    expect(getMissedTargets(createTest(...findings))).toEqual([
      'A node did not reply in time: n0 sent n1 2000 times the same',
    ]);
    // A loop in one test does not explain a stall in another test.
    expect(getMissedTargets(createTest(loop!), createTest(unserved!))).toEqual([
      'A node did not reply in time: n0 waits for n1',
    ]);
  });

  it('reports each target that was missed', () => {
    const tests = [{ verdict: valid, results: createResults(34.217, 350, 600) }];
    expect(assessChallenge(efficient, tests)).toEqual({
      passed: false,
      reached: ['median latency: 350 ms (target: below 400 ms)'],
      missed: [
        'messages per operation: 34.22, which is over the limit (target: below 30)',
        'maximum latency: 600 ms, which is at the limit (target: below 600 ms)',
      ],
    });
  });

  it('fails when a verdict is invalid or unknown, a metric is missing, or no test ran', () => {
    const lost = { 'valid?': false, reason: 'lost: 3' } as const;
    const unknown = { 'valid?': 'unknown', reason: 'interrupted' } as const;
    const results = {
      ...(createResults(1, 1, 1) as object),
      workload: { 'valid?': 'unknown' },
    } as never;
    const { passed, missed } = assessChallenge(efficient, [
      { verdict: lost, results: createResults(1, 1, 1) },
      { verdict: unknown, results },
    ]);
    expect(passed).toBe(false);
    expect(missed).toEqual([
      'Invalid: lost: 3',
      'Unknown verdict: interrupted',
      'median latency: not measured (target: below 400 ms)',
      'maximum latency: not measured (target: below 600 ms)',
    ]);
    expect(assessChallenge({}, []).passed).toBe(false);
  });
});

it('the challenge list contains each Gossip Glomers challenge once', () => {
  const ids = challenges.map(({ id }) => id);
  expect(ids).toEqual('1 2 3a 3b 3c 3d 3e 4 5a 5b 5c 6a 6b 6c'.split(' '));
});
