import { expect, it } from '@jest/globals';
import { describeReplicatedSum } from '../../../../src/harness/report/diagnosis/replicated-sums.ts';
import type { ServedRequest } from '../../../../src/harness/report/recording/call-recorder.ts';
import type { JournalLine } from '../../../../src/harness/results/read-journal.ts';

type Sent = [time: number, src: string, fields: object, deliveries?: number];

const serve = (node: string, at: number, body: object, reply: object) =>
  ({ node, client: 'c0', body, reply, arrivedAt: at, repliedAt: at }) as ServedRequest;

/** Clients add 2 nine times and then -3 at n0, from 0 s to 9 s. Then n0 and n1 return `finals`. */
function explain(finals: number[], messages: Sent[]): string[] {
  const adds = [...Array(9).fill(2), -3].map((delta, at) =>
    serve('n0', at, { type: 'add', delta }, { type: 'add_ok' }),
  );
  const reads = finals.map((value, n) =>
    serve(`n${n}`, 99, { type: 'read' }, { type: 'read_ok', value }),
  );
  const journal = messages.flatMap(([time, src, fields, deliveries = 1], id): JournalLine[] => [
    {
      type: 'send',
      id,
      time,
      src,
      dest: src === 'n0' ? 'n1' : 'n0',
      body: { type: 'tell', ...fields },
    },
    ...Array.from({ length: deliveries }, () => ({ type: 'recv' as const, id, time })),
  ]);
  return describeReplicatedSum([...adds, ...reads], journal, (time) => `${time} s`);
}

it('states that a node counts every delivery of a delta', () => {
  const messages: Sent[] = [
    [10, 'n0', { by: 15 }],
    [11, 'n1', { type: 'ok', in_reply_to: 1 }, 0],
    [12, 'n0', { by: 15 }],
  ];
  expect(explain([15, 30], messages)).toEqual([
    `Each node's final value equals its own adds plus the "by" of every "tell" message that it received.`,
    "n1 received 2 that total 30, but the other nodes had 10 adds that total 15. The network duplicated 0 of them, and lost 0 more. It lost 1 of n1's replies, so messages that arrived looked lost.",
  ]);
  expect(explain([15, 31], messages)).toEqual([]);
});

it("states that a peer's copy replaced a node's own count", () => {
  const counts = { n0: 18, n1: 0 };
  expect(
    explain(
      [18, 18],
      [
        [10, 'n1', { counts }],
        [11, 'n0', { counts }],
      ],
    ),
  ).toEqual(["Each node's final value equals the sum of the positive adds."]);
  counts.n0 = 16;
  expect(
    explain(
      [16, 16],
      [
        [10, 'n1', { counts }],
        [11, 'n0', { counts }],
      ],
    ),
  ).toEqual([
    `Each node's final value equals the sum of the "counts" that it last sent. n0 last sent 16 for n0, but the adds at n0 total 15.`,
    "n0's adds totaled 15 at 9 s. Then n1 sent it a count of 16 for n0, and at 11 s, n0 sent that count as its own.",
  ]);
});

it('states that each node counts only its own adds', () => {
  expect(explain([15, 0], [[10, 'n0', { by: 15 }]])).toEqual([
    "Each node's final value equals the sum of the adds that clients sent to that node.",
  ]);
});
