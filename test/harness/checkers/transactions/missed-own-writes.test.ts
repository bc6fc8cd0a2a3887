import { expect, it } from '@jest/globals';
import { checkWorkloadHistory } from '../../../support/histories/recorded.ts';
import { buildSequentialHistory } from '../../../support/histories/sequential-history.ts';

/** Checks a transaction on key 0, such as `w 2; r 1`, after one that writes 1 and one that reads it. */
function check(text: string, model: string) {
  const isList = text.includes('append');
  const steps = [...(isList ? ['append 1', 'r [1]'] : ['w 1', 'r 1']), text].map((transaction) =>
    transaction.split('; ').map((operation) => {
      const [f, value = ''] = operation.split(' ');
      return [f, 0, JSON.parse(value)];
    }),
  );
  const history = buildSequentialHistory(steps.map((step) => ['txn', step, 'ok']));
  const workload = isList ? 'txn-list-append' : 'txn-rw-register';
  const results = checkWorkloadHistory(workload, history, { consistencyModels: [model] });
  const isWarned = results.findings.some(({ type }) => type === 'missed own write');
  return { verdicts: [results['valid?'], results['strictly-valid?']], isWarned };
}

it.each([
  ['w 2; r 1', true],
  ['w 2; r null', true],
  ['w 2; w 3; r 2', true],
  ['append 2; r [1]', true],
  ['append 2; r null', true],
  ['w 2; w 3; r 3', false],
  ['r null; r 1', false],
  ['append 2; r [1,2]', false],
])('read-committed accepts "%s", with a warning about a missed own write: %s', (text, isWarned) => {
  expect(check(text, 'read-committed')).toEqual({ verdicts: [true, true], isWarned });
});

it('serializable reports a missed own write only as an anomaly', () => {
  expect(check('w 2; r 1', 'serializable')).toEqual({ verdicts: [false, false], isWarned: false });
});
