import { expect, test } from '@jest/globals';
import { assign, createMachine, emit } from 'xstate';
import { eventually } from '../../support/wait-until.ts';
import { call } from '../../support/postgres/call.ts';
import { describeOnPostgres } from '../../support/postgres/describe-on-postgres.ts';
import { usePostgres } from '../../support/postgres/postgres-fixture.ts';
import { expectShares, getStatus, listIdsOfShard } from '../../support/postgres/shards.ts';

const chat = createMachine({
  id: 'chat',
  context: { count: 0 },
  on: {
    say: {
      actions: [
        assign({ count: ({ context }) => context.count + 1 }),
        emit(({ context }) => ({ type: 'said', number: context.count, text: 'a\0b' })),
      ],
    },
  },
});

const say = { type: 'say' };

/** The shard that moves when a second process joins. */
const [room] = listIdsOfShard(1, 2);

/** Makes one `watch` request. Returns the numbers that were emitted, and the latest version. */
async function poll(service: any, since?: number) {
  const { changes } = (await call(service, 'POST', '/watch', { id: room, since })).body;
  const emitted = changes.flatMap((change: any) => change.emitted ?? []);
  return { numbers: emitted.map(({ number }: any) => number), version: changes.at(-1).version };
}

describeOnPostgres('a watcher that is between two requests', () => {
  const { start, query } = usePostgres();

  test('misses no emitted event when its shard moves twice', async () => {
    const first = await start(chat, { shards: 2 });
    await first.start(room);
    const { version } = await poll(first);
    await first.send(room, say);
    const second = await start(chat, { shards: 2 });
    await expectShares([first, second], [1, 1]);
    await first.send(room, say);
    await second.close();
    await first.send(room, say);
    expect((await poll(first, version)).numbers).toEqual([1, 2, 3]);
    expect(await query(`SELECT FROM @.messages WHERE starts_with(recipient, 'chat#')`)).toEqual([]);
  });

  test('misses no emitted event when a standby takes over', async () => {
    const [owner, standby] = [await start(chat), await start(chat)];
    await eventually(async () => expect((await getStatus(owner)).service.members).toHaveLength(2));
    await standby.start(room);
    const { version } = await poll(standby);
    for (let count = 0; count < 2; count++) await standby.send(room, say);
    await owner.close();
    expect((await poll(standby, version)).numbers).toEqual([1, 2]);
  });
});
