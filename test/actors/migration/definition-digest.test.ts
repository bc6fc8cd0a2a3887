import { expect, test } from '@jest/globals';
import {
  and,
  assign,
  createMachine,
  emit,
  fromPromise,
  fromTransition,
  log,
  not,
  or,
  raise,
  sendTo,
  spawnChild,
  stateIn,
} from 'xstate';
import { getDefinitionDigest } from '../../../src/actors/migration/outline/definition-digest.ts';

const implementations = {
  actions: { audit: () => 1, add: assign((_, params: object) => params) },
  actors: { call: fromPromise(async () => 1) },
};
const digest = (config: object, overrides?: object) =>
  getDefinitionDigest(
    createMachine(config as never, { ...implementations, ...overrides } as never),
  );
const on = (actions: unknown) => ({ on: { go: { actions } } });

test.each<[string, (value: number) => object]>([
  ['the params of a custom action', (pod) => on({ type: 'audit', params: { pod } })],
  ['a delay', (ms) => ({ after: { [ms]: { actions: 'audit' } } })],
  ['a literal context', (pod) => ({ context: { pod } })],
  ['a literal input', (pod) => ({ invoke: { src: 'call', input: { pod } } })],
  [
    'the order of two delays',
    (n) => ({ after: { [2 * n]: { actions: 'audit' }, 3: { actions: 'add' } } }),
  ],
  ['the delay of raise', (delay) => on(raise({ type: 'a' }, { delay }))],
  ['the options of sendTo', (n) => on(sendTo('b', { type: 'a' }, { delay: n, id: `${n}` }))],
  [
    'the target of sendTo',
    (n) => on(sendTo({ machine: 'b', id: `${n}` } as never, { type: 'a' } as never)),
  ],
  ['a value in a literal event', (pod) => on(sendTo('b', { type: 'a', pod, tags: { [pod]: 1 } }))],
  ['a value in an emitted event', (pod) => on(emit({ type: 'a', pod } as never))],
  ['an assigned value', (pod) => on(assign({ pod }))],
  ['a logged value', (pod) => on(log(`${pod}`, `${pod}`))],
  ['the params of a built-in action', (n) => on({ type: 'add', params: { n } })],
  [
    'the params of a guard',
    (max) => ({ always: { guard: not({ type: 'isLow', params: { max } }) } }),
  ],
  ['the options of spawnChild', (n) => on(spawnChild('call', { id: `${n}`, input: { n } }))],
  [
    'the ID of an invocation',
    (n) => ({ invoke: { src: 'call', id: `${n}`, onDone: {}, onError: {} } }),
  ],
  [
    'the initial state of a reducer',
    (n) => ({ invoke: { src: fromTransition((state) => state, n) } }),
  ],
  ['a value in a child machine', (n) => on(spawnChild(createMachine({ entry: assign({ n }) })))],
])('processes that differ in %s run the same definition', (_, createConfig) => {
  expect(digest(createConfig(1))).toBe(digest(createConfig(2)));
});

test.each<[string, object, object]>([
  ['an event type', { on: { credit: {} } }, { on: { deposit: {} } }],
  ['the type of a literal event', on(sendTo('b', { type: 'a' })), on(sendTo('b', { type: 'b' }))],
  [
    'a property name in a literal event',
    on(sendTo('b', { type: 'a', dollars: 1 })),
    on(sendTo('b', { type: 'a', cents: 1 })),
  ],
  [
    'an event function',
    on(sendTo('b', () => ({ type: 'a' }))),
    on(sendTo('b', () => ({ type: 'b' }))),
  ],
  ['an assigning function', on(assign({ n: () => 1 })), on(assign({ n: () => 2 }))],
  ['a params function', on({ type: 'add', params: () => 1 }), on({ type: 'add', params: () => 2 })],
  ['the name of an action', on('audit'), on('add')],
  [
    'a delayed transition',
    { after: { 1: { actions: 'audit' } } },
    { after: { 1: { actions: 'add' } } },
  ],
  [
    'a nested guard',
    { always: { guard: and([not(() => true)]) } },
    { always: { guard: and([not(() => false)]) } },
  ],
  [
    'a guard operator',
    { always: { guard: and(['a', 'b']) } },
    { always: { guard: or(['a', 'b']) } },
  ],
  ['a stateIn guard', { always: { guard: stateIn('a') } }, { always: { guard: stateIn('b') } }],
  [
    'a spawned machine',
    on(spawnChild(createMachine({ entry: () => 1 }))),
    on(spawnChild(createMachine({ entry: () => 2 }))),
  ],
  [
    'an invoked machine',
    { invoke: { src: createMachine({ entry: () => 1 }) } },
    { invoke: { src: createMachine({ entry: () => 2 }) } },
  ],
  ['an output function', { output: () => 1 }, { output: () => 2 }],
  ['an inline action', on(() => 1), on(() => 2)],
  ['an entry action', { entry: () => 1 }, { entry: () => 2 }],
  ['a guard', { always: { guard: () => 0 } }, { always: { guard: () => 1 } }],
  [
    'an inline promise',
    { invoke: { src: fromPromise(async () => 1) } },
    { invoke: { src: fromPromise(async () => 2) } },
  ],
  ['the version', { version: '1' }, { version: '2' }],
])('a change of %s makes a new definition', (_, before, after) => {
  expect(digest(before)).not.toBe(digest(after));
});

test('a change of a named custom action makes a new definition', () => {
  expect(digest(on('audit'))).not.toBe(
    digest(on('audit'), { actions: { ...implementations.actions, audit: () => 2 } }),
  );
});

test('a change of a named child machine that contains itself makes a new definition', () => {
  const withChild = (entry: () => number) => {
    const child = createMachine({ entry });
    child.implementations.actors['child'] = child;
    return digest({}, { actors: { child } });
  };
  expect(withChild(() => 1)).not.toBe(withChild(() => 2));
});
