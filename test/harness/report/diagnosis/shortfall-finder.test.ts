import { expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { listKills } from '../../../../src/harness/report/diagnosis/fault-queries.ts';
import { createShortfallFinder } from '../../../../src/harness/report/diagnosis/shortfall-finder.ts';
import type { RecordedMessage } from '../../../../src/harness/report/report-data.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';

/**
 * Explains why a final read from n2 returned `value` after clients added 3 on n0 at 1 s and 4 on n1
 * at 2 s.
 */
function explain(
  schedule: Fault[],
  sent: Pick<RecordedMessage, 'src' | 'dest' | 'sentAt'>[],
  value = 4,
  deltas = [3, 4],
) {
  const options = { ...completeOptions({ workload: 'g-counter', nodeCount: 3 }), workload: '' };
  const additions = deltas.map((by, process) => {
    const time = (process + 1) * 1e6;
    const times = { invokedAt: time, endedAt: time };
    return {
      process,
      by,
      text: `add ${by}`,
      outcome: 'ok' as const,
      isWrong: true,
      ...times,
    };
  });
  const list = sent.map((message, id) => ({
    ...message,
    id,
    type: 'tell',
    body: '',
    arrivedAt: [],
  }));
  const recording = {
    additions,
    kills: listKills({ options, schedule }, [], Infinity),
    operations: { list: [], total: 0, sampleInterval: 1 },
    messages: { list, before: 0, total: list.length, sampleInterval: 1 },
  };
  return createShortfallFinder(recording, { options, schedule })({ value, process: 2 });
}

const kill: Fault = { kind: 'kill', from: 1.5, to: 3, nodes: ['n0'] };
const partition: Fault = {
  kind: 'partition',
  from: 0.5,
  to: 3,
  shape: 'one',
  cuts: { n2: ['n0'] },
};
const replication = { src: 'n0', dest: 'n2', sentAt: 1.2e6 };

it('the shortfall finder reports the kill of a node that had not replicated its adds', () => {
  const why = ['n0 was killed at 1.50 s before it replicated acknowledged adds that total 3'];
  expect(explain([kill], [])).toMatchObject({ why });
  expect(explain([kill], [{ ...replication, dest: 'c0' }])).toMatchObject({ why });
  expect(explain([kill], [replication])).toBeUndefined();
});

it('the shortfall finder reports the partition during which the missing adds were accepted', () => {
  const why = [
    'A partition blocked messages from n0 to n2 from 0.50 s to 3.00 s. The adds accepted by n0 during that time total 3',
  ];
  expect(explain([partition], [replication])).toMatchObject({ why });
  // A partition is a cause only if it dropped a message.
  expect(explain([partition], [])).toBeUndefined();
  expect(explain([], [replication])).toBeUndefined();
});

it('the shortfall finder names the blocked senders of each partition separately', () => {
  const later = { ...partition, from: 4, to: 5, cuts: { n2: ['n1'] } };
  const dropped = [replication, { src: 'n1', dest: 'n2', sentAt: 4.5e6 }];
  expect(explain([partition, later], dropped)?.why).toEqual([
    'A partition blocked messages from n0 to n2 from 0.50 s to 3.00 s, and from n1 to n2 from 4.00 s to 5.00 s. The adds accepted by the blocked nodes during that time total 3',
  ]);
});

it('the shortfall finder reports every kill that lost adds, and the total of those adds', () => {
  const second: Fault = { kind: 'kill', from: 2.5, to: 3, nodes: ['n1'] };
  const why = [
    'n0 was killed at 1.50 s and n1 was killed at 2.50 s before they replicated acknowledged adds that total 7',
  ];
  expect(explain([kill, second], [], 0)).toMatchObject({ why });
});

it('the shortfall finder omits a fault that does not account for the exact difference', () => {
  expect(explain([kill], [], 1)).toBeUndefined();
  expect(explain([partition], [replication], 5)).toBeUndefined();
});

it.each([
  ['kill', kill, []],
  ['partition', partition, [replication]],
])(
  'the shortfall finder blames a %s for a high sum only if it lost a decrement',
  (_, fault, sent) => {
    expect(explain([fault], sent, 9)).toBeUndefined();
    expect(explain([fault], sent, 4, [-3, 4])?.why).toHaveLength(1);
    expect(explain([fault], sent, -1, [-3, 4])).toBeUndefined();
  },
);
