import { afterEach, expect, jest, test } from '@jest/globals';
import { Inbox } from '../../../src/actors/host/turns/inbox.ts';
import { ActorInterceptor } from '../../../src/actors/system/actor-interceptor.ts';
import { DataIsolation } from '../../../src/actors/system/effects/data-isolation.ts';
import { CommittedState } from '../../../src/actors/state/committed-state.ts';
import { EffectQueue } from '../../../src/actors/system/effects/effect-queue.ts';
import { ActorTimerScheduler } from '../../../src/actors/system/effects/timer-scheduler.ts';
import { runs } from '../../support/runs.ts';
import { compareSeeds, findDisagreement } from './compare.ts';
import { memoryBackend } from './memory-backend.ts';

/** To run other seeds: `FIRST_SEED=1000 MACHINES=20000 npm run jest -- differential.slow -t random`. */
const FIRST_SEED = Number(process.env['FIRST_SEED'] ?? 1);
const MACHINES = Number(process.env['MACHINES'] ?? runs(100, 1000));

afterEach(() => void jest.restoreAllMocks());

test(
  'random machines behave the same as durable actors and in plain XState',
  async () => {
    expect(await findDisagreement(memoryBackend, FIRST_SEED, MACHINES)).toBeUndefined();
  },
  120_000 + 2000 * MACHINES,
);

test.each<[string, () => unknown]>([
  [
    'forgets subscribers on eviction',
    () => jest.spyOn(CommittedState.prototype, 'share').mockReturnValue(),
  ],
  [
    'loses the events of side effects',
    () => jest.spyOn(Inbox.prototype, 'addEvent').mockReturnValue(),
  ],
  [
    'shares the initial context between actors',
    () => {
      jest
        .spyOn(ActorInterceptor.prototype, 'copyInitialContext')
        .mockImplementation((_, context) => context);
      for (const name of ['beginStep', 'endStep'] as const)
        jest.spyOn(DataIsolation.prototype, name).mockReturnValue();
    },
  ],
  [
    'records no transitions',
    () => jest.spyOn(ActorInterceptor.prototype, 'onMicrostep').mockReturnValue(),
  ],
  [
    'loses timers on restore',
    () => jest.spyOn(ActorTimerScheduler.prototype, 'restore').mockReturnValue(),
  ],
  [
    'runs effects outside the context of their request',
    () => jest.spyOn(EffectQueue.prototype, 'context', 'get').mockReturnValue(undefined as never),
  ],
])('the comparison detects a host that %s', async (_, injectBug) => {
  injectBug();
  expect((await compareSeeds(memoryBackend, 1, 300, false)).failure).toBeDefined();
});

test('the comparison shrinks a failure to a few states and steps', async () => {
  jest.spyOn(ActorTimerScheduler.prototype, 'restore').mockReturnValue();
  const { failure } = await compareSeeds(memoryBackend, 1, 300);
  expect(failure).toMatchObject({ case: expect.stringMatching(/^.{1,500}$/) });
});
