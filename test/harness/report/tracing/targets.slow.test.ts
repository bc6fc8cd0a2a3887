import { expect, it } from '@jest/globals';
import { SIMULATION_EPOCH_MS } from '../../../../src/harness/cluster/time/clock.ts';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { describeMessageUse } from '../../../../src/harness/report/values/message-use.ts';
import { describeSlowestPath } from '../../../../src/harness/report/values/slowest-path.ts';
import { traceFormat, type WireFormat } from './traced-run.ts';
import { extend, flood, HIDDEN_FORMATS, plain, VISIBLE_FORMATS } from './wire-formats.ts';

const busy = { rate: 100, timeLimit: 1 };

it.each(Object.keys(VISIBLE_FORMATS))(
  'the slowest value is the one that a node stored last, with %s',
  async (name) => {
    const { recording, run, lives, history } = await traceFormat(VISIBLE_FORMATS[name]!, busy);
    const getDelay = (value: number) => {
      const { time } = history.find((event) => event.value === value)!;
      const storedAt = Math.max(...lives.map((life) => life.storedAt.get(value)!));
      return storedAt - SIMULATION_EPOCH_MS - (run.loadBeganAt + time) / 1e6;
    };
    const longest = Math.max(...[...lives[0]!.storedAt.keys()].map(getDelay));
    const [value, hops, ms, waitMs] =
      /^The slowest value, (\d+), reached n\d in (\d) hops?: .*\((\d+) ms\)\. It spent (\d+) ms/
        .exec(describeSlowestPath(recording, run)!)!
        .slice(1)
        .map(Number);
    // The nodes' clocks count whole milliseconds.
    expect(getDelay(value!)).toBeGreaterThanOrEqual(longest - 1);
    expect(Math.abs(ms! - longest)).toBeLessThanOrEqual(1.5);
    const times = lives.map(({ storedAt }) => storedAt.get(value!)!);
    // A message takes 100 ms, and the first node stores the value when the client's request arrives.
    const trueWaitMs = Math.max(...times) - Math.min(...times) - 100 * hops!;
    expect(Math.abs(waitMs! - trueWaitMs)).toBeLessThanOrEqual(1.5);
  },
);

const ONLY_TYPES = /^Messages by type: .*$/;

it.each(Object.keys(HIDDEN_FORMATS))(
  'only the message types explain a target with %s',
  async (name) => {
    const { recording, run } = await traceFormat(HIDDEN_FORMATS[name]!, busy);
    expect(describeSlowestPath(recording, run)).toBeUndefined();
    expect(describeMessageUse(recording, run)).toMatch(ONLY_TYPES);
  },
);

/** A client adds 5 at n0 of a line of three nodes. */
async function describeUse(format: WireFormat, schedule: Fault[] = []) {
  const operations = [{ time: 0, worker: 0, f: 'broadcast', value: 5 }];
  const { recording, run } = await traceFormat(format, { nodeCount: 3, operations, schedule });
  return { use: describeMessageUse(recording, run), path: describeSlowestPath(recording, run) };
}

it('the use of messages counts acknowledgments as not new, and names no average sender', async () => {
  const { use } = await describeUse(VISIBLE_FORMATS['messages whose acknowledgments repeat them']!);
  expect(use?.split('\n')).toEqual([
    'Messages by type: 2 "push" and 2 "ack"',
    'Of 4 messages, 2 (50.0 %) delivered no value that was new to the receiver: 2 messages with known values',
    '1 (25.0 %) was sent after every value had reached every node, at 0.20 s',
  ]);
});

it('the use of messages names a sender that stands out', async () => {
  const chatty = extend(flood(...plain), (self) => ({
    broadcast: () => self.send(['n1', 'n1', 'n2'], { type: 'status' }),
  }));
  expect((await describeUse(chatty)).use).toMatch(/\nBusiest senders: n0 with 4 \(80.0 %\)$/);
});

it('the use of messages is not stated if a service can be the receiver', async () => {
  const backsUp = extend(flood(...plain), (self) => ({
    broadcast: ({ message }) =>
      self.send('lin-kv', { type: 'write', key: 'last', value: message, msg_id: 1 }),
  }));
  expect((await describeUse(backsUp)).use).toMatch(ONLY_TYPES);
});

it('only the message types explain a target if a value was lost', async () => {
  const cut: Fault = { kind: 'partition', shape: 'one', from: 0, to: 1, cuts: { n2: ['n1'] } };
  expect(await describeUse(flood(...plain), [cut])).toEqual({
    use: expect.stringMatching(ONLY_TYPES),
  });
});
