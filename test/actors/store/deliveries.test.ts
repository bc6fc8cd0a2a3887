import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  type Delivery,
  noDeliveries,
  type OutboxUpdate,
  addToOutbox,
  applyOutboxUpdates,
} from '../../../src/actors/store/deliveries.ts';

const delivery = (key: string) => ({ key, type: 'note', to: { machine: 'box' } }) as Delivery;

test('a batch of settled deliveries has the same result as settling them one at a time', () => {
  // Nodes of an earlier release apply the items one at a time, and all nodes must agree.
  const step = fc.tuple(fc.constantFrom('a', 'b', 'none'), fc.nat(12), fc.nat(2));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const initial = ['0', '1', '2', '3'].map(delivery);
      const state = addToOutbox(addToOutbox(noDeliveries, 'a', initial), 'b', initial);
      const settled = steps.map(([id, number, kind], index): OutboxUpdate => {
        const key = String(number);
        if (kind === 0) return { id, key };
        const rejected = { ...delivery(key), problem: 'rejected' };
        return { id, key, next: kind === 1 ? rejected : delivery(String(initial.length + index)) };
      });
      const expected = new Map(state.sent.entries());
      for (const { id, key, next } of settled) {
        const remaining = (expected.get(id) ?? []).flatMap((pending) =>
          pending.key === key ? (next ?? []) : pending,
        );
        if (remaining.length > 0) expected.set(id, remaining);
        else expected.delete(id);
      }
      expect(new Map(applyOutboxUpdates(state, settled).sent.entries())).toEqual(expected);
    }),
    { seed: 1, numRuns: 500 },
  );
});

test('dropping all deliveries of a sender reads each delivery a constant number of times', () => {
  let reads = 0;
  const keys = Array.from({ length: 1000 }, (_, index) => String(index));
  const deliveries = keys.map((key) =>
    Object.defineProperty(delivery(key), 'key', {
      get() {
        reads++;
        return key;
      },
    }),
  );
  const settled = keys.map((key) => ({ id: 'a', key }));
  expect(applyOutboxUpdates(addToOutbox(noDeliveries, 'a', deliveries), settled).sent.size).toBe(0);
  expect(reads).toBeLessThanOrEqual(2 * keys.length);
});
