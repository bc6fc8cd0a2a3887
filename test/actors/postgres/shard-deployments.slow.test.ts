import { expect, test } from '@jest/globals';
import { assign, createMachine, sendTo } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { expectShares, listIdsOfShard } from '../../support/postgres/shards.ts';

const SHARDS = { shards: 2 };

/** The first process keeps shard 0 when a second one joins. */
const [[receiver, neighbor], [sender, otherSender]] = [listIdsOfShard(0, 2), listIdsOfShard(1, 2)];

/** `credit` and `getDollars` are the only difference between the definitions. */
function createAccount(
  credit: (args: any) => object,
  getDollars: (event: any) => number,
  version?: string,
) {
  return createMachine({
    id: 'account',
    ...(version && { version }),
    context: { dollars: 0, refunds: 0 },
    on: {
      transfer: {
        actions: sendTo(
          ({ event }: any) => ({ machine: 'account', id: event.to }) as never,
          credit as never,
        ),
      },
      credit: {
        actions: assign({ dollars: ({ context, event }) => context.dollars + getDollars(event) }),
      },
      'maelstate.undelivered': {
        actions: assign({ refunds: ({ context }) => context.refunds + 1 }),
      },
    },
  });
}

const inDollars = (version?: string) =>
  createAccount(
    () => ({ type: 'credit', amount: 1 }),
    ({ amount }) => amount,
    version,
  );

const inCents = (version?: string) =>
  createAccount(
    () => ({ type: 'credit', amount: 100, isCents: true }),
    ({ amount, isCents }) => (isCents ? amount / 100 : amount),
    version,
  );

describeOnPostgres('a rolling deployment with shards', () => {
  const postgres = usePostgres();
  const { start, query } = postgres;

  const expectUndelivered = (service: any, ...events: object[]) =>
    eventually(async () => expect(await service.undelivered()).toMatchObject(events));
  const WAITING = { status: 'waiting', problem: expect.stringContaining('earlier definition') };
  const ROLLED_BACK = { status: 'refused', problem: expect.stringContaining('rolled back') };

  /** Acts as if no process had run this version for a minute. */
  const skipRollbackDelay = (version: string) =>
    query(
      `UPDATE @.machines SET lease_until = now() WHERE token = -1 AND header::json->>'machineVersion' = $1`,
      [version],
    );

  /** Starts both definitions, and sends one transfer from the later one to the earlier one. */
  async function startDeployment(earlier: object, later: object) {
    const old = await start({ default: earlier }, SHARDS);
    await old.start(receiver);
    const next = await start({ default: later }, SHARDS);
    await expectShares([old, next], [1, 1]);
    await next.send(sender, { type: 'transfer', to: receiver });
    await expectUndelivered(old, WAITING);
    return { old, next };
  }

  test.each([
    ['the same version', undefined, undefined],
    ['a higher version', '1', '2'],
  ])(
    'holds the events of a later definition with %s until the receiver runs it',
    async (_, before, after) => {
      const { old, next } = await startDeployment(inDollars(before), inCents(after));
      await old.send(neighbor, { type: 'transfer', to: otherSender });
      await expectUndelivered(old, WAITING);
      expect((await next.get(otherSender)).context.dollars).toBe(1);
      await old.close();
      await expectUndelivered(next);
      expect((await next.get(receiver)).context.dollars).toBe(1);
    },
  );

  test('keeps holding them while both definitions restart, and lets other senders through', async () => {
    const { old, next } = await startDeployment(inDollars(), inCents());
    await next.close();
    await old.close();
    const restarted = await start(inDollars(), SHARDS);
    await expectUndelivered(restarted, WAITING);
    await restarted.send(otherSender, { type: 'transfer', to: receiver });
    await expectUndelivered(restarted, WAITING);
    expect((await restarted.get(receiver)).context.dollars).toBe(1);
    await restarted.close();
    const final = await start(inCents(), SHARDS);
    await expectUndelivered(final);
    expect((await final.get(receiver)).context.dollars).toBe(2);
  });

  test('turns them into dead letters after a rollback, even to edited code, without notifying the sender', async () => {
    const { old, next } = await startDeployment(inDollars('1'), inCents('2'));
    await next.close();
    await old.close();
    const edited = createAccount(
      () => ({ type: 'credit', amount: 1 }),
      (event) => Number(event.amount),
      '1',
    );
    const restored = await start({ default: edited }, { ...SHARDS, timeoutMs: 30_000 });
    await expectUndelivered(restored, WAITING);
    await skipRollbackDelay('2');
    await expectUndelivered(restored, ROLLED_BACK);
    expect((await restored.get(receiver)).context.dollars).toBe(0);
    expect((await restored.get(sender)).context.refunds).toBe(0);

    // Resending is the operator's statement that the running definition can have the event.
    expect(await restored.resend()).toBe(1);
    await expectUndelivered(restored);
    expect((await restored.get(receiver)).context.dollars).toBe(100);
  });

  test('holds a dead letter of the later definition again when it is resent', async () => {
    const old = await start(inDollars(), SHARDS);
    await old.close();
    const silent = createMachine({
      id: 'account',
      on: { transfer: inCents().config.on?.['transfer'] as never },
    });
    const next = await start(silent, SHARDS);
    await next.send(sender, { type: 'transfer', to: receiver });
    await expectUndelivered(next, { status: 'refused' });
    await next.close();
    const restored = await start(inDollars(), { ...SHARDS, timeoutMs: 30_000 });
    expect(await restored.resend()).toBe(1);
    await expectUndelivered(restored, WAITING);
  });

  test('remembers at most 100 definitions', async () => {
    await (await start(inDollars(), SHARDS)).close();
    await query(
      `INSERT INTO @.machines (machine, token) SELECT 'account@' || n, -1 FROM generate_series(1, 150) AS n`,
    );
    await start(inCents(), SHARDS);
    const rows = await query(
      `SELECT header FROM @.machines WHERE starts_with(machine, 'account@')`,
    );
    expect(rows).toHaveLength(100);
    expect(rows.filter(({ header }) => header)).toHaveLength(2);
  });
});
