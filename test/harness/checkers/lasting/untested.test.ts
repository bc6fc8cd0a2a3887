import { expect, it } from '@jest/globals';
import { CounterChecker } from '../../../../src/harness/checkers/workloads/counter-checker.ts';
import { TestChecker } from '../../../../src/harness/checkers/test-checker.ts';

/** An add by a process, the start of a fault, or the result of a read. */
type Step =
  | [process: number, outcome: 'ok' | 'fail' | 'info', delta?: number]
  | 'fault'
  | { read: number };

/**
 * Checks a pn-counter on three nodes, of which n2 stays down. Returns the strict verdict if n0 and
 * n1 end at `finalValue`, which defaults to the sum of the acknowledged adds.
 */
function check(steps: Step[], finalValue?: number) {
  const checker = new TestChecker(new CounterChecker());
  let index = 0;
  const record = (event: object) => checker.add({ index, time: index++, ...event } as never);
  const recordNemesis = (f: string, value: unknown) =>
    record({ type: 'info', process: 'nemesis', f, value });
  recordNemesis('no-heal', {
    workload: 'pn-counter',
    clients: ['n0', 'n1', 'n2'],
    hasDisks: false,
  });
  let sum = 0;
  for (const step of steps) {
    if (step === 'fault') {
      recordNemesis('start-kill', 'kill');
      continue;
    }
    if ('read' in step) {
      record({ type: 'invoke', process: 0, f: 'read', value: null });
      record({ type: 'ok', process: 0, f: 'read', value: step.read });
      continue;
    }
    const [process, outcome, value = 1] = step;
    for (const type of ['invoke', outcome]) record({ type, process, f: 'add', value });
    if (outcome === 'ok') sum += value;
  }
  recordNemesis('lasted', { down: ['n2'], paused: [], restarted: [], cuts: [] });
  for (const process of [30, 31]) {
    const read = { process, f: 'read', 'final?': true };
    record({ ...read, type: 'invoke', value: null });
    record({ ...read, type: 'ok', value: finalValue ?? sum });
  }
  const results = checker.conclude();
  return results['strictly-valid?'];
}

it.each<[string, boolean | 'unknown', Step[]]>([
  [
    'stops accepting adds some time after a fault',
    'unknown',
    ['fault', [0, 'ok'], [1, 'ok'], [0, 'fail'], [1, 'info']],
  ],
  [
    'stops accepting adds before the last fault',
    'unknown',
    ['fault', [0, 'ok'], [0, 'fail'], [1, 'fail'], 'fault'],
  ],
  ['rejects the only add after a fault', 'unknown', [[0, 'ok'], 'fault', [1, 'fail']]],
  ['accepts adds again after a failover', true, ['fault', [0, 'info'], [1, 'fail'], [3, 'ok']]],
  ['accepts adds on only one node', true, ['fault', [0, 'ok'], [1, 'fail'], [2, 'info']]],
  ['gets no add after a fault', true, [[0, 'ok'], 'fault']],
])('a majority that %s has the strict verdict %s', (_name, verdict, steps) => {
  expect(check(steps)).toBe(verdict);
});

it.each<[string, boolean | 'unknown', Step[]]>([
  ['only with the add of a dead node', 'unknown', [[2, 'ok', -3], 'fault', [0, 'ok', 3]]],
  ['only with an indeterminate add', 'unknown', ['fault', [1, 'info', -3], [0, 'ok', 3]]],
  ['with the required adds alone', true, [[2, 'ok', 5], 'fault', [0, 'ok', 3], [1, 'ok', -3]]],
  ['after another value was read', true, [[2, 'ok', -3], { read: -3 }, 'fault', [0, 'ok', 3]]],
  ['with no choice of adds', false, ['fault', [0, 'ok', 3]]],
])('a final value of 0 that is right %s has the strict verdict %s', (_name, verdict, steps) => {
  expect(check(steps, 0)).toBe(verdict);
});
