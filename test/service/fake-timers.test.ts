import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it, jest } from '@jest/globals';
import { sharedMap } from 'maelstate/gossip';
import { createMachine } from 'xstate';
import { serve } from '../../src/service.ts';

afterEach(() => void jest.useRealTimers());

it('a service that is closed under fake timers leaves no timer, and logs nothing later', async () => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });
  const logs: string[] = [];
  const service = await serve(createMachine({}), { log: (text) => logs.push(text) });
  await service.close();
  const timerCount = jest.getTimerCount();
  logs.length = 0;
  await delay(1100);
  expect({ timerCount, logs }).toEqual({ timerCount: 0, logs: [] });
});

it('close() releases the directory of an expired map while the fake timers advance', async () => {
  jest.useFakeTimers();
  const dataDir = mkdtempSync(join(tmpdir(), 'fake-timers-'));
  const service = await serve(sharedMap({ ttlMs: 30_000 }), { dataDir, log: () => {} });
  await service.set('ann', true);
  await jest.advanceTimersByTimeAsync(31_000);
  const closing = service.close();
  await jest.advanceTimersByTimeAsync(1000);
  await closing;
  expect(readdirSync(join(dataDir, 'n0')).filter((name) => name.startsWith('lock'))).toEqual([]);
  rmSync(dataDir, { recursive: true });
}, 30_000);
