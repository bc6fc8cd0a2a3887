import { expect, it } from '@jest/globals';
import { UnresponsiveNodeDetector } from '../../../../src/harness/runner/monitors/unresponsive-node-detector.ts';

/** n0 forwards a client's value 1 to n1, n1 sends a value back, and the client times out. */
function explain(valueFromN1: number, isDelivered: boolean) {
  let now = 0;
  const detector = new UnresponsiveNodeDetector({
    clock: { now: () => now } as never,
    nodeIds: ['n0', 'n1'],
    getNode: () => 'n0',
    replyTimeoutMs: 5000,
    getFaultImpact: () => undefined,
    getCpuTimeMs: () => undefined,
  });
  const send = (src: string, dest: string, value: number, arrives = true) => {
    const message = { id: 0, src, dest, body: { type: 'broadcast', message: value, msg_id: 1 } };
    detector.sent(message, now);
    if (arrives) detector.received(message, now);
  };
  detector.add({ type: 'invoke', process: 0, f: 'broadcast' } as never);
  send('c1', 'n0', 1);
  send('n0', 'n1', 1);
  send('n1', 'n0', valueFromN1, isDelivered);
  now = 5e9;
  detector.add({ type: 'info', process: 0, f: 'broadcast', error: 'net-timeout' } as never);
  const { cycle, findings } = detector.conclude({ type: 'broadcast' });
  return { cycle, text: JSON.stringify(findings) };
}

it('a request cycle names the request that each of its nodes sent', () => {
  expect(explain(1, true).cycle).toBe(
    'Request cycle: n0 waits for n1 and n1 waits for n0. Each node sent {"type":"broadcast","message":1} and got no reply',
  );
});

it.each([
  ['has another value', 2, true],
  ['never arrived', 1, false],
])('there is no request cycle if one request %s', (_, value, isDelivered) => {
  const { cycle, text } = explain(value, isDelivered);
  expect(cycle).toBeUndefined();
  expect(text).toContain('n0 sent');
  expect(text).not.toContain('same request');
});
