import { afterEach, expect, it, jest } from '@jest/globals';
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { emit, fromPromise, setup } from 'xstate';
import simpleGossip, { view as gossipView } from '../../../machines/simple-gossip/simple-gossip.ts';
import { ObsoleteMessages } from '../../../src/harness/model-checker/search/obsolete-messages.ts';
import ackGossip, { view as ackView } from '../../support/nodes/ack-gossip.ts';
import { runs } from '../../support/runs.ts';
import { compareReductions } from './compare-reductions.ts';
import { modelCheckMachine } from './model-check-machine.ts';

const SEEDS = Array.from({ length: runs(25, 400) }, (_, seed) => seed);

afterEach(() => void jest.restoreAllMocks());

it('reduced and full searches agree on node states, histories, verdicts, and trace lengths', () => {
  const results = SEEDS.flatMap((seed) => compareReductions(seed) ?? []);
  expect(results.flatMap(({ differences }) => differences)).toEqual([]);
  expect(new Set(results.flatMap(({ covered }) => covered))).toEqual(
    new Set(['drops', 'duplicates', 'kills', 'clock', 'rpc', 'child', 'complete', 'problem']),
  );
}, 1_200_000);

it('the comparison fails if the assumptions of the reduction are not validated', () => {
  jest.spyOn(ObsoleteMessages.prototype, 'validate').mockImplementation(function* () {
    yield;
    return true;
  });
  expect(SEEDS.some((seed) => compareReductions(seed)?.differences.length)).toBe(true);
});

it.each([
  ['simple-gossip on five nodes', simpleGossip, gossipView, 5],
  ['gossip with acknowledgments on three nodes', ackGossip, ackView, 3],
])('%s needs fewer than 20,000 states', async (_, node, view, nodeCount) => {
  const { end, states, reductions } = await modelCheckMachine(
    node,
    'broadcast',
    { nodeCount },
    view,
  );
  expect([end, reductions[0]]).toEqual(['complete', expect.stringMatching(/^Obsolete messages/)]);
  expect(states).toBeLessThan(20_000);
});

/** Checks two nodes. A client's request makes a node send messages to n1. */
function checkProbe(states: object, sent = ['arm', 'probe'], drops = 0) {
  const send = (type: string) => emit({ type: 'send', dest: 'n1', body: { type } });
  const echo = request({ echo: Json }, { echo: Json });
  const answer = reply(({ event }: any) => ({ echo: event.body.echo }));
  const machine = setup({
    schemas: defineProtocol({ echo, arm: message(), probe: message() }),
  }).createMachine({
    context: ({ input }: any) => input,
    initial: 'idle',
    on: { echo: { actions: [...sent.map(send), answer] } },
    states: { idle: { on: { arm: 'armed' } }, bad: {}, ...states },
  } as never);
  return modelCheckMachine(
    machine,
    'echo',
    { nodeCount: 2, operations: 1, timers: 1, drops },
    {
      node: ({ value }) => ({ role: String(value), waits: value === 'waiting' }),
      invariant: (nodes) => (nodes.some(({ role }) => role === 'bad') ? 'bad' : undefined),
    },
  );
}

it('a message is not obsolete if a later state ignores it only because of the time', async () => {
  const guard = ({ context }: any) => context.now() > context.incarnation + 1000;
  expect(await checkProbe({ armed: { on: { probe: { guard, target: 'bad' } } } })).toMatchObject({
    problem: 'bad',
  });
});

it.each<[string, object]>([
  ['read the clock', { entry: () => void Date.now() }],
  ['start a promise', { invoke: { src: fromPromise(async () => {}) } }],
])('a duplicate that the bounds exclude may %s without affecting the search', async (_, twice) => {
  const result = await checkProbe({ armed: { on: { arm: 'twice' } }, twice });
  expect(result).toMatchObject({ end: 'complete', countsTime: false });
});

it('a spare copy counts when the other copy is dropped', async () => {
  const states = {
    idle: { on: { arm: 'waiting', probe: 'probed' } },
    waiting: { on: { probe: 'probed' } },
    probed: {},
  };
  const sent = ['arm', 'probe', 'probe'];
  expect(await checkProbe(states, sent, 1)).toMatchObject({ end: 'complete' });
  expect(await checkProbe(states, sent, 2)).toMatchObject({
    problem: expect.stringMatching(/^deadlock/),
    steps: 4,
    isShortest: true,
  });
});
