import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { assign, createMachine, setup } from 'xstate';
import actorStore, { type ActorsState } from '../../../src/actors/store/actors.ts';
import { CLIENT_HEADER, NUMBER_HEADER } from '../../../src/service/common/headers.ts';
import { INTERVAL_MS } from '../../../src/actors/store/erasure.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { serve } from 'maelstate/service';

const { service } = actorStore;
const { initial } = service as { initial: ActorsState };

/** Applies a `keep` command at the given time and store version, and returns the new state. */
const applyKeep = (state: ActorsState, command: object, now = 0, version = 3): ActorsState =>
  service.apply(state, { type: 'keep', token: 0, changes: [], ...command }, { now, version })
    .state as ActorsState;

/** Fires the store's next timer and returns the new state. */
const fireTimer = (state: ActorsState): ActorsState => {
  const now = service.dueAt(state);
  return service.ring(state, { now, version: 3 }).state as ActorsState;
};

/** The time of the first deletion, in milliseconds since the Unix epoch. */
const DELETED_AT = 1_800_000_000_000;

const getStoredKey = (id: string) => JSON.stringify([id, 'k1']);
const createChange = (id: string, actor?: object) => ({
  changes: [{ id, actor, key: getStoredKey(id), asked: 'a' }],
});
const withTwoActors = applyKeep(
  applyKeep(initial, createChange('ann', {})),
  createChange('bob', {}),
);

test('the idempotency keys of a deleted actor are retained for 8 hours and erased within 24 hours', () => {
  const deleted = applyKeep(withTwoActors, createChange('ann'), DELETED_AT);
  const first = fireTimer(deleted);
  expect(first.erasure?.keys).toEqual({ [getStoredKey('ann')]: 'a' });
  expect(service.dueAt(first)).toBe(DELETED_AT + 1000 + INTERVAL_MS);
  const second = fireTimer(first);
  expect(JSON.stringify(service.save(second))).not.toContain('ann');
  expect(second.keys.get(getStoredKey('bob'))).toBe('a');
  expect(service.dueAt(second)).toBe(Infinity);
  expect(second.erasure?.doneAt).toBeLessThan(DELETED_AT + 24 * 3600 * 1000);
});

test('store version 7 retains a digest of a key that an earlier version set aside', () => {
  const first = fireTimer(applyKeep(withTwoActors, createChange('ann'), DELETED_AT));
  const second = service.ring(first, { now: service.dueAt(first), version: 7 })
    .state as ActorsState;
  expect(JSON.stringify(service.save(second))).not.toContain('ann');
  expect(second.keys.get('["","QON2qP8uyQgidL6rgfrBFE"]')).toBe('a');
});

test('erasure preserves the idempotency keys of an actor that was recreated', () => {
  const recreated = applyKeep(fireTimer(applyKeep(withTwoActors, createChange('ann'))), {
    changes: [{ id: 'ann', actor: {} }],
  });
  expect(fireTimer(recreated).earlierKeys.get(getStoredKey('ann'))).toBe('a');
});

test('data of actors that an earlier store version deleted is erased after the cluster upgrades', () => {
  const { erasure, ...earlier } = applyKeep(
    applyKeep(withTwoActors, createChange('ann')),
    {},
    0,
    2,
  );
  expect(service.dueAt(earlier)).toBe(Infinity);
  const next = applyKeep(earlier, { changes: [{ id: 'bob', actor: {} }] }, DELETED_AT);
  expect(erasure).toBeDefined();
  expect(JSON.stringify(service.save(fireTimer(fireTimer(next))))).not.toContain('ann');
});

test('deletions share the next erasure, and store version 2 schedules no erasure', () => {
  const first = fireTimer(applyKeep(withTwoActors, createChange('ann'), DELETED_AT));
  const later = applyKeep(first, createChange('bob'), DELETED_AT + 2000);
  expect(service.dueAt(later)).toBe(DELETED_AT + 1000 + INTERVAL_MS);
  expect(applyKeep(initial, createChange('ann'), DELETED_AT, 2).erasure).toBeUndefined();
});

test('the idempotency key of an unhandled event is stored, and is erased if no actor has that ID', () => {
  const untaken = ['ann', 'eve'].map((id) => ({ key: getStoredKey(id), asked: '!a' }));
  const next = applyKeep(applyKeep(initial, createChange('ann', {})), { untaken }, DELETED_AT);
  expect(next.keys.get(getStoredKey('eve'))).toBe('!a');
  const erased = JSON.stringify(service.save(fireTimer(fireTimer(next))));
  expect(erased).not.toContain('eve');
  expect(erased).toContain('!a');
  // Earlier releases ignore `untaken`, so storing the key at version 2 would make the nodes
  // diverge.
  expect(applyKeep(initial, { untaken }, DELETED_AT, 2).keys.size).toBe(0);
});

const dataDir = mkdtempSync(join(tmpdir(), 'erase-'));
afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

/** Starts over if a file disappears during the scan, because its data may now have another name. */
function findFilesContaining(text: string, retriesLeft = 10): string[] {
  try {
    return readdirSync(dataDir, { recursive: true, withFileTypes: true })
      .filter(
        (file) => file.isFile() && readFileSync(join(file.parentPath, file.name)).includes(text),
      )
      .map(({ name }) => name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || retriesLeft === 0) throw error;
    return findFilesContaining(text, retriesLeft - 1);
  }
}

test("an erase request removes a deleted actor's data from every file, but its keys still deduplicate", async () => {
  const guest = setup({
    types: { context: {} as { mail: string }, input: {} as { mail: string } },
  }).createMachine({
    id: 'guest',
    context: ({ input }) => input,
    on: { move: { actions: assign({ mail: ({ event }) => event['mail'] as string }) } },
  });
  const guests = await serve(guest, { dataDir, log: () => {} });
  await guests.start('ann@example.org', { mail: 'ann@example.org' });
  await guests.start('bob@example.org', { mail: 'bob@example.org' });
  writeFileSync(join(dataDir, 'n0/log.damaged-at-9'), 'ann@example.org');
  expect(findFilesContaining('ann@')).toContain('log');
  const move = (id: string, mail: string) =>
    guests.send(id, { type: 'move', mail }, { key: 'key-of-ann@' });
  await guests.start('reused', { mail: '' });
  for (const id of ['ann@example.org', 'reused']) {
    await move(id, 'ann@example.com');
    for (const _ of ['stop', 'delete']) await guests.end(id);
  }
  await guests.start('reused', { mail: '' });
  const headers = { [CLIENT_HEADER]: 'test', [NUMBER_HEADER]: '1' };
  const request = new Request('http://guests/erase', { method: 'POST', headers, body: '{}' });
  expect(await (await guests.fetch(request, () => true)).json()).toEqual({ type: 'erase_ok' });
  for (
    let attemptsLeft = 100;
    attemptsLeft > 0 && findFilesContaining('ann@').length > 0;
    attemptsLeft--
  )
    await delay(50);
  expect(findFilesContaining('ann@')).toEqual([]);
  expect(findFilesContaining('bob@')).toContain('log');
  await expect(move('ann@example.org', 'ann@example.com')).rejects.toThrow('since been deleted');
  await expect(move('reused', 'ann@example.com')).rejects.toThrow('since been replaced');
  expect(await move('reused', 'eve@example.com')).toMatchObject({ taken: true });
  await guests.close();
});

test.each([
  ['does not handle', {}, 'event'],
  ['Cannot persist', { actions: assign({ fee: () => new WeakMap() }) }, 'event'],
  ['not found', {}, 'PUT'],
] as const)(
  'the rejection "%s" is stored without the actor ID, and repeated with it',
  async (reason, hello, createOn) => {
    const id = 'ann@example.com';
    const machine = createMachine({ id: 'user', on: { hello } } as never);
    const fixture = new ActorHostFixture(machine, { createOn });
    const from = { machine: 'user', id: 'bob', sessionId: 'x' };
    const delivery = { id, from, key: 's.1', stream: 's', number: 1, hops: 1 };
    const deliver = (): Promise<{ refused?: string }> =>
      fixture.host.serve({ type: 'receive', ...delivery, packed: pack({ type: 'hello' }) });
    const { refused } = await deliver();
    expect(refused).toMatch(new RegExp(`${id}.*${reason}`));
    expect(await deliver()).toMatchObject({ refused });
    const stored = fixture.state.arrived.get('s')?.refused[1];
    expect(stored).toContain(reason);
    expect(stored).not.toContain(id);
  },
);
