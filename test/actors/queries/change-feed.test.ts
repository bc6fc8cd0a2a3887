import { expect, test } from '@jest/globals';
import { assign, createMachine } from 'xstate';
import { ChangeFeed } from '../../../src/actors/queries/change-feed.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

const counter = createMachine({
  context: { count: 0 },
  on: { add: { actions: assign({ count: ({ context }) => context.count + 1 }) } },
});

/** Creates a change feed for a counter actor that has received `events` events. */
async function createFeed(events: number) {
  const fixture = new ActorHostFixture(counter);
  const changes = new ChangeFeed(counter, (id) => fixture.disk.get(id));
  const add = async () => {
    await fixture.send('a', { type: 'add' });
    changes.add('a', fixture.disk.get('a') as PersistedActor);
  };
  for (let event = 0; event < events; event++) await add();
  const after = async (version: number) => {
    const { changes: newChanges } = await changes.after('a', version);
    return newChanges.map(({ context }) => (context as { count: number }).count);
  };
  return { add, after };
}

test('ChangeFeed returns the changes after a version, and waits if there are none', async () => {
  const { add, after } = await createFeed(3);
  expect(await after(0)).toEqual([1, 2, 3]);
  expect(await after(2)).toEqual([3]);
  const next = after(3);
  await add();
  expect(await next).toEqual([4]);
});

test('ChangeFeed retains only the latest 1,000 changes', async () => {
  const { after } = await createFeed(1005);
  const retained = await after(2);
  expect(retained).toHaveLength(1000);
  expect(retained.at(-1)).toBe(1005);
});

test('ChangeFeed reports a deleted actor whose changes it no longer has', async () => {
  const changes = new ChangeFeed(counter, () => undefined);
  expect(await changes.latest([['a', 5]])).toEqual({ changes: [], gone: ['a'] });
  expect(await changes.after('a', 5)).toEqual({ changes: [], hasEnded: true });
});

/** Creates a change feed whose actor `a` the test writes directly. Its context is `{ note }`. */
function createWritableFeed() {
  let current: PersistedActor | undefined;
  const feed = new ChangeFeed(counter, () => current);
  const write = (beganAt: number, version: number, note: string, emitted?: string) => {
    const snapshot = { status: 'active', value: {}, context: { note } };
    const text = JSON.stringify({ snapshot, timers: [] });
    feed.add('a', (current = { beganAt, version, status: 'active', value: {}, text }), emitted);
  };
  const remove = () => feed.add('a', (current = undefined));
  const read = async (since: number) =>
    JSON.stringify([await feed.after('a', since), await feed.latest([['a', since]])]);
  return { feed, write, remove, read };
}

test('ChangeFeed stops replaying a deleted actor once its ID is reused', async () => {
  const { feed, write, remove, read } = createWritableFeed();
  write(10, 11, 'first');
  write(10, 12, 'secret');
  remove();
  expect(await read(11)).toContain('secret');
  write(20, 21, 'second');
  expect(await feed.after('a', 11)).toEqual({ changes: [], hasEnded: true });
  expect(await feed.latest([['a', 11]])).toEqual({ changes: [], gone: ['a'] });
  for (const since of [0, 10.5, 20.5]) expect(await read(since)).not.toContain('secret');
  remove();
  for (const since of [10.5, 11, 20.5]) expect(await read(since)).not.toContain('secret');
});

test('ChangeFeed erases the changes of deleted actors only', async () => {
  const { feed, write, remove, read } = createWritableFeed();
  write(10, 11, 'secret');
  write(10, 12, 'last');
  feed.eraseDeleted();
  expect(await read(10.5)).toContain('secret');
  remove();
  feed.eraseDeleted();
  expect(await feed.after('a', 10.5)).toEqual({ changes: [], hasEnded: true });
});

test('ChangeFeed counts emitted events toward its size limit', async () => {
  const { feed, write } = createWritableFeed();
  for (let version = 1; version <= 10; version++) write(0, version, '', 'x'.repeat(900_000));
  expect((await feed.after('a', 0)).changes.map(({ version }) => version)).toEqual([7, 8, 9, 10]);
});

test('ChangeFeed reports an actor once if a request repeats its ID', async () => {
  const { feed, write } = createWritableFeed();
  write(10, 11, 'first');
  const { changes } = await feed.latest(Array.from({ length: 3 }, () => ['a', 0]));
  expect(changes).toHaveLength(1);
});

const listEmitted = async (feed: ChangeFeed, since: number) =>
  (await feed.after('a', since)).changes.map(({ emitted }) => emitted);

test('ChangeFeed retains the changes of a watched actor while many other actors change', async () => {
  const { feed, write } = createWritableFeed();
  write(10, 11, '');
  await feed.after('a', undefined);
  for (const version of [12, 13]) write(10, version, '', `e${version}`);
  const other = { version: 1, status: 'active', value: {}, text: '{}' };
  for (let id = 0; id < 3000; id++) feed.add(`${id}`, other);
  expect(await listEmitted(feed, 11)).toEqual(['e12', 'e13']);
  expect(feed.exportWatched()?.changes.map(({ id }) => id)).toEqual(['a', 'a', 'a']);
});

test('ChangeFeed erases the changes that it imported once their actor is deleted', async () => {
  const [previous, next] = [createWritableFeed(), createWritableFeed()];
  previous.write(10, 11, 'secret', 'first');
  expect(previous.feed.exportWatched()).toBeUndefined();
  await previous.read(0);
  next.feed.importWatched(JSON.parse(JSON.stringify(previous.feed.exportWatched())));
  next.write(10, 12, '', 'second');
  expect(await listEmitted(next.feed, 10.5)).toEqual(['first', 'second']);
  next.remove();
  next.feed.eraseDeleted();
  expect(await next.read(10.5)).not.toContain('secret');
});
