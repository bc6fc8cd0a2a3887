import { expect, test } from '@jest/globals';
import { SimulatedClock } from 'xstate';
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
