import { expect, it } from '@jest/globals';
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { type AnyStateMachine, assign, emit, setup } from 'xstate';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import { play, simulate } from '../../../../src/testing.ts';
import { runs } from '../../../support/runs.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const protocol = defineProtocol({
  topology: request({ topology: Json }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Json }),
  generate: request({}, { id: Json }),
  gossip: message({ values: Json }),
});

const add = (getValues: (body: any) => number[]) =>
  assign({
    values: ({ context, event }: any) =>
      [...new Set([...context.values, ...getValues(event.body)])].toSorted(),
  });
const store = add((body) => [body.message]);
const learn = add((body) => body.values);
const gossip = emit(({ context: { nodeId, values } }: any) => ({
  type: 'send',
  dest: nodeId === 'n0' ? 'n1' : 'n0',
  body: { type: 'gossip', values },
}));

/** Creates a broadcast node for a cluster of two. */
const createNode = ({ on, ...config }: { on?: object; initial: string; states: object }) =>
  setup({ schemas: protocol } as never).createMachine({
    context: ({ input }: any) => ({ ...input, values: [], count: 0 }),
    ...config,
    on: {
      topology: { actions: reply() },
      broadcast: { actions: [store, reply()] },
      read: { actions: reply(({ context }: any) => ({ messages: context.values })) },
      gossip: { actions: learn },
      ...on,
    },
  } as never) as unknown as AnyStateMachine;

/** Creates a node whose follower gossips only if it has no heartbeat for `gossipMs`. */
const createFollower = (heartbeatMs: number, gossipMs: number, onHeartbeat: unknown[] = []) =>
  createNode({
    initial: 'start',
    states: {
      start: {
        always: [
          { guard: ({ context }: any) => context.nodeId === 'n0', target: 'leader' },
          'follower',
        ],
      },
      leader: {
        after: {
          [heartbeatMs]: { target: 'leader', reenter: true, actions: [gossip, ...onHeartbeat] },
        },
      },
      follower: {
        after: { [gossipMs]: { target: 'follower', reenter: true, actions: gossip } },
        on: { gossip: { target: 'follower', reenter: true, actions: learn } },
      },
    },
  });

const workload = 'broadcast';
const oneValue = { nodeCount: 2, operations: 1 };
const delays = [100, 230, 500];

it.each(delays.flatMap((a) => delays.flatMap((b) => (a === b ? [] : [[a, b]]))))(
  'verify agrees with the simulator on a heartbeat of %i ms that restarts a timer of %i ms',
  async (heartbeatMs, gossipMs) => {
    const node = createFollower(heartbeatMs, gossipMs);
    const isCorrect = gossipMs < heartbeatMs;
    const options = { nodeCount: 2, timeLimit: 3, quietTime: 2, seed: 1, strict: true };
    expect((await simulate({ ...options, node, workload })).valid === true).toBe(isCorrect);
    const { end, problem, choices, reductions } = await modelCheckMachine(node, workload, oneValue);
    expect(end).toBe(isCorrect ? 'complete' : 'problem');
    expect(reductions.join()).not.toContain('fire a timer early');
    const script = choices?.join('\n') ?? 'start 2\nask n1 broadcast 0';
    expect(await play({ node, workload, choices: script })).toEqual(isCorrect ? [] : [problem]);
  },
);

it.each([
  ['counts heartbeats', 100, 500, [assign({ count: ({ context }: any) => context.count + 1 })]],
  ['reads the clock', 100, 500, [() => void Date.now()]],
])('verify reports that it fires timers early if a node %s', async (_, fast, slow, actions) => {
  const node = createFollower(fast, slow, actions);
  const { end, reductions } = await modelCheckMachine(node, workload, { ...oneValue, timers: 2 });
  expect([end, reductions.join()]).toEqual(['complete', expect.stringContaining('a timer early')]);
});

/** Creates a node that gossips once, 100 ms after a value arrives. */
const createBatcher = (guard = () => true) =>
  createNode({
    initial: 'idle',
    states: { idle: {}, batching: { after: { 100: { guard, target: 'idle', actions: gossip } } } },
    on: { broadcast: { target: '.batching', actions: [store, reply()] } },
  });

it.each([
  ['ignores the clock', createBatcher()],
  ['reads the clock', createBatcher(() => Date.now() > 0)],
])('a script passes time as it does on live nodes, if a node %s', async (_, node) => {
  const random = Random.fromSeed(1);
  const steps = ['pass 50', 'pass 50', 'pass n0 25', 'pass n1 50', 'pass 33.3', 'drop'];
  const scripts = [
    ['pass 50', 'pass 50', 'drop n0 n1'],
    ['pass 50', 'fire n0', 'drop n0 n1'],
    ['pass 99'],
    ...Array.from({ length: runs(20, 500) }, () =>
      Array.from({ length: 4 }, () => random.pick(steps)),
    ),
  ].map((middle) => ['start 2', 'ask n0 broadcast 1', ...middle, 'drop'].join('\n'));
  const outcomes = new Set<string>();
  for (const script of scripts) {
    const isLost = (await play({ node, workload, choices: script })).length > 0;
    const { end } = await modelCheckMachine(node, workload, { operations: 0, timers: 2, script });
    expect([script, end]).toEqual([script, isLost ? 'problem' : 'complete']);
    outcomes.add(end);
  }
  expect(outcomes.size).toBe(2);
});

it.each([1000, 3_600_000, 7_200_000, 86_400_000])(
  'a timer of %i ms does not affect the incarnation after a restart',
  async (ms) => {
    const count = assign({ count: ({ context }: any) => context.count + 1 });
    const createId = reply(({ context }: any) => ({ id: [context.incarnation, context.count] }));
    const node = createNode({
      initial: 'warm',
      states: { warm: { after: { [ms]: 'cold' } }, cold: {} },
      on: { generate: { actions: [count, createId] } },
    });
    const result = await modelCheckMachine(node, 'unique-ids', { nodeCount: 1, kills: 2 });
    expect(result.end).toBe('complete');
  },
);
