import { expect, test } from '@jest/globals';
import { counter, defineReplicated, request, RpcError } from 'maelstate/gossip';
import { serve } from 'maelstate/service';

/** Starts a service whose request `check` fails with the given error until `add` is called. */
function start(reason: 'temporarily-unavailable' | 'abort', totalTimeoutMs: number) {
  const definition = defineReplicated({
    requests: { add: request(), check: request() },
    value: counter,
    answer: {
      add: () => ({ change: 1, reply: {} }),
      check: (count) => ({ reply: count > 0 ? {} : new RpcError(reason, 'Not yet') }),
    },
  });
  return serve(definition, { totalTimeoutMs, log() {} });
}

test.each([
  ['temporarily-unavailable', Infinity, 'fulfilled'],
  ['temporarily-unavailable', -1, 'rejected'],
  ['abort', Infinity, 'rejected'],
] as const)('a call that gets %s with a total timeout of %d is %s', async (reason, ms, status) => {
  const service = await start(reason, ms);
  const [check] = await Promise.allSettled([service.check(), service.add()]);
  await service.close();
  expect(check.status).toBe(status);
});

test('a call after close() is rejected without retries', async () => {
  const service = await start('abort', Infinity);
  await service.close();
  await expect(service.add()).rejects.toMatchObject({ reason: 'temporarily-unavailable' });
});
