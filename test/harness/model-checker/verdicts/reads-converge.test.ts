import { expect, it } from '@jest/globals';
import { defineProtocol, Json, message, reply, request } from 'maelstate';
import { type AnyStateMachine, assign, emit, setup } from 'xstate';
import { findStepsToViolation } from '../../../../src/harness/scenario/steps-to-violation.ts';
import { drainGenerator } from '../../../../src/harness/stepper/turns.ts';
import { createScenarioTarget } from '../../../../src/harness/player/scenario-target.ts';
import { play } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const protocol = defineProtocol({
  add: request({ delta: Json }),
  read: request({}, { value: Json }),
  poll: message(),
  yes: message(),
  count: message({ own: Json }),
});

const send = (type: string) =>
  emit(({ context: { nodeId, own } }: any) => ({
    type: 'send',
    dest: nodeId === 'n0' ? 'n1' : 'n0',
    body: type === 'count' ? { type, own } : { type },
  }));
const forget = assign({ other: 0 });
const every = (ms: number, ...actions: unknown[]) => ({
  initial: 'on',
  states: { on: { after: { [ms]: { target: 'on', reenter: true, actions } } } },
});

/** Creates a counter for two nodes, in which each node stores the other's count. */
function createCounter({ on, ...config }: any): AnyStateMachine {
  const addDelta = assign({ own: ({ context, event }: any) => context.own + event.body.delta });
  const merge = assign({
    other: ({ context, event }: any) => Math.max(context.other, event.body.own),
  });
  return setup({ schemas: protocol } as never).createMachine({
    context: ({ input }: any) => ({ ...input, own: 0, other: 0 }),
    ...config,
    on: {
      add: { actions: [addDelta, reply()] },
      read: { actions: reply(({ context }: any) => ({ value: context.own + context.other })) },
      poll: { actions: send('count') },
      count: { actions: merge },
      ...on,
    },
  } as never) as unknown as AnyStateMachine;
}

const bounds = { nodeCount: 2, operations: 1, timers: 1 };

it.each([
  ['it sends a poll', every(300, forget, send('poll'))],
  [
    'it gets a poll',
    { ...every(300, send('poll')), on: { poll: { actions: [forget, send('count')] } } },
  ],
  [
    'it sends a poll, between heartbeats',
    { type: 'parallel', states: { a: every(100), b: every(300, forget, send('poll')) } },
  ],
])('a counter that forgets the other count whenever %s is INVALID', async (_, config) => {
  const node = createCounter(config);
  const { problem, hint, choices = [] } = await modelCheckMachine(node, 'g-counter', bounds);
  expect(problem).toContain('wrong sum');
  expect(hint).toContain('pass at other times');
  const regressionTest = { workload: 'g-counter', choices: choices.join('\n'), skipMissing: true };
  expect(play({ ...regressionTest, node })).toEqual([`${problem}. ${hint}`]);
  expect(play({ ...regressionTest, node: createCounter(every(300, send('poll'))) })).toEqual([]);
  // The printed steps must send the reads before the counts arrive.
  const ending = drainGenerator(
    findStepsToViolation(createScenarioTarget({ default: node }, 'g-counter'), choices),
  );
  expect(ending.at(-3)).toMatch(/^(pass|deliver round)/);
});

it('a counter that polls without forgetting is VALID', async () => {
  const node = createCounter(every(300, send('poll')));
  const { end, reductions } = await modelCheckMachine(node, 'g-counter', bounds);
  expect([end, reductions.join()]).toEqual(['complete', expect.not.stringContaining('replay')]);
});

it('a counter that forgets only if a timer fires early is VALID, with a reduction', async () => {
  const lease = {
    initial: 'held',
    states: {
      held: {
        after: { 500: { target: 'held', reenter: true, actions: [forget, send('poll')] } },
        on: { yes: { target: 'held', reenter: true } },
      },
    },
  };
  const node = createCounter({
    type: 'parallel',
    states: { lease, gossip: every(100, send('count')), renewal: every(200, send('yes')) },
  });
  const { end, reductions } = await modelCheckMachine(node, 'g-counter', bounds);
  expect([end, reductions.join()]).toEqual(['complete', expect.stringContaining('on replay')]);
});

it('a counter that needs an election is VALID, although timers that fire in turn tie', async () => {
  const vote = { target: 'elected', actions: send('yes') };
  const node = createCounter({
    initial: 'follower',
    states: {
      follower: { after: { timeout: 'candidate' }, on: { poll: vote } },
      candidate: { entry: send('poll'), after: { 100: 'follower' }, on: { yes: 'elected' } },
      elected: { ...every(100, send('count')), on: { poll: { actions: send('yes') } } },
    },
    on: { poll: {} },
  }).provide({ delays: { timeout: ({ context }: any) => (context.nodeId === 'n0' ? 100 : 250) } });
  const { end, checks } = await modelCheckMachine(node, 'g-counter', bounds);
  expect([end, checks.at(-1)]).toEqual(['complete', expect.stringContaining('on some path')]);
});
