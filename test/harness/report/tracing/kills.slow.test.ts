import { expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { type NodeLife, traceFormat, type WireFormat } from './traced-run.ts';
import { announce, base64, extend, flood, plain } from './wire-formats.ts';

const cluster = { nodeCount: 3, topology: 'total', killWhen: 'replicated' } as const;

/** Returns the lives that ended in a kill. */
const findKilled = (lives: NodeLife[]) =>
  lives.filter((life, index) => lives.slice(index + 1).some(({ id }) => id === life.id));

it.each<[string, WireFormat]>([
  ['a field with any name', flood(...plain)],
  ['base64', flood(...base64)],
  ['payloads that follow an announcement', announce(...plain)],
])(
  '"replicated" kills a node only after another has stored its values, for %s',
  async (_, format) => {
    const schedule = [0, 1, 2].map((index): Fault => ({
      kind: 'kill',
      nodes: [`n${index}`],
      from: 1.5 + 2 * index,
      to: 3 + 2 * index,
    }));
    const changes = { ...cluster, schedule, timeLimit: 8, concurrency: '10n', rate: 16 };
    const { lives } = await traceFormat(format, changes);
    const killed = findKilled(lives);
    expect(killed.length).toBeGreaterThan(0);
    // A node's timer fires every 170 ms, so its kill followed its last activity by less than that.
    const isCopied = (value: number, { id, lastActiveAt }: NodeLife) =>
      lives.some((other) => other.id !== id && other.storedAt.get(value)! <= lastActiveAt + 170);
    const uncopied = killed.flatMap((life) =>
      [...life.storedAt.keys()].filter((value) => !isCopied(value, life)),
    );
    expect(uncopied).toEqual([]);
  },
);

const operations = [{ time: 0, worker: 0, f: 'broadcast', value: 7 }];
const schedule: Fault[] = [{ kind: 'kill', nodes: ['n0'], from: 1, to: 2 }];

it.each<[string, number, object]>([
  ['a write', 1, { type: 'write', key: 'item-1', value: 7 }],
  ['a cas', 1, { type: 'cas', key: 'all', from: [], to: [7], create_if_not_exists: true }],
  ['a failed cas', 0, { type: 'cas', key: 'all', from: [], to: [7] }],
  ['a read', 0, { type: 'read', key: 7 }],
])('"replicated" follows %s to a service with %i kills', async (_, count, body) => {
  const format: WireFormat = (self) => ({
    stored() {
      self.send('lin-kv', { type: 'write', key: 'count', value: 1, msg_id: 1 });
      self.send('lin-kv', { ...body, msg_id: 2 });
    },
  });
  const { lives } = await traceFormat(format, { ...cluster, nodeCount: 1, operations, schedule });
  expect(findKilled(lives)).toHaveLength(count);
});

it('the diagnosis does not blame a kill that waited for replication until its fault ended', async () => {
  const format = extend(flood(...plain), () => ({ stored: () => {} }));
  const { lives, causes } = await traceFormat(format, { ...cluster, operations, schedule });
  expect(findKilled(lives)).toEqual([]);
  expect(causes).toEqual([expect.not.stringContaining('killed')]);
});

it('the diagnosis gives a period for a kill that may have waited for replication', async () => {
  const { causes } = await traceFormat(flood(...plain), { ...cluster, operations, schedule });
  expect(causes).toEqual([
    'Value 7 was not restored after a restart: n0 received it but was killed between 1.00 s and 2.00 s',
  ]);
});

it.each<[string, (values: number[]) => unknown, (field: any) => number[], number]>([
  ['exactly, if a message lists it', (values) => values, (field) => field, 1],
  [
    'no earlier than it did, if messages are encoded',
    (values) => btoa(JSON.stringify(values)),
    (field) => JSON.parse(atob(field)),
    Infinity,
  ],
])(
  'the report says when a restarted node had a value again: %s',
  async (_, encode, decode, toleranceMs) => {
    const format: WireFormat = (self) => ({
      tick: () => self.send(self.peers, { type: 'push', all: encode([...self.values]) }),
      push: ({ all }) => decode(all).forEach((value) => self.store(value)),
    });
    const kill: Fault = { kind: 'kill', nodes: ['n1'], from: 1.5, to: 2 };
    const { lives, values } = await traceFormat(format, {
      nodeCount: 2,
      latency: 0,
      schedule: [kill],
    });
    const [first, second] = lives.filter(({ id }) => id === 'n1') as [NodeLife, NodeLife];
    const regained = values.filter(
      ({ text }) => first.storedAt.has(+text) && second.storedAt.has(+text),
    );
    expect(regained.length).toBeGreaterThan(5);
    // Without latency, a node stores a value when it is added. This relates the two clocks.
    const own = values.find(({ node }) => node === 1)!;
    const zeroMs = first.storedAt.get(+own.text)! - own.invokedAt / 1000;
    for (const { text, regainedAt } of regained) {
      const lateMs = zeroMs + regainedAt![1]![0]! / 1000 - second.storedAt.get(+text)!;
      expect(lateMs).toBeGreaterThan(-1);
      expect(lateMs).toBeLessThan(toleranceMs);
    }
  },
);
