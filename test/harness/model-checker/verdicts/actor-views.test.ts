import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, request, type View } from 'maelstate';
import { type AnyStateMachine, createMachine, sendTo, setup } from 'xstate';
import { play } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

/** A child that counts requests. Every state leads to every other, so its definition has many cycles. */
const names = Array.from({ length: 12 }, (_, index) => `s${index}`);
const jumps = Object.fromEntries(names.map((name) => [`to ${name}`, name]));
const counter = createMachine({
  context: ({ input }: any) => input,
  initial: 's0',
  states: Object.fromEntries(
    names.map((name, index) => [name, { on: { ...jumps, next: names[index + 1] ?? name } }]),
  ),
});

const node = setup({
  schemas: defineProtocol({ echo: request({ echo: Json }, { echo: Json }) }),
  actors: { counter },
} as never).createMachine({
  context: ({ spawn, self }: any) => ({
    child: spawn('counter', { id: 'child', input: { parent: self } }),
  }),
  on: {
    echo: {
      actions: [
        sendTo('child', { type: 'next' }),
        reply(({ event }: any) => ({ echo: event.body.echo })),
      ],
    },
  },
} as never) as unknown as AnyStateMachine;

const getState = (summary: any): string => summary.child.getSnapshot().value;
const spread: View<any>['node'] = ({ context }) => ({ ...context });
const bounds = { nodeCount: 2, operations: 2 };

it.each<[string, View<any>]>([
  ['an actor', { node: spread }],
  ['an actor and `counts`', { node: spread, counts: (_, value) => value }],
  ['the snapshot', { node: (snapshot) => ({ snapshot }) as never }],
  ['a machine and a state node', { node: () => ({ counter, root: counter.root }) as never }],
])('a view with %s is VALID', async (_, summary) => {
  const view = { ...summary, transitionInvariant: () => undefined };
  expect((await modelCheckMachine(node, 'echo', bounds, view)).end).toBe('complete');
});

it.each<[string, Partial<View<any>>]>([
  ['invariant', { invariant: (nodes) => (nodes.map(getState).join() === 's0,s2' ? 'found' : '') }],
  [
    'transitionInvariant',
    {
      transitionInvariant: (before, after) =>
        getState(before) === 's1' && getState(after) === 's2' ? 'found' : undefined,
    },
  ],
])('%s sees the snapshot that an actor had at the time of the summary', async (_, checks) => {
  const view = { node: spread, ...checks };
  const { problem, choices = [] } = await modelCheckMachine(node, 'echo', bounds, view);
  expect(problem).toContain('found');
  expect(play({ node, view, workload: 'echo', choices: choices.join('\n') })).toEqual([problem]);
});
