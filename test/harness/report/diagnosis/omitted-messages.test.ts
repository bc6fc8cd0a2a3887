import { expect, it } from '@jest/globals';
import { describeOmittedMessage } from '../../../../src/harness/report/diagnosis/omitted-messages.ts';
import type { ServedRequest } from '../../../../src/harness/report/recording/call-recorder.ts';

const serve = (at: number, body: object, reply?: object) =>
  ({
    node: 'n0',
    client: 'c0',
    body,
    reply,
    arrivedAt: at,
    repliedAt: reply ? at : Infinity,
  }) as ServedRequest;
/** The message at each offset is 100 more than the offset. */
const send = (at: number, offset: number) =>
  serve(at, { type: 'send', key: 'a', msg: offset + 100 }, { type: 'send_ok', offset });
const poll = (at: number, from: number, offsets?: number[]) =>
  serve(
    at,
    { type: 'poll', offsets: { a: from } },
    offsets && { type: 'poll_ok', msgs: { a: offsets.map((offset) => [offset, offset + 100]) } },
  );
const explain = (messages: number[], requests: ServedRequest[]) =>
  describeOmittedMessage({ log: 'a', messages }, requests, (time) => `${time} s`);

it('states that polls never return the offset that they ask for', () => {
  const requests = [send(1, 0), send(2, 1), poll(3, 0, [1]), poll(4, 1, [])];
  expect(explain([100], requests)).toEqual([
    'At 3 s, a poll asked n0 for log a from offset 0. The reply had offsets [1], without message 100 (offset 0).',
    'n0 acknowledged that message at 1 s, before the poll arrived.',
    'Polls asked 2 times for the exact offset of an acknowledged message, and never got that message.',
  ]);
  expect(explain([100], [...requests, poll(5, 1, [1])])).toHaveLength(2);
});

it('states that polls skip only messages whose sends are in progress', () => {
  const requests = [send(1, 0), send(2, 2), poll(3, 0, [0, 2]), poll(4, 1, [2]), send(5, 1)];
  expect(explain([100, 102], requests).slice(1)).toEqual([
    'n0 acknowledged that message at 5 s, after the poll arrived.',
    'Polls skipped a message 2 times, and its send was never acknowledged before the poll arrived.',
  ]);
  expect(explain([100, 102], [...requests, poll(6, 0, [0, 2])])).toHaveLength(2);
});

it('states that polls use offsets as indexes', () => {
  const requests = [
    send(1, 0),
    poll(2, 0, [0]),
    send(3, 2),
    send(4, 3),
    send(5, 7),
    poll(6, 2, [3, 7]),
  ];
  expect(explain([100, 103], requests).at(-1)).toBe(
    'Every poll from offset N that got messages started at index N of the log, but offsets are not indexes: log a has 0, 2, 3 and 7.',
  );
});

it('states that the polls for a message timed out', () => {
  expect(explain([100], [poll(1, 0, []), send(2, 0), poll(3, 0), poll(4, 0)])).toEqual([
    '2 polls asked for message 100 (offset 0) after it was acknowledged, but none got a reply in time.',
  ]);
});
