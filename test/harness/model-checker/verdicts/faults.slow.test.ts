import { expect, it } from '@jest/globals';
import {
  defineNode,
  defineProtocol,
  Json,
  message,
  reply,
  request,
  type View,
  responseTo,
} from 'maelstate';
import { type AnyStateMachine, assign, emit, setup } from 'xstate';
import type { Bounds } from '../../../../src/harness/model-checker/bounds.ts';
import { play, simulate } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

/* Pairs of a buggy and a fixed broadcast node, for the shapes that `cross-check.slow.test.ts` doesn't cover. */

const workload = 'broadcast';
const protocol = defineProtocol({
  topology: request({ topology: Json }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Json }),
  gossip: message({ values: Json }),
  busy: message(),
});

const add = (getValues: (body: any) => number[]) =>
  assign({
    values: ({ context, event }: any) => [
      ...new Set([...context.values, ...getValues(event.body)]),
    ],
  });
const [store, learn] = [add((body) => [body.message]), add((body) => body.values)];
const send = (type: string) =>
  emit(({ context: { peer, values } }: any) => ({
    type: 'send',
    dest: peer,
    body: { type, ...(type === 'gossip' && { values }) },
  }));
const gossip = send('gossip');
const repeat = (ms: number, actions: unknown) => ({
  initial: 'waiting',
  states: { waiting: { after: { [ms]: { target: 'waiting', reenter: true, actions } } } },
});

const createNode = (on: object, config: object = {}) =>
  setup({ schemas: protocol } as never).createMachine({
    context: ({ input }: any) => ({
      peer: input.nodeId === 'n0' ? 'n1' : 'n0',
      values: [...(input.kept?.records ?? [])],
      isReady: false,
    }),
    ...config,
    on: {
      topology: { actions: [assign({ isReady: true }), reply()] },
      broadcast: { actions: [store, gossip, reply()] },
      read: { actions: reply(({ context }: any) => ({ messages: context.values })) },
      gossip: { actions: learn },
      ...on,
    },
  } as never) as unknown as AnyStateMachine;

/** Checks both verdicts and the regression test, and returns the counterexample. */
async function checkFix(buggy: AnyStateMachine, fixed: AnyStateMachine, bounds: Partial<Bounds>) {
  const allBounds = { nodeCount: 2, operations: 1, ...bounds };
  const { end, problem, choices } = await modelCheckMachine(buggy, workload, allBounds);
  expect(end).toBe('problem');
  expect((await modelCheckMachine(fixed, workload, allBounds)).end).toBe('complete');
  const test = { workload, choices: choices!.join('\n'), skipMissing: true };
  expect(await play({ ...test, node: buggy })).toContain(problem);
  expect(await play({ ...test, node: fixed })).toEqual([]);
  return choices;
}

it('verify, like the simulator, delivers gossip between init and topology after a restart', async () => {
  const failUnlessReady = ({ context }: any) => {
    if (!context.isReady) throw new Error('no neighbors');
  };
  const buggy = createNode({ gossip: { actions: [failUnlessReady, learn] } }, repeat(100, gossip));
  const fixed = createNode({}, repeat(100, gossip));
  expect(await checkFix(buggy, fixed, { operations: 0, kills: 1 })).toContainEqual(
    expect.stringMatching(/^restart n. init-only$/),
  );
  const options = {
    nodeCount: 2,
    timeLimit: 15,
    rate: 1,
    latency: 20,
    nemesisInterval: 1,
    seed: 1,
  };
  const simulation = await simulate({ ...options, node: buggy, workload, nemesis: ['kill'] });
  expect(JSON.stringify(simulation.results.findings)).toContain('no neighbors');
});

it('verify checks invariants between init and topology after a restart', async () => {
  const append = emit(({ event }: any) => ({ type: 'disk.append', records: [event.body.message] }));
  // A reply before the sync would be a shorter violation.
  const acknowledge = emit(({ context }: any) => responseTo(context.pending));
  const machine = createNode({
    broadcast: { actions: [store, append, assign({ pending: ({ event }: any) => event })] },
    'disk.synced': { guard: ({ context }: any) => context.pending, actions: acknowledge },
  });
  const view: View<any> = {
    node: ({ context }) => ({ values: context.isReady ? [] : context.values }),
    invariant: ([node]) => (node?.values!.length ? 'has values before topology' : undefined),
  };
  const node = defineNode({ machine, stores: true });
  const bounds = { nodeCount: 1, operations: 1, kills: 1 };
  const { problem } = await modelCheckMachine(node, workload, bounds, view);
  expect(problem).toBe('has values before topology');
});

it('a regression test drops only one message if the fix sends two', async () => {
  const fixed = createNode({ broadcast: { actions: [store, gossip, gossip, reply()] } });
  expect(await checkFix(createNode({}), fixed, { drops: 1 })).toContain('drop n0 n1 1');
});

it('a regression test waits for a slow timer, but not for one that is always reset', async () => {
  const fixed = createNode(
    {},
    { type: 'parallel', states: { tick: repeat(100, []), repair: repeat(30_000, gossip) } },
  );
  const count = assign({ ticks: ({ context }: any) => (context.ticks ?? 0) + 1 });
  const tick = { after: { 100: { target: '#round', reenter: true, actions: count } } };
  const round = {
    id: 'round',
    after: { 30_000: { actions: gossip } },
    initial: 'tick',
    states: { tick },
  };
  const buggy = createNode({}, { initial: 'round', states: { round } });
  expect(await checkFix(buggy, fixed, { drops: 1, timers: 1 })).toContain('drop n0 n1 1');
});

it('a regression test lets a timer end immediate retries, and rejects endless ones', async () => {
  const createStates = (after: object) => ({
    initial: 'warming',
    states: { warming: { after, on: { gossip: { actions: send('busy') } } }, ready: {} },
  });
  const [warming, retry] = [createStates({ 100: 'ready' }), { busy: { actions: gossip } }];
  const choices = await checkFix(createNode({}, warming), createNode(retry, warming), {});
  const node = createNode(retry, createStates({}));
  expect(() => play({ node, workload, choices: choices!.join('\n') })).toThrow('infinite loop');
});
