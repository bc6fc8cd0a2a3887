import { describe, expect, it } from '@jest/globals';
import { assessChallenge } from '../../../../src/harness/challenges/assess.ts';
import {
  type Evidence,
  type Finding,
  Suspicion,
  createUnknownFinding,
} from '../../../../src/harness/checkers/finding.ts';
import { TestChecker } from '../../../../src/harness/checkers/test-checker.ts';
import { describeOutcome } from '../../../../src/harness/results/summary/describe-outcome.ts';
import { formatClosingLine } from '../../../../src/harness/results/summary/describe-verdict.ts';
import { getRunVerdict } from '../../../../src/harness/results/summary/run-verdict.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';

function createFinding(type: string, problem: string, evidence: Evidence = {}, sentence?: string) {
  const finding = new Suspicion(type, problem);
  finding.add(evidence, sentence);
  return finding;
}

const check = (findings: Finding[]) =>
  new TestChecker({ conclude: () => ({ findings }) }).conclude();

/** Returns the headline and the rows of an aborted test. */
function summarize(findings: Finding[], errors?: string): string[] {
  const results = check(findings);
  if (errors) results.summary = [['errors', errors]];
  const outcome = { end: 'failed' as const, failure: null, reason: null, loadBeganAt: 0, results };
  const text = describeOutcome(outcome, completeOptions({ workload: 'echo' }), {
    rules: 'maelstrom',
    isShort: true,
  });
  return text.split(/\n+ */).slice(1);
}

describe('the summary of a test', () => {
  const invalid = createFinding('not heard', 'Invalid output.', { why: ['Bad dest'] }, 'Bad dest');

  it('puts an invalid message first, and keeps the stack of the crash that follows', () => {
    const crash = createFinding('broken rule', 'n0 stopped', { why: ['at node.ts:7'] });
    expect(summarize([crash, invalid])).toEqual([
      'Bad dest',
      'invalid message  Invalid output.',
      'node failure  n0 stopped',
      'at node.ts:7',
    ]);
  });

  it('puts an interruption before an invalid message', () => {
    const stopped = createUnknownFinding('stopped', 'Interrupted');
    expect(summarize([stopped, { ...invalid, maelstrom: 'unknown' }])[0]).toBe(
      'stopped: Interrupted',
    );
  });

  it('gives four other findings one line each, and counts the rest', () => {
    const findings = [...'abcdefg'].map((type) => createFinding(type, 'Wrong.', {}, `${type}\nis`));
    expect(summarize(findings).slice(3)).toEqual([
      ...[...'bcde'].map((type) => `${type}  ${type} is`),
      'also  2 more findings in the report',
    ]);
  });

  it.each<[string, Evidence, string | undefined, string[]]>([
    ['Stopped: Error: x.', {}, undefined, ['t: Stopped: Error: x', '']],
    ['Stopped: x.\nUse emit.', { why: ['at a.ts'] }, undefined, ['t  at a.ts']],
    ['Exited.', { why: ['E', 'Error: x'] }, 'Exited: Error: x', ['t  E']],
    ['Too few.', { failed: 3 }, undefined, ['t  failed 3']],
    ['Repeated.', { value: 2, node: 'n0' }, 'Repeated: 2', ['t  at n0: 2']],
    ['Missing.', { value: 2, precededBy: ['Killed'] }, 'Lost: 2', ['t  Missing: 2']],
  ])('does not repeat the headline for %j', (problem, evidence, sentence, rows) => {
    const lines = summarize([createFinding('t', problem, evidence, sentence)]);
    expect(lines.slice(-rows.length)).toEqual(rows);
  });

  it('shows error replies after a crash, without the text that the headline quotes', () => {
    const lines = summarize(
      [createFinding('t', 'Stopped: busy')],
      '2 failed: busy\n1 failed: full',
    );
    expect(lines.slice(-2)).toEqual(['errors  2 failed: see above', '1 failed: full']);
  });

  it('states a wrong sum once', () => {
    const evidence = { value: 3, expected: 7, picture: { kind: 'sums' as const, steps: [] } };
    const wrong = createFinding('wrong sum', 'Wrong.', evidence, 'Read 3 instead of 7');
    expect(summarize([wrong])).toEqual(['wrong sum: Read 3 instead of 7', '']);
    wrong.add({ value: 5, expected: 7, process: 1 });
    expect(summarize([wrong])).toEqual([
      'Read 3 instead of 7',
      'wrong sum  Other final reads returned 5 at n1',
    ]);
  });

  it('lists a future read before the cycles, and as harmless only without them', () => {
    const cycle = createFinding('G1c', 'Cycle.', { why: ['T1: r 1'] });
    const future = { ...createFinding('future-read', 'Too early.'), maelstrom: true };
    expect(summarize([cycle, future])).toEqual([
      'Cycle',
      'future-read  Too early.',
      'G1c  T1: r 1',
    ]);
    expect(summarize([future]).at(-1)).toMatch(/does not fail the test/);
  });

  it('contains no control character from a node', () => {
    const codes = Array.from({ length: 0xa0 }, (_, code) => code);
    for (const code of codes.filter((each) => each < 0x20 || each >= 0x7f)) {
      const text = `a${String.fromCodePoint(code)}b`;
      const finding = createFinding('t', `${text}1`, { value: text, why: [`${text}2`] }, text);
      const results = check([finding]);
      const output = [
        ...summarize([finding, { ...finding, sentence: `${text}3` }], `${text}4`),
        formatClosingLine({ 'valid?': 'unknown', reason: text }),
        ...assessChallenge({}, [{ results, verdict: getRunVerdict(results, 'maelstrom') }]).missed,
      ];
      expect(output.join('').replaceAll('\n', '')).not.toMatch(/\p{Cc}/u);
    }
  });
});
