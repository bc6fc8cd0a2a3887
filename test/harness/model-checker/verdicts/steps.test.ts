import { expect, it } from '@jest/globals';
import { defineNode, defineProtocol, Json, message, reply, request, type View } from 'maelstate';
import { type AnyStateMachine, assign, emit, setup } from 'xstate';
import { play } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const protocol = defineProtocol({ echo: request({ echo: Json }, { echo: Json }), ping: message() });
const answer = reply(({ event }: any) => ({ echo: event.body.echo }));

const createMachine = (config: object) =>
  setup({ schemas: protocol } as never).createMachine(
    config as never,
  ) as unknown as AnyStateMachine;

const storeAndEnter = (target: string) => ({
  entry: emit({ type: 'disk.append', records: [target] }),
  on: { 'disk.synced': target },
});

const roles = ['follower', 'storing', 'confirming', 'candidate'];
const node = defineNode({
  stores: true,
  machine: createMachine({
    initial: 'follower',
    states: {
      follower: { after: { 100: 'storing' } },
      storing: storeAndEnter('confirming'),
      confirming: storeAndEnter('candidate'),
      candidate: {},
    },
  }),
});

/** Returns the violation that `verify` finds, after checking that `play` agrees. */
async function findProblem(invariants: Partial<View<any>>): Promise<string | undefined> {
  const view: View<any> = {
    node: ({ value }) => ({ role: String(value), waits: false }),
    ...invariants,
  };
  const bounds = { nodeCount: 2, operations: 0, kills: 1 };
  const { end, problem, choices } = await modelCheckMachine(node, 'echo', bounds, view);
  expect(end).toBe(problem ? 'problem' : 'complete');
  const script = choices?.join('\n') ?? 'start 2\nfire n0\npass 100';
  const [first] = await play({ node, view, workload: 'echo', choices: script });
  expect(first).toBe(problem);
  return problem;
}

it.each(roles.flatMap((from) => roles.flatMap((to) => (from === to ? [] : { from, to }))))(
  'a transition invariant sees $from to $to only if the states are consecutive',
  async ({ from, to }) => {
    const problem = await findProblem({
      transitionInvariant: (before, after) =>
        before.role === from && after.role === to ? 'moved' : undefined,
    });
    expect(problem).toBe(roles.indexOf(to) === roles.indexOf(from) + 1 ? 'n0 moved' : undefined);
  },
);

it.each(roles.flatMap((first) => roles.map((second) => ({ first, second }))))(
  'an invariant sees $first with $second, unless both nodes wait for a sync',
  async ({ first, second }) => {
    const problem = await findProblem({
      invariant: ([a, b]) => (a?.role === first && b?.role === second ? 'seen' : undefined),
    });
    const areBothSyncing = [first, second].every((role) => role.endsWith('ing'));
    expect(problem).toBe(areBothSyncing ? undefined : 'seen');
  },
);

it.each(['pass 100', 'fire n0'])(
  '%s treats timers that are due together as separate steps',
  async (step) => {
    const count = assign({ term: ({ context }: any) => context.term + 1 });
    const region = { after: { 100: { actions: count } } };
    const machine = createMachine({
      context: { term: 0 },
      type: 'parallel',
      states: { a: region, b: region },
    });
    const view: View<any> = {
      node: ({ context }) => ({ term: context.term, waits: false }),
      transitionInvariant: (before, after) =>
        after.term! > before.term! + 1 ? 'skipped a term' : undefined,
    };
    const bounds = { operations: 0, script: `start 1\n${step}` };
    expect((await modelCheckMachine(machine, 'echo', bounds, view)).end).toBe('complete');
  },
);

it.each([
  ['c77', 'n0 sent a message to unknown dest "c77"'],
  ['c1', undefined],
])('a node can send a message to %s only if that client exists', async (dest, problem) => {
  const send = emit({ type: 'send', dest, body: { type: 'ping' } });
  const machine = createMachine({ on: { echo: { actions: [answer, send] } } });
  const result = await modelCheckMachine(machine, 'echo', { nodeCount: 1 });
  expect([result.end, result.problem]).toEqual([problem ? 'problem' : 'complete', problem]);
});
