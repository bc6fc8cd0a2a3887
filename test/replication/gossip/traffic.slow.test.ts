import { expect, it } from '@jest/globals';
import { type Fault, type SimulatedTest, simulate } from 'maelstate/testing';
import broadcast from '../../../machines/broadcast/broadcast.ts';

/** Returns the messages between five nodes from the given time until the 60th second. */
async function listMessages(fromSeconds: number, test: Partial<SimulatedTest>) {
  const defaults = { nodeCount: 5, latency: 20, timeLimit: 60, quietTime: 0, operations: [] };
  const { messages } = await simulate({
    node: broadcast,
    workload: 'broadcast',
    ...defaults,
    ...test,
  });
  return messages.filter(({ seconds, src, dest }) => {
    return fromSeconds <= seconds && seconds < 60 && src.startsWith('n') && dest.startsWith('n');
  });
}

const bypassesHub = ({ src, dest }: { src: string; dest: string }) => src !== 'n0' && dest !== 'n0';

const writeSteadily = (worker: number) =>
  Array.from({ length: 300 }, (_, value) => ({ time: value * 2e8, worker, f: 'broadcast', value }));

it.each([
  ['idle', 500, []],
  ['idle', 1500, []],
  ['busy', 1500, writeSteadily(3)],
])('%s gossip nodes keep their hub at %d ms of latency', async (_, latency, operations) => {
  const messages = await listMessages(10, { latency, operations });
  expect(messages).not.toEqual([]);
  expect(messages.filter(bypassesHub)).toEqual([]);
});

it('gossip nodes keep their hub if the latency is ten times their staleness', async () => {
  const test = { latency: 100, options: { staleness: 10 }, timeLimit: 20 };
  const messages = await listMessages(10, { ...test, operations: writeSteadily(3).slice(0, 75) });
  expect(messages).not.toEqual([]);
  expect(messages.filter(bypassesHub)).toEqual([]);
});

it('gossip followers that only read send nothing during a stream of writes', async () => {
  const messages = await listMessages(1, { operations: writeSteadily(0) });
  expect(new Set(messages.map(({ src }) => src))).toEqual(new Set(['n0']));
});

it('a gossip node that is cut off from the hub uses only one other link', async () => {
  const cut: Fault = {
    kind: 'partition',
    shape: 'one',
    from: 6,
    to: 60,
    cuts: { n0: ['n4'], n4: ['n0'] },
  };
  const messages = await listMessages(15, { schedule: [cut], operations: writeSteadily(2) });
  const links = messages
    .filter(bypassesHub)
    .map(({ src, dest }) => [src, dest].toSorted().join('-'));
  expect(new Set(links)).toEqual(new Set(['n1-n4']));
});

it('gossip nodes close their detours after the faults end', async () => {
  const schedule: Fault[] = [
    {
      kind: 'one-way',
      shape: 'links',
      from: 6,
      to: 14,
      cuts: { n0: ['n1', 'n3'], n2: ['n0', 'n1'] },
    },
    { kind: 'kill', from: 12, to: 25, nodes: ['n0'] },
    { kind: 'partition', shape: 'one', from: 18, to: 28, cuts: { n1: ['n4'], n4: ['n1'] } },
  ];
  const messages = await listMessages(0, { schedule, operations: writeSteadily(2) });
  const lastDetourSeconds = messages.findLast(bypassesHub)?.seconds;
  expect(lastDetourSeconds).toBeGreaterThan(24);
  expect(lastDetourSeconds).toBeLessThan(35);
});
