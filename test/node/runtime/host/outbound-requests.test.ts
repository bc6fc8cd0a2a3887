import { expect, test } from '@jest/globals';
import { createEmptyActor, SimulatedClock } from 'xstate';
import { OutboundRequests } from '../../../../src/node/runtime/host/outbound-requests.ts';

test('OutboundRequests silently discards only the first late reply to a timed-out request', async () => {
  const clock = new SimulatedClock();
  const requests = new OutboundRequests({ clock });
  const [msgId, reply] = requests.expect('n1', 'send', 2000);
  clock.increment(2000);
  expect(await reply).toMatchObject({ code: 0, text: 'n1 did not reply to send within 2000 ms' });
  const late = { type: 'send_ok', in_reply_to: msgId };
  expect(requests.settle('n1', late)).toBe(true);
  expect(requests.settle('n1', late)).toBe(false); // the host logs this one
});

test('OutboundRequests gives each start of a node its own request IDs', () => {
  const getFirstId = (incarnation: number, restartCount?: number) => {
    const requests = new OutboundRequests({ clock: new SimulatedClock(), restartCount });
    requests.setIncarnation(incarnation);
    return requests.registerActorRequest(createEmptyActor(), 'n1');
  };
  expect([getFirstId(7, 0), getFirstId(7, 1)]).toEqual([1, 1_000_001]);
  expect([getFirstId(7), getFirstId(8)]).toEqual([7_000_001, 8_000_001]); // a service
  expect(getFirstId(1_799_999_999_999)).toBeLessThan(2 ** 30);
});
