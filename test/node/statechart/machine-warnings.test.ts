import { expect, it } from '@jest/globals';
import * as xstate from 'xstate';
import { reply, replyTo } from 'maelstate';
import { serve } from 'maelstate/service';
import { startActors } from 'maelstate/testing';
import { findMachineMistakes } from '../../../src/node/statechart/machine-warnings.ts';

const { and, createMachine, enqueueActions, fromPromise, not, or, raise, sendTo, spawnChild } =
  xstate as any;
const getMachineWarnings = (root: any) => Object.values(findMachineMistakes(root)).flat();
const src = fromPromise(async () => {});
const nested = { initial: 'a', states: { a: {} } };

type Wrapper = (part: any) => any;

/** Each function puts a transition in a state. */
const transitionSites: Wrapper[] = [
  (transition) => ({ on: { go: [{ guard: () => false }, transition] } }),
  (transition) => ({ always: transition }),
  (transition) => ({ after: { 5: transition } }),
  (transition) => ({ ...nested, onDone: transition }),
  (transition) => ({ id: 'routed', route: transition }),
  ...['onDone', 'onError', 'onSnapshot'].map((key): Wrapper => (transition) => ({
    invoke: { src, [key]: transition },
  })),
];
const actionSites: Wrapper[] = [
  (entry) => ({ entry }),
  (exit) => ({ exit: [exit, exit] }),
  (actions) => ({ ...nested, initial: { target: 'a', actions } }),
  ...transitionSites.map(
    (site): Wrapper =>
      (actions) =>
        site({ actions }),
  ),
];
const childSites: Wrapper[] = [
  (machine) => machine,
  (machine) => createMachine({ invoke: [{ src: machine }, { src: machine }] }),
  (machine) => createMachine({}, { actors: { machine } }),
  (machine) => createMachine({ entry: spawnChild(machine) }),
];

const withActions = (...actions: unknown[]) => actionSites.flatMap((site) => actions.map(site));
const withGuards = (...guards: unknown[]) =>
  transitionSites.flatMap((site) => guards.map((guard) => site({ guard })));
const implementations = {
  actions: { later: raise({ type: 'go' }, { delay: 'typo' }), start: spawnChild('typo') },
  guards: { alias: 'typo', circular: or(['typo', 'circular']) },
};
const define = (state: object): xstate.AnyStateMachine =>
  createMachine({ id: 'order', initial: 'open', states: { open: state } }, implementations);

it.each([
  ['Action', 'actions', () => {}, withActions('typo', { type: 'typo', params: 1 })],
  [
    'Guard',
    'guards',
    () => true,
    withGuards('typo', not(and([{ type: 'typo' }])), 'alias', 'circular'),
  ],
  [
    'Delay',
    'delays',
    0,
    [{ after: { typo: {} } }, ...withActions('later', sendTo('a', {}, { delay: 'typo' }))],
  ],
  [
    'Actor',
    'actors',
    src,
    [{ invoke: { src: 'typo' } }, ...withActions('start', spawnChild('typo'))],
  ],
])(
  '%s without an implementation gets one warning wherever it is used',
  (noun, kind, typo, states) => {
    for (const machine of states.map(define)) {
      for (const toRoot of childSites) {
        expect(getMachineWarnings(toRoot(machine))).toEqual([
          expect.stringMatching(`^${noun} "typo" is not implemented.*"order".*${kind}`),
        ]);
        expect(getMachineWarnings(toRoot(machine.provide({ [kind]: { typo } })))).toEqual([]);
      }
    }
  },
);

it('cond gets a warning in every kind of transition', () => {
  for (const site of transitionSites)
    expect(getMachineWarnings(define(site({ cond: 'isPaid' })))).toEqual([
      expect.stringContaining('Rename "cond" to "guard"'),
    ]);
});

it.each([
  ['Rename "cond" to "guard"', { cond: () => false }],
  ['ignores the key "in"', { in: '#paid' }],
  ['ignores the key "gaurd" in a transition of state "open"', { gaurd: () => false }],
  ['Put your own data in "meta"', { label: 'Pay' }],
  ['Action "typo" is not implemented', { actions: 'typo' }],
  ['async function is used as a guard', { guard: async () => false }],
  ['async function is used in enqueueActions()', { actions: enqueueActions(async () => {}) }],
])('an actor service does not start with the mistake: %s', async (text, pay) => {
  const machine = define({ on: { pay } });
  for (const toRoot of childSites) expect(() => startActors(toRoot(machine))).toThrow(text);
  await expect(serve(machine, { log() {} })).rejects.toThrow(text);
});

it('a service warns once, however many actors it runs', async () => {
  const orders = startActors(define({ after: { 5: 'open' }, on: { pay: { actions: () => {} } } }));
  for (const id of ['1', '2']) await orders.send(id, { type: 'pay' });
  expect(orders.logs.filter((line) => line.includes('fires only once'))).toHaveLength(1);
});

it('reports undefined in a list of actions wherever it is, but not an omitted list', () => {
  for (const wrap of childSites) {
    for (const site of actionSites.toSpliced(1, 1, (exit) => ({ exit }))) {
      expect(getMachineWarnings(wrap(define(site([() => {}, undefined]))))).toEqual([
        expect.stringContaining('machine "order" contains undefined'),
      ]);
      expect(getMachineWarnings(wrap(define(site(undefined))))).toEqual([]);
    }
  }
});

it('names an unknown key of a state, a transition, or an invocation in any machine', () => {
  const sites: Wrapper[] = [
    (keys) => keys,
    (keys) => ({ invoke: [{ src }, { src, ...keys }] }),
    (keys) => ({ ...nested, initial: { target: 'a', ...keys } }),
    ...transitionSites,
  ];
  for (const toRoot of childSites) {
    for (const site of sites) {
      for (const key of ['action', 'data', 'context', 'delay'])
        expect(getMachineWarnings(toRoot(define(site({ [key]: 1 }))))).toEqual([
          expect.stringMatching(`"${key}".*state "open"`),
        ]);
      expect(getMachineWarnings(toRoot(define(site({ action: undefined }))))).toEqual([]);
    }
  }
});

it("accepts the keys that Stately's tools write", () => {
  const notes = { description: 'Text', meta: {} };
  const open = {
    ...notes,
    tags: 'a',
    invoke: { id: 'a', input: {}, src },
    on: { go: { ...notes, internal: true } },
    after: { 5: { target: 'open', reenter: false } },
  };
  const root = {
    context: {},
    schema: {},
    tsTypes: {},
    types: {},
    predictableActionArguments: true,
    preserveActionOrder: true,
  };
  const machine = xstate
    .setup({})
    .createMachine({ ...root, initial: 'open', states: { open } } as any);
  expect(getMachineWarnings(machine)).toEqual([]);
  expect(() => startActors(machine)).not.toThrow();
});

it('warns about a timer that returns to its state exactly if XState fires it only once', () => {
  const transitions = ['open', '#order.open', ['open'], '#order'].flatMap((target) => [
    { target },
    { target, reenter: true },
  ]);
  for (const transition of [...transitions, { reenter: true }]) {
    for (const children of [{}, nested]) {
      let fired = 0;
      const machine = define({
        ...children,
        after: { 5: { ...transition, actions: () => fired++ } },
      });
      const clock = new xstate.SimulatedClock();
      xstate.createActor(machine, { clock }).start();
      for (const ms of [5, 5]) clock.increment(ms);
      expect(getMachineWarnings(machine).join()).toMatch(fired === 1 ? /reenter: true/ : /^$/);
    }
  }
  expect(getMachineWarnings(define({ after: { 5: { actions: () => {} } } }))).toEqual([]);
});

it('warns about an async function wherever its result is needed at once', () => {
  const { assign, emit } = xstate as any;
  const getWarnings = (code: any) =>
    [
      ...withActions(
        assign(code),
        assign({ a: code }),
        emit(code),
        enqueueActions(code),
        reply(code),
        replyTo(() => ({}) as any, code),
      ),
      ...withGuards(code, not(code)),
    ].map((state) => getMachineWarnings(define(state)));
  for (const warnings of getWarnings(async () => ({})))
    expect(warnings).toEqual([expect.stringContaining('async function')]);
  expect(getWarnings(() => ({})).flat()).toEqual([]);
  expect(getMachineWarnings(define({ entry: async () => {}, invoke: { src } }))).toEqual([]);
});

it('finds an async enqueueActions callback that only another callback names', () => {
  const entry = enqueueActions(({ enqueue }: any) => enqueue('save'));
  const machine = createMachine({ entry }, { actions: { save: enqueueActions(async () => {}) } });
  expect(getMachineWarnings(machine)).toEqual([expect.stringContaining('in enqueueActions()')]);
});

it('does not run a getter in an assignment', () => {
  const entry = xstate.assign({
    get total(): number {
      throw new Error('too early');
    },
  });
  expect(getMachineWarnings(define({ entry }))).toEqual([]);
});
