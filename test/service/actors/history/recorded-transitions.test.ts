import { afterEach, expect, jest, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import { and, assign, createMachine, enqueueActions, fromPromise, raise, sendTo } from 'xstate';
import { draw, seeded } from '../../../../src/node/api/random.ts';
import { describeHistory } from '../../../../src/service/actors/queries/describe-history.ts';
import type { HistoryRecord } from '../../../../src/service/actors/history/history-store.ts';
import { RaftBackend } from '../../../../src/service/actors/raft/raft-backend.ts';
import { ActorHostFixture } from '../../../support/actors/actor-host-fixture.ts';

afterEach(() => void jest.restoreAllMocks());

/** Converts a record to the format of releases that recorded no transitions. */
const toOldRecord = (record: HistoryRecord) => ({
  ...record,
  events: record.events.replace('"taken"', '"unused"'),
});

test('the digest and the transition positions of a stored entry never change', async () => {
  const config = {
    id: 'order',
    initial: 'new',
    on: { cancel: '.closed' },
    states: {
      new: { always: 'open', on: { skip: 'closed' } },
      open: {
        initial: 'v1.0',
        onDone: 'paying',
        on: { 'admin.*': {} },
        states: {
          'v1.0': { on: { pay: [{ guard: and(['no']) }, { target: 'ready', actions: 'note' }] } },
          ready: { type: 'final' },
        },
      },
      paying: { after: { 5: 'closed' }, invoke: { src: 'pay', onDone: 'closed' }, on: { x: {} } },
      closed: {},
    },
  };
  // The digest covers source code, which the test's compiler could reformat. A bound function has none.
  const guards = { no: Boolean.bind(undefined, false) };
  const actors = { pay: fromPromise(() => new Promise(() => {})) };
  const fixture = new ActorHostFixture(createMachine(config as never, { guards, actors }));
  await fixture.start('a');
  await fixture.send('a', { type: 'admin.ignored' });
  await fixture.send('a', { type: 'pay' });
  await fixture.pass(5);
  await fixture.send('a', { type: 'cancel' });
  expect(fixture.changes.map(({ happened = '' }) => JSON.parse(happened))).toMatchObject(
    [[2], [6, 4], [9], [0]].map((taken) => ({ digest: 'z1xdz3pp', taken })),
  );
});

test('a step that throws records no transitions', async () => {
  const entry = assign(() => JSON.parse(''));
  const states = { a: { after: { 5: 'b' } }, b: { always: 'c' }, c: { entry } };
  const actors = startActors(createMachine({ initial: 'a', states }));
  await actors.start('a');
  await actors.pass(10);
  const { entries } = await actors.history('a');
  expect(entries.at(-1)).toMatchObject({ status: 'error', transitions: [] });
});

test.each([
  ['a request', []],
  ['the initial step', [raise({ type: 'go' })]],
])('the history omits a transition that another region preempts in %s', async (_, entry) => {
  const createRegion = (go: string) => ({ initial: 'a', on: { go }, states: { a: {}, b: {} } });
  const states = { first: createRegion('#closed'), second: createRegion('.b') };
  const open = { type: 'parallel', entry, states } as never;
  const actors = startActors(
    createMachine({ initial: 'open', states: { open, closed: { id: 'closed' } } }),
  );
  await actors.start('1');
  await actors.send('1', { type: 'go' });
  const { entries } = await actors.history('1');
  expect(entries.flatMap(({ transitions }) => transitions)).toMatchObject([
    { targets: ['closed'] },
  ]);
});

/** Runs a random machine, and returns how often its functions were called by the reads that follow. */
async function countCallsOfReads(seed: number): Promise<number> {
  let random = seeded(seed);
  const pick = <T>(...items: T[]): T => {
    const { value: fraction, random: next } = draw(random);
    random = next;
    return items[Math.floor(fraction * items.length)] as T;
  };
  let calls = 0;
  const spy = (result?: unknown) => (): any => {
    calls++;
    return result;
  };
  const action = () =>
    pick<unknown>(
      spy(),
      assign(spy({})),
      enqueueActions(spy()),
      sendTo('child', spy({ type: 'go' })),
      { type: 'named', params: spy() },
    );
  const transition = () => ({
    guard: pick<unknown>(spy(true), spy(false), and([spy(true)])),
    target: pick('a', 'b', 'c', 'a', 'b', 'c', 'end', undefined),
    actions: action(),
  });
  const state = () => ({
    tags: 'open',
    exit: action(),
    on: { go: [transition(), transition()], [pick('*', 'other')]: transition() },
    ...pick<object>({ after: { soon: transition() } }, { always: { guard: spy(false) } }),
  });
  const child = createMachine({
    context: spy({}),
    on: { go: { guard: spy(true), actions: spy() } },
  });
  const config = {
    context: spy({ customer: 'ann' }),
    output: spy(),
    invoke: { id: 'child', src: child, input: spy() },
    initial: 'a',
    states: { a: state(), b: state(), c: state(), end: { type: 'final', entry: spy() } },
  };
  const actors = startActors(createMachine(config as never, { delays: { soon: spy(3_600_000) } }));
  await actors.start('1');
  for (let step = 0; step < 6; step++)
    await (pick(true, false)
      ? actors.send('1', { type: pick('go', 'other') })
      : actors.pass(3_700_000));
  await actors.pass(10);
  if (pick(true, false)) await actors.restart();
  calls = 0;
  await actors.get('1');
  for (const filter of [{}, { tag: 'open' }, { state: 'a' }, { context: { customer: 'ann' } }])
    for await (const { id } of actors.list(filter)) await actors.history(id);
  return calls;
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'reading actors, lists, and histories calls no function of the machine (seed %i)',
  async (seed) => expect(await countCallsOfReads(seed)).toBe(0),
);

test('counting the calls of reads detects a history that is replayed', async () => {
  const { readHistory } = RaftBackend.prototype;
  jest.spyOn(RaftBackend.prototype, 'readHistory').mockImplementation(async function (
    this: RaftBackend,
    ...args
  ) {
    return (await readHistory.apply(this, args)).map(toOldRecord);
  });
  expect(await countCallsOfReads(1)).toBeGreaterThan(0);
});

test('an entry of an earlier release is replayed at its time, with real randomness', async () => {
  const drawn = new Set<unknown>();
  const guard = () => {
    drawn.add(Math.random()).add(crypto.getRandomValues(new BigUint64Array(1))[0]);
    return drawn.size === 2 || Date.now() === 0;
  };
  const states = { a: { on: { go: { guard, target: 'b' } } }, b: {} };
  const fixture = new ActorHostFixture(createMachine({ initial: 'a', states }));
  await fixture.send('1', { type: 'go' });
  const records = fixture.changes.map(({ actor, happened }) =>
    toOldRecord({ actor, events: happened } as HistoryRecord),
  );
  for (const size of [4, 6]) {
    const { entries } = describeHistory(fixture.machine, records, 10);
    expect([entries[0]?.transitions[0]?.targets, drawn.size]).toEqual([['b'], size]);
  }
});
