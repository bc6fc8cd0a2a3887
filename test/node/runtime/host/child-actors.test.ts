import { describe, expect, it } from '@jest/globals';
import { call, defineProtocol, Json, reply, request, rpc, update } from 'maelstate';
import { fast } from 'maelstate/fast';
import { simulate, startNode } from 'maelstate/testing';
import {
  type AnyStateMachine,
  createActor,
  createMachine,
  enqueueActions,
  fromPromise,
  setup,
  spawnChild,
  stopChild,
} from 'xstate';

const schemas = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });
const replyWithEcho = reply(({ event }) => ({ echo: event.body.echo }));
const missingKey = { dest: 'lin-kv', body: { type: 'read', key: 'k' } };

describe.each([
  ['XState', (machine: AnyStateMachine) => machine],
  ['the fast interpreter', fast],
])('with %s', (_, prepare) => {
  /** Simulates a node that runs an action for each request. */
  async function run(action: unknown) {
    const config = { id: 'm', on: { echo: { actions: [action, replyWithEcho] } } };
    const node = prepare(setup({ schemas }).createMachine(config as {}));
    const { results, logs } = await simulate({
      node,
      workload: 'echo',
      nodeCount: 1,
      timeLimit: 1,
      latency: 10,
    });
    return { problem: results.findings[0]?.problem, logs: logs.map(({ text }) => text) };
  }

  it.each([
    ['an error reply to rpc', { src: rpc, input: missingKey }],
    ['an rpc without a body', { src: rpc, input: { dest: 'n0' } }],
    ['a timeout in update', { src: update, input: { service: 'lin-kv', key: 'k', timeoutMs: 1 } }],
    ['a rejected call', { src: fromPromise(({ self }) => call(self, rpc, missingKey)) }],
  ])("%s names the user's machine and state", async (_name, invoke) => {
    const courier = createMachine({
      id: 'courier',
      initial: 'delivering',
      states: { delivering: { invoke } },
    } as {});
    const { problem } = await run(spawnChild(courier));
    expect(problem).toMatch(/"courier" .*in state delivering/);
    expect(problem).not.toMatch(/waiting|reading/);
  });

  it('a child can start many children while it creates its context', async () => {
    const worker = createMachine({});
    const pool = createMachine({
      context: ({ spawn }) => ({
        workers: Array.from({ length: 100 }, () => spawn(worker).start()),
      }),
    });
    expect(await run(spawnChild(pool))).toEqual({ problem: undefined, logs: [] });
  });

  it('an rpc that is started with createActor causes one warning', async () => {
    const { logs } = await run(() => createActor(rpc, { input: missingKey }).start().stop());
    expect(logs).toEqual([expect.stringContaining('never sent')]);
  });
});

describe('the warning about finished children', () => {
  const job = createMachine({ initial: 'done', states: { done: { type: 'final' } } });
  const cleanup = {
    'xstate.done.actor.*': { actions: stopChild(({ event }) => Object(event).actorId) },
  };

  it.each([
    ['finished children with IDs', job, true, {}, 1, 1200],
    ['finished children without IDs', job, false, {}, 0, 1],
    ['children that are stopped', job, true, cleanup, 0, 0],
    ['running children', createMachine({}), true, {}, 0, 1200],
  ])('with 1,200 %s', async (_, logic, hasId, on, warnings, children) => {
    const spawn = enqueueActions(({ event, enqueue }) => {
      for (let index = 0; index < 100; index++)
        enqueue.spawnChild(logic, hasId ? { id: `${Object(event).body.echo * 100 + index}` } : {});
    });
    const node = startNode(
      setup({ schemas }).createMachine({
        on: { ...on, echo: { actions: [spawn, replyWithEcho] } },
      } as {}),
    );
    for (let echo = 0; echo < 12; echo++) await node.ask({ type: 'echo', echo });
    expect(node.logs.filter((text) => text.includes('stopChild'))).toHaveLength(warnings);
    expect(Object.keys(Object(node.snapshot).children)).toHaveLength(children);
  });
});
