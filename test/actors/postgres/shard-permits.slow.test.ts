import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { createMachine, fromPromise } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { expectShares, listIdsOfShard } from '../../support/postgres/shards.ts';

const SHARDS = { shards: 2 };

/** The first process keeps shard 0 when a second one joins. */
const [staying, moving] = [listIdsOfShard(0, 2), listIdsOfShard(1, 2)];

/** Creates a machine whose calls ignore the abort signal and run until the test finishes them. */
function createJobs(limit: { concurrency: number; timeoutMs?: number }) {
  const calls: { id: string; signal: AbortSignal; finish(): void }[] = [];
  const work = fromPromise<void, string>(
    ({ input: id, signal }) => new Promise((finish) => calls.push({ id, signal, finish })),
  );
  const machine = createMachine(
    {
      id: 'job',
      initial: 'busy',
      states: {
        busy: {
          invoke: { src: 'work', input: ({ self }) => self.id, onDone: 'idle', onError: 'idle' },
          on: { cancel: 'idle' },
        },
        idle: {},
      },
    },
    { actors: { work } },
  );
  const expectCalls = (ids: unknown[]) =>
    eventually(async () => expect(calls.map(({ id }) => id)).toEqual(ids));
  return { module: { default: machine, limits: { work: limit } }, calls, expectCalls };
}

describeOnPostgres('a concurrency limit with shards', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;

  /** Waits until the processes have stored these totals, so each has asked for its permits. */
  const expectPermits = (running: number, waiting: number) =>
    eventually(async () =>
      expect(
        await query(
          `SELECT sum(running)::int AS running, sum(waiting)::int AS waiting FROM @.permits`,
        ),
      ).toEqual([{ running, waiting }]),
    );

  test('counts a call until it settles, after its shard has moved', async () => {
    const { module, calls, expectCalls } = createJobs({ concurrency: 1 });
    const first = await start(module, SHARDS);
    await first.start(moving[0]);
    await expectCalls([moving[0]]);
    await first.start(staying[0]);
    await expectShares([first, await start(module, SHARDS)], [1, 1]);
    await expectPermits(1, 2);
    expect(calls.map(({ signal }) => signal.aborted)).toEqual([true]);

    calls[0]?.finish();
    await expectPermits(1, 1);
    expect(calls).toHaveLength(2);
    expect((await first.get(moving[0])).value).toBe('busy');
  });

  test('counts a call until its timeout, after its shard has moved', async () => {
    const { module, calls, expectCalls } = createJobs({ concurrency: 1, timeoutMs: 2000 });
    const first = await start(module, SHARDS);
    await first.start(moving[0]);
    await expectCalls([moving[0]]);
    await start(module, SHARDS);
    await first.waitFor(moving[0], 'idle');
    await first.start(staying[0]);
    await eventually(async () => expect(calls.at(-1)?.id).toBe(staying[0]));
  });

  test('frees the permits of a process that has shut down', async () => {
    const { module, calls, expectCalls } = createJobs({ concurrency: 1 });
    const first = await start(module, SHARDS);
    await first.start(staying[0]);
    await expectCalls([staying[0]]);
    await expectShares([first, await start(module, SHARDS)], [1, 1]);
    await first.close();
    await expectCalls([staying[0], staying[0]]);
    expect(calls.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  });

  test('passes a free permit to another shard of the process without a query', async () => {
    const { module, calls, expectCalls } = createJobs({ concurrency: 1 });
    const service = await start(module, SHARDS);
    const ids = [staying[0], moving[0], staying[1]];
    for (const id of ids) await service.start(id);
    await expectPermits(1, 2);
    calls[0]?.finish();
    await new Promise(setImmediate);
    expect(calls).toHaveLength(2);
    await service.send(moving[0], { type: 'cancel' });
    await expectCalls(ids);
  });

  test('passes a free permit to another process whose promise was due much earlier', async () => {
    const { module, calls, expectCalls } = createJobs({ concurrency: 1 });
    const first = await start(module, SHARDS);
    await expectShares([first, await start(module, SHARDS)], [1, 1]);
    await first.start(staying[0]);
    await expectCalls([staying[0]]);
    await first.start(moving[0]);
    await expectPermits(1, 1);
    await delay(1100);
    await first.start(staying[1]);
    await expectPermits(1, 2);
    await first.get(staying[1]); // This query follows the request for a permit on its connection.
    calls[0]?.finish();
    await expectPermits(1, 1);
    await eventually(async () => expect(calls[1]?.id).toBe(moving[0]));
  });
});
