import { describe, expect, it } from '@jest/globals';
import { defineProtocol, reply, request } from 'maelstate';
import { type AnyStateMachine, assign, createMachine, raise, sendTo, setup } from 'xstate';
import { fast } from '../../../../src/node/interpreter/fast.ts';
import {
  LoopCheckedActor,
  MAX_MICROSTEPS,
} from '../../../../src/harness/cluster/simulated-node/loop-checked-actor.ts';
import { play, simulate, startNode, verify } from '../../../../src/testing.ts';

const afterGo = (states: object) =>
  createMachine({ id: 'm', initial: 'idle', states: { idle: { on: { go: 'a' } }, ...states } });

const loopsAtStart = createMachine({
  id: 'child',
  initial: 'a',
  states: { a: { always: 'b' }, b: { always: 'a' } },
});

const countsTo = (limit: number, options = {}) =>
  createMachine({
    options,
    context: { count: limit },
    on: { go: { actions: assign({ count: 0 }) } },
    always: {
      guard: ({ context }) => context.count < limit,
      actions: assign({ count: ({ context }) => context.count + 1 }),
    },
  });

describe.each([
  ['XState', (machine: AnyStateMachine) => machine],
  ['the fast interpreter', fast],
])('LoopCheckedActor with %s', (_, prepare) => {
  function errorAfter(machine: AnyStateMachine): string | undefined {
    const actor = new LoopCheckedActor(prepare(machine));
    actor.subscribe({ error: () => {} });
    actor.start();
    if (actor.getSnapshot().status === 'active') actor.send({ type: 'go' });
    return (actor.getSnapshot().error as Error | undefined)?.message;
  }

  it.each([
    ['always transitions', afterGo({ a: { always: 'b' }, b: { always: 'a' } }), 'states m.a, m.b:'],
    [
      'raised events',
      afterGo({ a: { entry: raise({ type: 'x' }), on: { x: { actions: raise({ type: 'x' }) } } } }),
      'state m.a:',
    ],
    [
      'events that an actor sends to itself',
      afterGo({
        a: {
          entry: raise({ type: 'x' }),
          on: { x: { actions: sendTo(({ self }) => self, { type: 'x' }) } },
        },
      }),
      'state m.a:',
    ],
    ['the initial transition', loopsAtStart, 'states child.a, child.b:'],
    [
      'a child whose errors are handled',
      afterGo({ a: { invoke: { src: loopsAtStart, onError: 'idle' } } }),
      'states child.a, child.b:',
    ],
  ])('names the states of a loop in %s', (_kind, machine, states) => {
    expect(errorAfter(machine)).toContain(`Infinite loop in ${states}`);
  });

  it('accepts a long chain that changes the context', () => {
    expect(errorAfter(countsTo(12_000))).toBeUndefined();
  });

  it('accepts a long chain that changes only the raised event', () => {
    const machine = createMachine({
      on: {
        go: {
          guard: ({ event }) => event.count !== 12_000,
          actions: raise(({ event }) => ({ type: 'go', count: (event.count ?? 0) + 1 })),
        },
      },
    });
    expect(errorAfter(machine)).toBeUndefined();
  });
});

describe('the microstep limit of LoopCheckedActor', () => {
  function statusAfter(machine: AnyStateMachine, eventCount = 1): string {
    const actor = new LoopCheckedActor(fast(machine));
    actor.subscribe({ error: () => {} });
    actor.start();
    for (let sent = 0; sent < eventCount; sent++) actor.send({ type: 'go' });
    return actor.getSnapshot().status;
  }

  it('stops a chain that keeps changing the context', () => {
    expect(statusAfter(countsTo(1.5 * MAX_MICROSTEPS))).toBe('error');
  });

  it('applies to each external event separately', () => {
    expect(statusAfter(countsTo(0.6 * MAX_MICROSTEPS), 2)).toBe('active');
  });

  it('is raised by a higher maxIterations', () => {
    const options = { maxIterations: 2 * MAX_MICROSTEPS };
    expect(statusAfter(countsTo(1.5 * MAX_MICROSTEPS, options))).toBe('active');
  });
});

describe('maelstate/testing with a node that loops', () => {
  const node = fast(
    setup({ schemas: defineProtocol({ echo: request() }) }).createMachine({
      id: 'loop',
      initial: 'idle',
      states: {
        idle: { on: { echo: { target: 'a', actions: reply() as never } } },
        a: { always: 'b' },
        b: { always: 'a' },
      },
    }),
  );
  const failure = /n0 .*Infinite loop in states loop\.a, loop\.b/;

  it('fails simulate', async () => {
    const { valid, summary } = await simulate({ node, workload: 'echo', nodeCount: 1 });
    expect(valid).toBe(false);
    expect(summary).toMatch(failure);
  });

  it('fails verify with a counterexample that play reproduces', async () => {
    const { problem, counterexample = '' } = await verify({ node, workload: 'echo', nodeCount: 1 });
    expect(problem).toMatch(failure);
    expect(play({ node, workload: 'echo', choices: counterexample }).join()).toMatch(failure);
  });

  it('rejects a request to startNode', async () => {
    await expect(startNode(node).ask({ type: 'echo' })).rejects.toThrow(failure);
  });
});
