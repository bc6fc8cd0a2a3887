import { expect, it } from '@jest/globals';
import {
  parseLoggedErrors,
  type LoggedError,
} from '../../../src/harness/cluster/hosts/logged-errors.ts';
import { Suspicion } from '../../../src/harness/checkers/finding.ts';
import { TestChecker } from '../../../src/harness/checkers/test-checker.ts';
import { addLikelyCauses, removeLikelyCauses } from '../../../src/harness/report/likely-causes.ts';
import { buildFindingRows } from '../../../src/harness/results/summary/describe-findings.ts';

it('addLikelyCauses names the node that logged an error even if no client uses that node', () => {
  const results = new TestChecker({ conclude: () => ({ findings: [] }) }).conclude();
  const text = 'Traceback (most recent call last):\n  File "n.py", line 1\nKeyError: \'x\'';
  const resultsWithCauses = addLikelyCauses(results, [
    { node: 'n3', text, before: 0, error: parseLoggedErrors(text)[0] as LoggedError },
  ]);
  const [[, row] = []] = buildFindingRows(
    resultsWithCauses,
    'maelstrom',
    (process) => `n${process % 2}`,
  );
  expect(row).toMatch(/^Nodes logged an error at n3\./);
});

it.each([
  ['KeyError: 7', ['error', 'lost']],
  ['RPCError: 22: current value 3 is not 1', ['lost', 'error']],
  ['TimeoutError: no answer of lin-kv', ['lost', 'error']],
])('addLikelyCauses lists an error first only if it is unexpected: %s', (what, order) => {
  const lost = new Suspicion('lost', 'Values were lost.');
  lost.add({ value: 7 });
  const results = new TestChecker({ conclude: () => ({ findings: [lost] }) }).conclude();
  const { findings } = addLikelyCauses(results, [
    { node: 'n0', text: '', before: 0, error: { what, where: [] } },
  ]);
  expect(findings.map(({ type }) => type)).toEqual(order);
});

it.each(['lost update', 'error'])('a custom finding of type %j survives each diagnosis', (type) => {
  const own = new Suspicion(type, 'Deposits are missing.');
  own.add({ value: 7 });
  const results = new TestChecker({ conclude: () => ({ findings: [own] }) }).conclude();
  const diagnosed = addLikelyCauses(results, [
    { node: 'n0', text: '', before: 0, error: { what: 'KeyError: 7', where: [] } },
  ]);
  expect(diagnosed.findings.map(({ problem }) => problem)).toEqual([
    'Nodes logged an error.',
    own.problem,
  ]);
  expect(removeLikelyCauses(diagnosed, true).findings).toEqual([own]);
});
