import { afterEach, expect, it, jest } from '@jest/globals';
import { startGateway } from './gateway.ts';

afterEach(() => void jest.useRealTimers());

it('a user goes offline 30 seconds after the last heartbeat', async () => {
  jest.useFakeTimers();
  const gateway = await startGateway({ log() {} });
  await gateway.markOnline('lobby', 'ann');
  const lists: string[][] = [];
  gateway.watchRoom('lobby', (users) => lists.push(users));
  await jest.advanceTimersByTimeAsync(31_000);
  expect(lists).toEqual([['ann'], []]);
  await gateway.close();
});
