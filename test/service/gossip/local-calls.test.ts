import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { counter, defineReplicated, request, RpcError, sharedCounters } from 'maelstate/gossip';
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

test.each([false, true])('a call sees the writes called before it (disk: %s)', async (hasDisk) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'local-calls-'));
  const counts = await serve(sharedCounters(), { ...(hasDisk && { dataDir }), log() {} });
  const reads = Array.from({ length: 250 }, (_, index) => {
    void counts.add('key');
    if (index % 3 === 0) counts.add(7 as never).catch(() => {}); // The node rejects this at once.
    return counts.get('key');
  });
  const stale = (await Promise.all(reads)).filter((count, index) => count <= index);
  await counts.close();
  rmSync(dataDir, { recursive: true });
  expect(stale).toEqual([]);
});

test('a write that waits for its disk has no timeout', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'local-calls-'));
  const counts = await serve(sharedCounters(), { dataDir, timeoutMs: 1, log() {} });
  const added = counts.add('key');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  expect(await added).toBe(1);
  await counts.close();
  rmSync(dataDir, { recursive: true });
});
