import { afterEach, expect, jest, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { OutboxDispatcher } from '../../../src/actors/messaging/outbox-dispatcher.ts';
import type { Delivery } from '../../../src/actors/store/deliveries.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

afterEach(() => void jest.useRealTimers());

/** Each event has one of two senders and one of two receivers. Long queues form batches. */
const events = fc.array(
  fc.record({
    sender: fc.constantFrom('ann', 'ann', 'ann', 'bob'),
    receiver: fc.constantFrom('1', '1', '1', '2'),
    isRejected: fc.integer({ min: 0, max: 9 }).map((digit) => digit === 9),
  }),
  { maxLength: 120, size: 'max' },
);

/** Each request and each commit takes the next fault. A fault that doesn't apply has no effect. */
const faults = fc.array(
  fc.oneof(
    { weight: 8, arbitrary: fc.constant('none') },
    fc.constantFrom(
      'lost request',
      'lost response',
      'busy',
      'slow',
      'failed commit',
      'new owner',
      'release',
    ),
  ),
  { maxLength: 150, size: 'max' },
);

test('under any faults, events arrive in order and each gets its outcome once', async () => {
  await fc.assert(
    fc.asyncProperty(events, faults, async (sent, plannedFaults) => {
      jest.useFakeTimers();
      const remainingFaults = [...plannedFaults];
      const outbox = new Set(sent.keys());
      /** The numbers of the events, in the order of their first arrivals. */
      const arrivals = new Set<number>();
      const outcomes: { number: number; isRejected: boolean; hasArrived: boolean }[] = [];
      let owner: OutboxDispatcher | undefined;
      /** The events that the current owner has seen accepted, and those that a release left in the outbox. */
      const accepted = new Set<number>();
      const unflushed: number[] = [];
      const release = async (dispatcher: OutboxDispatcher) => {
        const before = [...accepted];
        await dispatcher.flush();
        if (owner !== dispatcher) return;
        unflushed.push(...before.filter((number) => outbox.has(number)));
        changeOwner();
      };

      const takeFault = async () => {
        const fault = remainingFaults.shift();
        await new Promise((resolve) => setTimeout(resolve, fault === 'slow' ? 6000 : 1));
        if (fault === 'new owner') changeOwner();
        if (fault === 'release') void release(owner!);
        return fault;
      };
      const ask = async (_: string, { type, key }: Record<string, unknown>) => {
        const fault = await takeFault();
        if (fault === 'lost request') throw new RpcError('timeout', fault);
        if (type === 'undelivered') return { events: [] };
        if (fault === 'busy') return { delivery: key, waits: fault };
        arrivals.add(Number(key));
        if (fault === 'lost response') throw new RpcError('timeout', fault);
        return { delivery: key, ...(sent[Number(key)]!.isRejected && { refused: 'rejected' }) };
      };
      const changeOwner = () => {
        owner?.stop();
        accepted.clear();
        const dispatcher: OutboxDispatcher = new OutboxDispatcher({
          machine: 'payer',
          log: () => {},
          ask: async (machine, request) => {
            const response = await ask(machine, request);
            const isAccepted = Object.keys(response).join() === 'delivery';
            if (isAccepted && owner === dispatcher) accepted.add(Number(request['key']));
            return response;
          },
          settle: async (_, { key }, rejection) => {
            const [number, hasArrived] = [Number(key), arrivals.has(Number(key))];
            const fault = await takeFault();
            if (fault === 'failed commit' || owner !== dispatcher)
              throw new RpcError('temporarily-unavailable', 'The commit failed');
            if (fault === 'busy' && rejection !== undefined) return false;
            // A flush can repeat an acknowledgment.
            if (!outbox.delete(number) && rejection === undefined) return true;
            outcomes.push({ number, isRejected: rejection !== undefined, hasArrived });
            return true;
          },
        });
        owner = dispatcher;
        for (const number of outbox) {
          const { sender, receiver } = sent[number]!;
          const to = { machine: 'notes', id: receiver };
          dispatcher.add(sender, { key: `${number}`, to } as Delivery);
        }
      };
      changeOwner();
      await jest.runAllTimersAsync();

      expect(unflushed).toEqual([]);
      expect(outcomes.toSorted((a, b) => a.number - b.number)).toEqual(
        sent.map(({ isRejected }, number) => ({ number, isRejected, hasArrived: true })),
      );
      const getPair = (number: number) => sent[number]!.sender + sent[number]!.receiver;
      const groupByPair = (numbers: Iterable<number>) =>
        [...numbers].toSorted((a, b) => getPair(a).localeCompare(getPair(b)));
      expect(groupByPair(arrivals)).toEqual(groupByPair(sent.keys()));
      const rejections = outcomes.filter(({ isRejected }) => isRejected);
      expect(groupByPair(rejections.map(({ number }) => number))).toEqual(
        groupByPair(sent.flatMap(({ isRejected }, number) => (isRejected ? number : []))),
      );
    }),
    { numRuns: runs(100, 3000) },
  );
}, 600_000);
