import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, expect, it, jest } from '@jest/globals';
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
