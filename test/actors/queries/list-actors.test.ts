import { expect, test } from '@jest/globals';
import { createMachine, fromCallback, fromPromise } from 'xstate';
import { listActors, listAfter } from '../../../src/actors/queries/list-actors.ts';
import { VersionedMap } from '../../../src/replication/collections/versioned-map.ts';
import type { PersistedActor } from '../../../src/actors/state/persisted-actor.ts';
import { WAITS_FOR_FIX } from '../../../src/actors/state/states.ts';
import { ActorHostFixture, flushPromises } from '../../support/actors/actor-host-fixture.ts';

const machine = createMachine({ id: 'lamp', initial: 'off', states: { off: {}, on: {} } });

test('listActors pages return every actor once in ID order, regardless of creation order', async () => {
  const ids = Array.from({ length: 100 }, (_, index) => String((index * 37) % 100));
  const actors = ids.map((id, index): [string, PersistedActor] => {
    return [id, { version: 1, status: 'active', value: index % 2 ? 'on' : 'off', text: '{}' }];
  });
  for (const state of [undefined, 'on']) {
    const listed: string[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const query = { after, limit: 7, ...(state !== undefined && { state }) };
      const rest = listAfter(VersionedMap.of(actors), after);
      const page = (await listActors(machine, rest, query, 0)) as {
        actors: { id: string }[];
        next?: string;
      };
      expect(page.actors.length).toBeLessThanOrEqual(7);
      listed.push(...page.actors.map(({ id }) => id));
      after = page.next;
    }
    const expected = actors.filter(([, { value }]) => state === undefined || value === state);
    expect(listed).toEqual(expected.map(([id]) => id).toSorted());
  }
});

test('listActors ends a page early when the contexts exceed the response size limit', async () => {
  const text = JSON.stringify({ snapshot: { context: { note: 'x'.repeat(200_000) } }, timers: [] });
  const persisted: PersistedActor = {
    version: 1,
    status: 'active',
    value: 'on',
    text,
    beganAt: 0,
    changedAt: 0,
  };
  const actors = ['1', '2', '3', '4'].map((id): [string, PersistedActor] => [id, persisted]);
  const page = await listActors(machine, actors, { with: 'context' }, 0);
  const timestamp = '1970-01-01T00:00:00.000Z';
  expect(page).toMatchObject({
    next: '3',
    actors: [{ id: '1', beganAt: timestamp, changedAt: timestamp, context: {} }, {}, {}],
  });
});

const packed =
  '[{"snapshot":1},{"sessionId":2,"context":3},"a",{"since":4},["Date","2026-12-21T00:00:00.000Z"]]';

test.each([
  [{ customer: 'ann' }, ['1']],
  [{ 'address.city': 'Rome' }, ['1', '2']],
  [{ 'address.city': 'Rome', customer: 'bob' }, ['2']],
  [{ items: 'tea' }, ['1']],
  [{ 'items.name': 'ink "blue"' }, ['2']],
  [{ count: '3' }, ['1']],
  [{ customer: 'an' }, []],
  [{ 'customer.name': 'ann' }, []],
  [{ toString: 'x' }, []],
  [{ '*': 'Rome' }, ['1', '2']],
  [{ '*': 'ink "blue"' }, ['2']],
  [{ 'address.*': 'ann' }, []],
  [{ '*.city': 'Rome' }, ['1', '2']],
  [{ '*.street': 'Rome' }, []],
  [{ since: '2026-12-21T00:00:00.000Z' }, ['3']],
])('listActors filters by the context %j', async (context, expected) => {
  const address = { city: 'Rome' };
  const contexts = [
    { customer: 'ann', address, items: ['tea', 'ink'], count: 3 },
    { customer: 'bob', address, items: [{ name: 'ink "blue"' }] },
  ];
  const texts = contexts.map((actorContext) =>
    JSON.stringify({ snapshot: { context: actorContext }, timers: [] }),
  );
  const actors = [...texts, packed].map((text, index): [string, PersistedActor] => {
    return [String(index + 1), { version: 1, status: 'active', value: 'on', text }];
  });
  const { actors: found } = (await listActors(machine, actors, { context }, 0)) as {
    actors: { id: string }[];
  };
  expect(found.map(({ id }) => id)).toEqual(expected);
});

test('listActors includes the change time and a context excerpt on request', async () => {
  const text = JSON.stringify({ snapshot: { context: { note: 'x'.repeat(1000) } }, timers: [] });
  const persisted: PersistedActor = {
    version: 1,
    status: 'active',
    value: 'on',
    text,
    changedAt: 1000,
  };
  const found = { id: '1', value: 'on', status: 'active' };
  expect(await listActors(machine, [['1', persisted]], {}, 0)).toEqual({ actors: [found] });
  const excerpt = expect.stringMatching(/^\{"note":"x{91}…$/);
  const changedAt = '1970-01-01T00:00:01.000Z';
  expect(await listActors(machine, [['1', persisted]], { with: 'excerpt' }, 0)).toEqual({
    actors: [{ ...found, changedAt, excerpt }],
  });
});

test('listActors reports an actor as stuck only if a promise has run for 10 minutes or started 5 times', async () => {
  const never = fromPromise(() => new Promise(() => {}));
  const listening = { invoke: { src: fromCallback(() => {}) } };
  const calling = { invoke: { src: never } };
  const states = { idle: { on: { call: 'calling', listen: 'listening' } }, calling, listening };
  const fixture = new ActorHostFixture(createMachine({ id: 'one', initial: 'idle', states }));
  const stuck = async () => {
    return await listActors(fixture.machine, fixture.disk, { status: 'stuck' }, fixture.now);
  };
  await fixture.send('1', { type: 'call' });
  await fixture.send('2', { type: 'listen' });
  await fixture.pass(600_000);
  expect(await stuck()).toEqual({ actors: [] });
  await fixture.pass(1000);
  const running = [{ id: '0.one.calling', beganAt: expect.any(String), times: 1 }];
  const found = { id: '1', value: 'calling', status: 'active', running };
  expect(await stuck()).toEqual({ actors: [found] });

  await fixture.end('1');
  await fixture.send('3', { type: 'call' });
  for (let times = 1; times < 5; times++) {
    expect(await stuck()).toEqual({ actors: [] });
    fixture.restart();
    await fixture.pass(1);
    await flushPromises();
  }
  expect(await stuck()).toMatchObject({ actors: [{ id: '3', running: [{ times: 5 }] }] });
});

test('listActors reports enough waiting actors to fill the page and start the next one, if 1,000 keep failing', async () => {
  const waits = `${WAITS_FOR_FIX}not loaded`;
  const actor: PersistedActor = { version: 1, status: 'active', value: 'on', text: '{}', waits };
  const ids = Array.from({ length: 2000 }, (_, index) => `${1000 + index}`);
  const actors = ids.map((id): [string, PersistedActor] => [id, actor]);
  const reported: string[] = [];
  const query = { status: 'active', ignoresErrorWaits: true, limit: 5 };
  await listActors(machine, actors, query, 0, (id) => reported.push(id));
  expect(reported).toEqual(ids.slice(0, 1000 + 5 + 1));
});
