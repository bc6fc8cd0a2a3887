import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import {
  and,
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
  fromPromise,
  initialTransition,
  raise,
  sendTo,
} from 'xstate';
import { draw, seeded } from '../../../src/node/api/random.ts';
import { describeHistory } from '../../../src/actors/queries/describe-history.ts';
import type { HistoryRecord } from '../../../src/actors/history/history-store.ts';
import { ActorHostFixture } from '../../support/actors/actor-host-fixture.ts';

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
  const implementations = { guards, actors, actions: { note: () => {} } };
  const fixture = new ActorHostFixture(createMachine(config as never, implementations));
  await fixture.start('a');
  await fixture.send('a', { type: 'admin.ignored' });
  await fixture.send('a', { type: 'pay' });
  await fixture.pass(5);
  await fixture.send('a', { type: 'cancel' });
  // The third write only completes the action.
  expect(fixture.changes.map(({ happened }) => happened && JSON.parse(happened))).toMatchObject(
    [[2], [6, 4], undefined, [9], [0]].map((taken) => taken && { digest: 'z1xdz3pp', taken }),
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
async function countCallsOfReads(
  seed: number,
  read?: (machine: AnyStateMachine) => unknown,
): Promise<number> {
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
  const machine = createMachine(config as never, {
    actions: { named: spy() },
    delays: { soon: spy(3_600_000) },
  });
  const actors = startActors(machine);
  await actors.start('1');
  for (let step = 0; step < 6; step++)
    await (pick(true, false)
      ? actors.send('1', { type: pick('go', 'other') })
      : actors.pass(3_700_000));
  await actors.pass(10);
  if (pick(true, false)) await actors.restart();
  calls = 0;
  read?.(machine);
  await actors.get('1');
  for (const filter of [{}, { tag: 'open' }, { state: 'a' }, { context: { customer: 'ann' } }])
    for await (const { id } of actors.list(filter)) await actors.history(id);
  return calls;
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'reading actors, lists, and histories calls no function of the machine (seed %i)',
  async (seed) => expect(await countCallsOfReads(seed)).toBe(0),
);

test('counting the calls of reads detects a read that runs the machine', async () => {
  expect(await countCallsOfReads(1, initialTransition)).toBeGreaterThan(0);
});

test('an entry without recorded transitions keeps its events and its state', async () => {
  const states = { a: { on: { go: 'b' } }, b: {} };
  const fixture = new ActorHostFixture(createMachine({ initial: 'a', states }));
  await fixture.send('1', { type: 'go' });
  const records = fixture.changes.map(({ actor, happened = '' }) => {
    return { actor, events: happened.replace('"taken"', '"unused"') } as HistoryRecord;
  });
  expect(describeHistory(fixture.machine, records).entries).toMatchObject([
    { value: 'b', events: [{ type: 'xstate.init' }, { type: 'go' }], transitions: [] },
  ]);
});
