import { afterEach, expect, it, jest } from '@jest/globals';
import { serve } from 'maelstate/service';
import presence from './presence.ts';

afterEach(() => void jest.useRealTimers());

it('a user goes offline 30 seconds after the last ping', async () => {
  jest.useFakeTimers();
  const service = await serve(presence, { log() {} });
  await service.ping({ user: 'ann' });
  const lists = service.watch({ type: 'list' });
  expect((await lists.next()).value).toEqual({ users: ['ann'] });
  await jest.advanceTimersByTimeAsync(31_000);
  expect((await lists.next()).value).toEqual({ users: [] });
  await service.close();
});
