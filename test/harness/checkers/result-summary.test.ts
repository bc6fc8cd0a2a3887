import { describe, expect, it } from '@jest/globals';
import { Suspicion } from '../../../src/harness/checkers/finding.ts';
import { TestChecker } from '../../../src/harness/checkers/test-checker.ts';
import { summarizeResults } from '../../../src/harness/results/summary/run-verdict.ts';
import { buildSequentialHistory } from '../../support/histories/sequential-history.ts';
import { checkWorkloadHistory, readRecorded } from '../../support/histories/recorded.ts';

/** These recordings have three nodes and three concurrent clients. */
const nodes = { nameOf: (process: number) => `n${process % 3}`, count: 3 };

describe('summarizeResults', () => {
  it.each(['apart', 'loop', 'misdirected', 'no answer', 'silent', 'unserved', 'lost update'])(
    'states what the checker found, although the likely cause "%s" is listed first',
    (type) => {
      const verdict = { maelstrom: false, strict: false, count: 1, evidence: [] };
      const cause = { ...verdict, type, problem: 'A cause' };
      const lost = { ...verdict, type: 'lost', problem: 'A value was lost' };
      const results = { 'valid?': false, 'strictly-valid?': false, success: '' };
      const summarize = (...findings: (typeof lost)[]) =>
        summarizeResults({ ...results, findings }, 'default').text;
      expect([summarize(cause, lost), summarize(cause)]).toEqual(['A value was lost', 'A cause']);
    },
  );

  it.each([
    ['g-set', 'sound', 'All 105 values appeared in the last read'],
    ['g-set', 'seen-then-forgotten', '12 values were lost: 0, 9, 18, 27, 36 and 7 more'],
    ['pn-counter', 'sound', 'Final reads on all 3 nodes returned a valid sum: -74'],
    ['pn-counter', 'no-final-reads', 'No final read returned a sum'],
    [
      'g-counter',
      'loses-every-10th',
      'All 3 nodes returned a final value of 80, but the expected sum is 93',
    ],
    [
      'g-counter',
      'one-node-left-out',
      'n2 returned a final value of 26, but the expected sum is 148',
    ],
    ['unique-ids', 'sound-integers', 'All 185 IDs were unique'],
    ['unique-ids', 'repeated-by-one-node', '2 requests returned the same ID: 30'],
    [
      'unique-ids',
      'all-refused',
      'No generate operation succeeded. 178 ended with temporarily-unavailable: not today',
    ],
    [
      'kafka',
      'unanswered-sends',
      '73 acknowledged messages checked, with none lost or reordered; 12 others were not acknowledged',
    ],
    ['kafka', 'offset-given-twice', 'Offset 10 of log 9 was assigned to messages 11 and 12 by n0'],
    ['kafka', 'poll-skips-one', 'Message 2 of log 8 was skipped: a client received 1 and then 3'],
    [
      'lin-kv',
      'sound',
      'The history of 292 operations is linearizable: every read returned the latest write',
    ],
    [
      'lin-kv',
      'stale-reads',
      '"read → 4" is not linearizable: when it returned, the register could only be 0',
    ],
    [
      'txn-list-append',
      'stale-snapshots',
      'Stale read: T1 read key 3 as empty, immediately before T2 appended 1',
    ],
    [
      'txn-rw-register',
      'aborted-but-kept',
      'Aborted read: T1 read 4 from key 4, which was written by the failed transaction T2',
    ],
  ])('summarizes the %s recording "%s"', (workload, name, text) => {
    const results = checkWorkloadHistory(workload, readRecorded(workload, name), {}, nodes);
    expect(summarizeResults(results, 'maelstrom').text).toBe(text);
  });

  it.each([
    [
      'g-set',
      [1, 2],
      'Final reads succeeded on only 1 of 3 nodes. No read showed a lost value (1 added)',
    ],
    ['g-set', [0, 1, 2], 'No final read succeeded. No read showed a lost value (1 added)'],
    [
      'g-counter',
      [2],
      'Final reads succeeded on only 2 of 3 nodes. Every successful final read returned a valid sum: 7',
    ],
  ])('reports failed final reads of a %s for processes %j', (workload, failedProcesses, text) => {
    const value = workload === 'g-set' ? [7] : 7;
    const steps = [0, 1, 2].flatMap((process) => [{ process, f: 'read', value }]);
    const finals = steps.map((step) => ({ ...step, 'final?': true }));
    const events = [{ process: 0, f: 'add', value: 7 }, ...steps, ...finals]
      .flatMap((step) => [
        { ...step, type: 'invoke' },
        {
          ...step,
          type: 'final?' in step && failedProcesses.includes(step.process) ? 'fail' : 'ok',
        },
      ])
      .map((event, index) => ({ ...event, index, time: index }));
    const results = checkWorkloadHistory(workload, events as never, {}, nodes);
    expect([results['valid?'], results['strictly-valid?']]).toEqual([true, false]);
    expect(summarizeResults(results, 'maelstrom').text).toBe(text);
  });

  it('distinguishes a message polled at the wrong offset from a duplicate', () => {
    const shifted = readRecorded('kafka', 'sound').map((event) => {
      if (event.f !== 'send' || event.type !== 'ok') return event;
      const [[f, key, [offset, message]]] = event.value as [[string, string, [number, number]]];
      return { ...event, value: [[f, key, [offset + 1000, message]]] };
    });
    expect(
      summarizeResults(checkWorkloadHistory('kafka', shifted, {}, nodes), 'maelstrom').text,
    ).toMatch(/^Message \d+ of log \d+ was acknowledged at offset 100(\d) but polled at \1$/);
  });

  it("doesn't deny a wrong read that Maelstrom accepts", () => {
    const history = buildSequentialHistory([
      ['write', [0, 1], 'ok'],
      ['read', [0, null], 'ok'],
    ]);
    expect(summarizeResults(checkWorkloadHistory('lin-kv', history), 'maelstrom').text).toBe(
      "The history of 2 operations is linearizable by Maelstrom's rules",
    );
  });

  it("doesn't deny a backward poll that Maelstrom accepts", () => {
    const history = buildSequentialHistory([
      ['send', [['send', 'k', 1]], 'ok', [['send', 'k', [0, 1]]]],
      ['poll', [['poll']], 'ok', [['poll', { k: [[0, 1]] }]]],
      ['poll', [['poll']], 'ok', [['poll', { k: [] }]]],
      ['poll', [['poll']], 'ok', [['poll', { k: [[0, 1]] }]]],
    ]);
    expect(summarizeResults(checkWorkloadHistory('kafka', history), 'maelstrom').text).toBe(
      "1 acknowledged message checked by Maelstrom's rules",
    );
  });

  it('reports an unknown verdict for a counter with no adds', () => {
    const reads = readRecorded('g-counter', 'sound').filter(({ f }) => f === 'read');
    const results = checkWorkloadHistory(
      'g-counter',
      reads.map((event, index) => ({ ...event, index, value: event.type === 'ok' ? 0 : null })),
    );
    expect(results['valid?']).toBe('unknown');
    expect(summarizeResults(results, 'maelstrom').text).toBe(
      'Clients never changed the counter, so there was no sum to check',
    );
  });

  it('counts values that are missing on some nodes consistently with the statistics', () => {
    const final = (process: number) => [null, { process, 'final?': true }] as const;
    const [[none, first], [, second]] = [final(0), final(1)];
    const history = buildSequentialHistory([
      ['add', 1, 'ok'],
      ['add', 2, 'ok'],
      ['read', none, 'ok', [1], undefined, first],
      ['read', none, 'ok', [2], undefined, second],
    ]);
    const results = checkWorkloadHistory('g-set', history, {}, nodes);
    expect(summarizeResults(results, 'maelstrom').text).toBe(
      '2 values were missing on some nodes: 1 and 2',
    );
    const [, figures] = results.summary?.find(([name]) => name === 'values') ?? [];
    expect(figures).toBe(
      "2 added: 0 in all final reads, 2 missing on some (1 missing from the test's last read), 0 never read",
    );
  });

  it("uses a custom workload's message and appends the preceding events", () => {
    const lost = new Suspicion('lost', 'Jobs were never claimed.');
    const conclude = () => new TestChecker({ conclude: () => ({ findings: [lost] }) }).conclude();
    expect(summarizeResults(conclude(), 'maelstrom').text).toBe(
      'No anomalies found in 0 operations',
    );
    lost.add({ value: 7, precededBy: ['n1 was killed'] });
    expect(summarizeResults(conclude(), 'maelstrom')).toEqual({
      text: 'Jobs were never claimed. n1 was killed',
      finding: 'lost',
    });
  });
});
