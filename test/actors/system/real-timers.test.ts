import { afterEach, expect, jest, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { assign, setup } from 'xstate';
import { ActorClock } from '../../../src/actors/postgres/owner/actor-clock.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

afterEach(() => void jest.restoreAllMocks());

function keepBusy(ms: number): void {
  for (const end = performance.now() + ms; performance.now() < end;);
}

test('no timer fires before its delay has passed, however long its step takes', async () => {
  const machine = setup({
    types: { input: {} as { workMs: number; delayMs: number }, context: {} as any },
    delays: { drawn: ({ context }) => context.delayMs },
  }).createMachine({
    id: 'alarm',
    context: ({ input }: any) => input,
    initial: 'set',
    on: { poll: { actions: [] } },
    states: {
      set: {
        entry: assign(({ context }) => (keepBusy(context.workMs), { setAt: performance.now() })),
        after: { drawn: 'ringing' },
      },
      ringing: { entry: assign({ rangAt: () => performance.now() }) },
    },
  });
  const alarms = await serve(machine, { log: () => {} });
  let count = 0;
  const milliseconds = fc.double({ min: 0.1, max: 8, noNaN: true });
  try {
    await fc.assert(
      fc.asyncProperty(milliseconds, milliseconds, async (workMs, delayMs) => {
        const id = `${count++}`;
        let { value, context } = await alarms.start(id, { workMs, delayMs });
        // A request fires an expired timer without waiting for `setTimeout`.
        while (value !== 'ringing') ({ value, context } = await alarms.send(id, { type: 'poll' }));
        expect(context.rangAt - context.setAt).toBeGreaterThanOrEqual(delayMs);
      }),
      { numRuns: runs(60) },
    );
  } finally {
    await alarms.close();
  }
});

test("the PostgreSQL clock's maximum lag covers any latency, and it notices a suspension", () => {
  const duration = fc.double({ min: 0, max: 300, noNaN: true });
  const round = fc.record({
    requestMs: duration,
    responseMs: duration,
    suspendedMs: fc.constantFrom(0, 0, 7_200_000),
  });
  fc.assert(
    fc.property(fc.array(round, { minLength: 1 }), fc.integer(), (rounds, skewMs) => {
      let [serverTime, uptime] = [1.7e12, 0];
      const pass = (ms: number) => ((serverTime += ms), (uptime += ms));
      jest.spyOn(performance, 'now').mockImplementation(() => uptime);
      jest.spyOn(Date, 'now').mockImplementation(() => Math.floor(serverTime + skewMs));
      const maxRequestMs = Math.max(...rounds.map(({ requestMs }) => requestMs));
      let clock: ActorClock | undefined;
      for (const { requestMs, responseMs, suspendedMs } of rounds) {
        const sentAt = clock?.now() ?? uptime;
        pass(requestMs);
        const response = serverTime;
        pass(responseMs);
        clock?.synchronize(sentAt, response);
        clock ??= new ActorClock({ seq: 0, header: null, clock: 0, serverTime: response, sentAt });
        serverTime += suspendedMs;
        expect(clock.mayBeStale).toBe(suspendedMs > 0);
        if (clock.mayBeStale) continue;
        const lagMs = serverTime - clock.now();
        expect(clock.getMaxLagMs()).toBeGreaterThanOrEqual(lagMs - 0.01);
        expect(clock.getMaxLagMs()).toBeLessThan(lagMs + maxRequestMs + 5);
      }
    }),
    { numRuns: runs(300) },
  );
});
