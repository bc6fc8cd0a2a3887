import { expect, jest, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { getNextDelay, OutboxDispatcher } from '../../../src/actors/messaging/outbox-dispatcher.ts';
import type { Delivery } from '../../../src/actors/store/deliveries.ts';

test('queued events are delivered in order after the commit of an acknowledgment fails', async () => {
  const steps: string[] = [];
  let failures = 2;
  await new Promise<void>((resolve) => {
    const dispatcher = new OutboxDispatcher({
      machine: 'sender',
      log: () => {},
      ask: async (_, { key }) => (steps.push(`sent ${key}`), { delivery: key }),
      settle: async (_, { key }) => {
        if (failures-- > 0) throw new RpcError('temporarily-unavailable', 'The database is full');
        steps.push(`settled ${key}`);
        if (key === 'b') resolve();
        return true;
      },
    });
    for (const key of ['a', 'b'])
      dispatcher.add('ann', { key, to: { machine: 'notes', id: 'n1' } } as Delivery);
  });
  expect(steps).toEqual(['sent a', 'settled a', 'sent b', 'settled b']);
});

/** Runs a backlog through a dispatcher, and returns its steps once `isDone` accepts them. */
function runBacklog(
  count: number,
  respond: (number: number) => Promise<object> | object,
  isDone: (steps: string[]) => boolean,
): Promise<string[]> {
  const steps: string[] = [];
  return new Promise((resolve) => {
    const dispatcher = new OutboxDispatcher({
      machine: 'sender',
      log: () => {},
      ask: async (_, { key }) => {
        steps.push(`sent ${key}`);
        return { delivery: key, ...(await respond(Number(key))) };
      },
      settle: async (_, { key }, rejection) => {
        steps.push(`${rejection ?? 'accepted'} ${key}`);
        if (isDone(steps)) resolve(steps);
        return true;
      },
    });
    for (let key = 0; key < count; key++)
      dispatcher.add('ann', { key: `${key}`, to: { machine: 'notes', id: 'n1' } } as Delivery);
  });
}

test('a backlog is sent once and in order, and is acknowledged in batches', async () => {
  const numbers = Array.from({ length: 2000 }, (_, number) => number);
  const steps = await runBacklog(
    numbers.length,
    (number) => (number === 77 ? { refused: 'rejected' } : {}),
    ({ length }) => length === 2 * numbers.length,
  );
  const sent = steps.filter((step) => step.startsWith('sent'));
  expect(sent).toEqual(numbers.map((number) => `sent ${number}`));
  expect(steps.filter((step) => !step.startsWith('sent'))).toEqual(
    numbers.map((number) => `${number === 77 ? 'rejected' : 'accepted'} ${number}`),
  );
  expect(steps.indexOf('rejected 77')).toBeLessThan(steps.indexOf('sent 78'));
  const batches = steps.filter(
    (step, index) => step.startsWith('accepted') && steps[index - 1]?.startsWith('sent'),
  );
  expect(batches.length).toBeLessThan(100);
});

test('accepted events are acknowledged while a later event waits', async () => {
  jest.useFakeTimers();
  try {
    const steps = runBacklog(
      100,
      (number) => (number === 3 ? new Promise(() => {}) : {}),
      (seen) => seen.includes('accepted 2'),
    );
    await jest.advanceTimersByTimeAsync(5000);
    expect((await steps).slice(-3)).toEqual(['sent 3', 'accepted 1', 'accepted 2']);
  } finally {
    jest.useRealTimers();
  }
});

test.each([
  [50, 50, 100],
  [3200, 6350, 5000],
  [5000, 50_000, 5000],
  [5000, 80_000, 8000],
  [60_000, 3_600_000, 60_000],
])(
  'after a delay of %d ms and a total wait of %d ms, a delivery waits %d ms',
  (delayMs, waitedMs, next) => {
    expect(getNextDelay(delayMs, waitedMs)).toBe(next);
  },
);
