import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, replyTo, request, type View } from 'maelstate';
import { type AnyStateMachine, assign, setup } from 'xstate';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import type { Workload } from '../../../../src/harness/workloads/workload.ts';
import { play, verify } from '../../../../src/testing.ts';

const protocol = defineProtocol({ generate: request({}, { id: Json }) });
const createMachine = (config: object) =>
  setup({ schemas: protocol } as never).createMachine(
    config as never,
  ) as unknown as AnyStateMachine;

const replyToHeld = replyTo(
  ({ context }: any) => context.held,
  () => ({ id: 0 }),
);
const replyNow = reply(() => ({ id: 1 }));

/** Creates a node that replies to requests in batches of two. */
const createBatcher = (whileHalfFull: object = {}) =>
  createMachine({
    context: {},
    initial: 'empty',
    states: {
      empty: {
        on: { generate: { target: 'half', actions: assign({ held: ({ event }: any) => event }) } },
      },
      half: {
        on: { generate: { target: 'done', actions: [replyToHeld, replyNow] } },
        ...whileHalfFull,
      },
      done: { on: { generate: { actions: replyNow } } },
    },
  });

const ticks = { after: { 100: { target: 'half', reenter: true } } };
const flushes = { after: { 100: { target: 'done', actions: replyToHeld } } };
const run = { workload: 'unique-ids', nodeCount: 1 };

it.each([
  ['has no timer', {}, {}],
  ['has a timer that never flushes', ticks, {}],
  ['has a timer beyond the bound', ticks, { timers: 0 }],
])('a node that waits for a full batch is INVALID if it %s', async (_, config, bounds) => {
  const node = createBatcher(config);
  const { problem, counterexample = '' } = await verify({ ...run, node, ...bounds });
  expect(problem).toMatch(/clients (are waiting|wait) for n0/);
  expect(counterexample).toBe('start 1\nask n0 generate');
  expect(play({ ...run, node, choices: counterexample })).toEqual([problem]);
});

it.each([{}, { timers: 0 }])(
  'a node that flushes a partial batch is VALID with %j',
  async (bounds) => {
    expect(await verify({ ...run, node: createBatcher(flushes), ...bounds })).toMatchObject({
      complete: true,
    });
  },
);

it.each([{}, ticks])('a request of a custom workload can wait for another: %j', async (config) => {
  const original = findWorkload('unique-ids');
  const workload: Workload = {
    ...original,
    createSource: (context) => original.createSource(context),
  };
  const node = createBatcher(config);
  expect(await verify({ ...run, node, workload })).toMatchObject({ complete: true });
  expect((await verify({ ...run, node, workload, operations: 1 })).problem).toContain('clients');
});

it('the goal of `settled` can depend on a request that was not sent yet', async () => {
  const node = createMachine({
    initial: 'open',
    states: { open: { on: { generate: { target: 'decided', actions: replyNow } } }, decided: {} },
  });
  const view: View<any> = {
    node: ({ value }) => ({ role: String(value) }),
    settled: (nodes) => nodes.every(({ role }) => role === 'decided'),
  };
  expect(await verify({ ...run, node, view, operations: 1 })).toMatchObject({ complete: true });
});
