import { expect, test } from '@jest/globals';
import { startActors } from 'maelstate/testing';
import * as xstate from 'xstate';
import { SeededRandom } from '../../node/interpreter/seeded-random.ts';
import { runs } from '../../support/runs.ts';

const { assign, createActor, createMachine, enqueueActions, raise, sendParent, sendTo } =
  xstate as any;

const note = (text?: string) =>
  assign({ trace: ({ context, event }: any) => [...context.trace, text ?? event.text] });
const echo = createMachine({ on: { note: { actions: sendParent(({ event }: any) => event) } } });
const define = (config: object): xstate.AnyStateMachine =>
  createMachine(
    { id: 'shop.order', context: { trace: [] }, on: { note: { actions: note() } }, ...config },
    { actors: { echo } },
  );

function generateState(random: SeededRandom, name: string, depth = 0): any {
  const event = ({ context }: any) => ({
    type: 'note',
    text: `${name} saw ${context.trace.length}`,
  });
  const send = sendTo(name, event);
  const actions = [
    note(name),
    raise(event),
    send,
    enqueueActions(({ enqueue }: any) => enqueue(send)),
  ];
  const state = {
    entry: random.array(3, () => random.pick(actions)),
    invoke: { id: name, src: 'echo' },
  };
  const type = random.pick([
    'atomic',
    'final',
    ...(depth < 2 ? ['parallel', 'compound', 'compound'] : []),
  ]);
  if (type === 'atomic' || type === 'final') return { ...state, type };
  const states = {
    v1: generateState(random, `${name}a`, depth + 1),
    'v1.2': generateState(random, `${name}b`, depth + 1),
    last: { type: 'history', target: 'v1\\.2' },
  };
  const initial = { target: random.pick(Object.keys(states)), actions: random.pick(actions) };
  const onDone = { actions: note(`${name} done`) };
  return { ...state, type, states, onDone, ...(type === 'compound' && { initial }) };
}

async function migrate(before: object, after: object, exports = {}) {
  const orders = startActors(define(before));
  await orders.start('1');
  const next = await orders.restart({ default: define(after), ...exports });
  await next.pass(1000);
  return next.get('1') as Promise<any>;
}

test('a migration enters random new regions and child states as a transition does in XState', async () => {
  for (let seed = 1; seed <= runs(40); seed++) {
    const random = new SeededRandom(seed);
    const states = { a: generateState(random, 'a'), main: {}, b: generateState(random, 'b') };
    const open = { type: 'parallel', states };
    const before = seed % 4 ? { type: 'parallel', states: { main: {} } } : {};
    const oracle = createActor(
      define({ initial: 'new', states: { new: { always: 'open' }, open } }),
    );
    const { value, context } = oracle.start().getSnapshot();
    const migrated = await migrate(
      { initial: 'open', states: { open: before } },
      { initial: 'open', states: { open } },
    );
    expect([seed, migrated.value, migrated.context]).toEqual([seed, value, context]);
  }
});

/** Returns the keys of a random descendant, which can be a history state. */
function pickPath(random: SeededRandom, { states }: any): string[] {
  const key = random.pick(Object.keys(states));
  const goesOn = states[key].states && random.pick([true, true, false]);
  return [key, ...(goesOn ? pickPath(random, states[key]) : [])];
}

test("a step's value enters a random state as a transition does in XState", async () => {
  for (let seed = 1; seed <= runs(40); seed++) {
    const random = new SeededRandom(seed);
    const states = { a: generateState(random, 'a'), b: generateState(random, 'b') };
    const path = ['open', ...pickPath(random, { states })];
    const open = { states, ...(seed % 2 ? { type: 'parallel' } : { initial: 'a' }) };
    const config = (start: object) => ({ initial: 'new', states: { new: start, open } });
    const always = path.map((key) => key.replaceAll('.', '\\.')).join('.');
    const { value, context } = createActor(define(config({ always })))
      .start()
      .getSnapshot();
    const steps = { 2: () => ({ value: xstate.pathToStateValue(path) }) };
    const migrated = await migrate(config({}), { ...config({}), version: '2' }, { migrate: steps });
    expect([seed, migrated.value, migrated.context]).toEqual([seed, value, context]);
  }
});

test("a step's value reruns the root's entry but no exit, and can finish the actor", async () => {
  const states = { open: { exit: note('exit') }, end: { type: 'final' } };
  const config = { initial: 'open', entry: note('root'), states, output: 'sent' };
  const steps = { 2: () => ({ value: 'end' }) };
  expect(await migrate(config, { ...config, version: '2' }, { migrate: steps })).toMatchObject({
    status: 'done',
    output: 'sent',
    context: { trace: ['root', 'root'] },
  });
});

const final = { type: 'final' };
const finished = { initial: 'end', states: { end: final } };

test.each([
  ['becomes final', { a: finished, b: final }],
  [
    'becomes final beside a new final region',
    { c: { ...final, entry: note('c') }, a: finished, b: final },
  ],
  ['gains final regions', { a: finished, b: { type: 'parallel', states: { c: final } } }],
  [
    'gains an initial history state',
    {
      a: finished,
      b: {
        initial: 'last',
        states: { other: {}, end: final, last: { type: 'history', target: 'end' } },
      },
    },
  ],
])('a parallel state completes once if its last active region %s', async (_, states) => {
  const asRoot = (regions: object) => ({
    type: 'parallel',
    states: regions,
    output: ({ context }: any) => context,
  });
  const asChild = (regions: object) => ({
    initial: 'open',
    states: { open: { type: 'parallel', states: regions, onDone: { actions: note('done') } } },
  });
  for (const wrap of [asRoot, asChild]) {
    const { status, value, context, output } = createActor(define(wrap(states))).getSnapshot();
    const migrated = await migrate(wrap({ a: finished, b: {} }), wrap(states));
    expect(migrated).toMatchObject({ status, value, context, ...(output && { output }) });
  }
});

test.each([
  ['renamed', { renamed: { 'v1.0': 'v2.0' } }],
  ['migrate with renamed', { migrate: { 2: () => ({ renamed: 'v2.0.draft' }) } }],
  ['migrate with value', { migrate: { 2: () => ({ value: 'v2.0.draft' }) } }],
])('%s can name a state whose key has a dot', async (_, exports) => {
  const [before, after] = ['v1.0', 'v2.0'].map((key) => ({
    initial: key,
    states: { v2: {}, [key]: { initial: 'draft', states: { draft: {} } } },
  }));
  expect(await migrate(before!, { ...after, version: '2' }, exports)).toMatchObject({
    status: 'active',
    value: { 'v2.0': 'draft' },
  });
});

test('onDone does not run again after its completed state moves into a new region', async () => {
  const payment = { ...finished, onDone: { actions: note('paid') } };
  const migrated = await migrate(
    { initial: 'open', states: { open: payment } },
    { initial: 'open', states: { open: { type: 'parallel', states: { payment, shipping: {} } } } },
    { renamed: { 'open.end': 'open.payment.end' } },
  );
  expect(migrated).toMatchObject({
    value: { open: { payment: 'end' } },
    context: { trace: ['paid'] },
  });
});
