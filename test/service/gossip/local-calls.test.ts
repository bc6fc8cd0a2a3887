import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import {
  counter,
  defineReplicated,
  request,
  RpcError,
  sharedCounters,
  sharedMap,
} from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import fc from '../../support/fast-check.ts';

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

const someKey = fc.constantFrom<any>('a', 'b', '__proto__', '10', '9', 7);
const someCall = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(fc.constant('set'), someKey, fc.constantFrom(0, 9, 20_000, 80_000)),
  },
  fc.tuple(fc.constantFrom('get', 'delete', 'yield'), someKey),
);

test.each([false, true])('concurrent calls act as if each had waited (disk: %s)', (hasDisk) =>
  fc.assert(
    fc.asyncProperty(fc.array(someCall, { size: 'medium' }), async (calls) => {
      const dataDir = mkdtempSync(join(tmpdir(), 'local-calls-'));
      const map: any = await serve(sharedMap(), { ...(hasDisk && { dataDir }), log() {} });
      const model = new Map();
      const [results, expected]: unknown[][] = [[], []];
      let sets = 0;
      for (const [index, [method, key, length = 0]] of calls.entries()) {
        const value = `${index}`.padEnd(length);
        if (method === 'yield') {
          await Promise.all(results!);
          continue;
        }
        // With a disk, a read waits for the earlier writes, and can then also see later ones.
        const result = map[method](key, value).catch(() => 'rejected');
        results!.push(hasDisk && method === 'get' ? await result : result);
        expected!.push(key === 7 ? 'rejected' : method === 'get' ? model.get(key) : undefined);
        if (method === 'delete') model.delete(key);
        if (method !== 'set' || key === 7) continue;
        model.set(key, value);
        sets++;
      }
      expect(await Promise.all(results!)).toEqual(expected);
      expect(new Map(await map.entries())).toEqual(model);
      const metrics = await (await map.fetch(new Request('http://x/metrics'), () => true)).text();
      expect(Number(/type="set",result="ok"\} (\d+)/.exec(metrics)?.[1] ?? 0)).toBe(sets);
      await map.close();
      rmSync(dataDir, { recursive: true });
    }),
    { numRuns: 15 },
  ),
);

test('concurrent sets share an entry, unless a key was written with a clock that was ahead', async () => {
  const map = await serve(sharedMap(), { log() {} });
  const countEntries = async () => {
    await Promise.all(['a', 'b', 'c'].map((key) => map.set(key, 1)));
    return (await (await map.fetch(new Request('http://x/status'), () => true)).json()).gossip
      .entries;
  };
  expect(await countEntries()).toBe(1);
  jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  await map.set('a', 2);
  jest.restoreAllMocks();
  expect(await countEntries()).toBe(5);
  await map.close();
});
