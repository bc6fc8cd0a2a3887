import { describe, expect, test } from '@jest/globals';
import { Json, request } from 'maelstate';
import { defineReplicated, lastWriterWins } from 'maelstate/gossip';
import { defineService } from 'maelstate/raft';
import { startNode } from 'maelstate/testing';
import { defineStore, startStore } from '../support/raft/single-node.ts';

/** Evaluates an expression outside of strict mode, as a CommonJS file without the directive would. */
const evaluateSloppy = (code: string, ...args: unknown[]) =>
  new Function('...args', `return ${code}`)(...args);

const requests = { put: request({ key: Json }) };
const REFUSAL = /The put handler must be in JavaScript's strict mode.*'use strict'.*bundler/;

describe.each([
  [
    'defineReplicated',
    defineReplicated,
    (put: unknown) => ({ requests, value: lastWriterWins(), answer: { put } }),
  ],
  ['defineService', defineService, (put: unknown) => ({ requests, initial: {}, apply: { put } })],
] as [string, (spec: any) => unknown, (put: unknown) => object][])('%s', (_, define, toSpec) => {
  const defineSloppily = (put: unknown) => evaluateSloppy('args[0](args[1])', define, toSpec(put));
  const forms = [
    '(state, { key }) => args[0].push(key)',
    'async ({ total }) => args[0].push(total)',
    '({ put(state, { key = args[0].push(1) }) {} }).put',
    'function (state, request) { args[0].push(1); }',
  ];

  test.each(forms)('rejects the sloppy handler %s without running it', (form) => {
    const calls: unknown[] = [];
    expect(() => define(toSpec(evaluateSloppy(form, calls)))).toThrow(REFUSAL);
    expect(calls).toEqual([]);
  });

  test('rejects a handler of any form if sloppy code defines the service', () => {
    expect(() => defineSloppily(evaluateSloppy('(state, request) => ({})'))).toThrow(REFUSAL);
  });

  test('accepts a strict handler while Promise.all waits for its definition', async () => {
    const load = async () => {
      await Promise.resolve();
      return define(toSpec((state: object) => ({ state, reply: {} })));
    };
    await expect(Promise.all([load(), load()])).resolves.toHaveLength(2);
  });

  test('accepts strict handlers without running them, even if they call sloppy code', () => {
    const calls: unknown[] = [];
    const get = evaluateSloppy('(object) => object.key');
    define(toSpec((state: object) => calls.push(1, get(state))));
    define(toSpec(async (_state: object, { key }: any) => calls.push(key)));
    defineSloppily((_state: object, { key }: any) => calls.push(key));
    expect(calls).toEqual([]);
  });
});

test.each([
  'map.stats.count++',
  'Object.entries(map)[0][1].count++',
  'delete map.stats.count',
  '(map.stats.added = 1)',
])('a write fails if a sloppy helper runs %s', async (edit) => {
  const helper = evaluateSloppy(`(map) => void (${edit})`);
  const node = startNode(
    defineReplicated({
      requests: { open: request(), put: request() },
      value: lastWriterWins(),
      answer: {
        open: () => ({ change: { stats: { count: 0 } }, reply: {} }),
        put: (map) => (helper(map), { change: { stats: map.stats }, reply: {} }),
      },
    }),
  );
  await node.ask({ type: 'open' });
  expect(await node.ask({ type: 'put' })).toMatchObject({
    code: 14,
    text: expect.stringContaining('Cannot modify the value of "stats"'),
  });
});

describe('a Raft handler that reveals its mode only when it runs', () => {
  const initial = { count: 0 };

  test.each([
    '(state) => (state.count++, { state, reply: {} })',
    '(state, request) => (state[request.key] = 1, { state, reply: {} })',
    '(state) => (Object.keys(state), state.count++, { state, reply: {} })',
    '(state) => { const next = Object.assign({}, state); next.stats.count++; }',
    '({ put(state) { const next = { ...state }; return { state: next, reply: {} }; } }).put',
  ])('has its requests rejected if it is sloppy: %s', async (code) => {
    const apply = { put: evaluateSloppy(code) };
    const node = startNode(defineService({ requests, initial, apply, tellsApplied: true }));
    const reply = await node.ask({ type: 'put', key: 'a' });
    expect(reply).toMatchObject({ code: 14, text: expect.stringMatching(REFUSAL) });
  });

  test('is not run as an alarm if it is sloppy', () => {
    const ring = evaluateSloppy('(state) => (state.count = 0, { ...state, hasRung: true })');
    const alarm = { at: ({ count }: any) => (count > 0 ? 0 : undefined), ring };
    const store = startStore(defineStore(initial, () => ({ count: 1 }), { alarm }));
    store.put(1);
    expect(store.getState()).toEqual({ count: 1 });
    expect(store.findLines("The alarm handler must be in JavaScript's strict mode")).toHaveLength(
      1,
    );
  });
});
