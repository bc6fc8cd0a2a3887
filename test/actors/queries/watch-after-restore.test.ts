import { expect, test } from '@jest/globals';
import { ActorReader, type ActorStore } from '../../../src/actors/backend/actor-reader.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';
import { notes } from '../../support/actors/note-machines.ts';

/** Returns the stored records of an actor whose count is 1, 2, and 3. */
async function createRecords() {
  const fixture = new ActorHostFixture(notes);
  const sendNote = async () => {
    await fixture.send('a', { type: 'note' });
    return fixture.disk.get('a') as PersistedActor;
  };
  return [await sendNote(), await sendNote(), await sendNote()] as const;
}

/** Creates the reader of a node that has `local`, and has `committed` after a linearizable read. */
function createReader(local: PersistedActor, committed: PersistedActor) {
  const actors = new Map([['a', local]]);
  const latest = async () => ({ actors: actors.set('a', committed) });
  const store = { state: { actors }, latest, now: () => 0 } as unknown as ActorStore;
  const settings = { name: 'notes', machine: notes, module: {}, history: { events: 0, bytes: 0 } };
  const owner = { execute: async () => ({}), getDispatcher: () => undefined };
  const reader = new ActorReader(settings, store, owner, () => {});
  reader.changeFeed.stop(); // Long polls return immediately.
  return reader;
}

const watch = (local: PersistedActor, committed: PersistedActor, since: number) =>
  createReader(local, committed).handle({ type: 'watch', id: 'a', since, msg_id: 1 });

test('a watch from a version that a restore has discarded returns the current state', async () => {
  const [first, , third] = await createRecords();
  expect(await watch(first, first, third.version)).toMatchObject({
    changes: [{ version: first.version, context: { count: 1 } }],
  });
});

test('a watch on a node that lags behind never returns a state that the watcher has passed', async () => {
  const [first, second, third] = await createRecords();
  expect(await watch(first, second, second.version)).toMatchObject({ changes: [] });
  expect(await watch(first, third, second.version)).toMatchObject({
    changes: [{ context: { count: 3 } }],
  });
});

test('a poll marks a lower version as restored, unless its node only lags behind', async () => {
  const [first, second] = await createRecords();
  const poll = (committed: PersistedActor) =>
    createReader(first, committed).handle({
      type: 'latest',
      since: [['a', second.version]],
      msg_id: 1,
    });
  expect(await poll(first)).toMatchObject({
    changes: [['a', { context: { count: 1 }, isRestored: true }]],
  });
  expect(await poll(second)).toMatchObject({ changes: [] });
});
