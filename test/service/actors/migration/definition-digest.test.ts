import { expect, test } from '@jest/globals';
import { assign, createMachine, fromPromise, raise } from 'xstate';
import { getDefinitionDigest } from '../../../../src/service/actors/migration/definition-digest.ts';

const implementations = {
  actions: { audit: () => 1, add: assign((_, params: object) => params) },
  actors: { call: fromPromise(async () => 1) },
};
const digest = (config: object, overrides?: object) =>
  getDefinitionDigest([
    createMachine(config as never, { ...implementations, ...overrides } as never),
  ]);
const on = (actions: unknown) => ({ on: { go: { actions } } });

test.each<[string, (value: number) => object]>([
  ['the params of a custom action', (pod) => on({ type: 'audit', params: { pod } })],
  ['a delay', (ms) => ({ after: { [ms]: { actions: 'audit' } } })],
  ['a literal context', (pod) => ({ context: { pod } })],
  ['a literal input', (pod) => ({ invoke: { src: 'call', input: { pod } } })],
])('processes that differ in %s run the same definition', (_, createConfig) => {
  expect(digest(createConfig(1))).toBe(digest(createConfig(2)));
});

test.each<[string, object, object]>([
  ['an event type', { on: { credit: {} } }, { on: { deposit: {} } }],
  [
    'a literal payload',
    on(raise({ type: 'a', amount: 1 } as never)),
    on(raise({ type: 'a', amount: 100 } as never)),
  ],
  [
    'the params of a built-in action',
    on({ type: 'add', params: { n: 1 } }),
    on({ type: 'add', params: { n: 2 } }),
  ],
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
