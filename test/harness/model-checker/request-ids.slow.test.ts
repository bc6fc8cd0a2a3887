import { expect, it } from '@jest/globals';
import { defineProtocol, Json, reply, replyTo, request, rpc, Type, type View } from 'maelstate';
import { assign, setup } from 'xstate';
import relay from '../../../machines/how-to/relay.ts';
import type { Bounds } from '../../../src/harness/model-checker/bounds.ts';
import { modelCheckMachine } from './model-check-machine.ts';

const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  poll: request({}, { count: Type.Integer() }),
});
const view: View<never> = {
  node: ({ value }) => ({ role: String(value), waits: false }),
  invariant: (nodes) => (nodes.some(({ role }) => role === 'bad') ? 'bad' : undefined),
};
const answer = reply(({ context }: any) => ({ count: context.count }));
const countPoll = assign(({ context }: any) => ({ count: Math.min(3, context.count + 1) }));
const RENUMBERED = 'Request IDs are renumbered, because no node reads them';

/** Checks two nodes. After a delay, n0 polls n1, and retries until it gets a reply. */
function checkPolling(server: object, onDone: object, bounds: Partial<Bounds> = {}) {
  const machine = setup({ schemas: protocol, actors: { rpc } }).createMachine({
    context: ({ input }: any) => ({ nodeId: input.nodeId, count: 0 }),
    initial: 'starting',
    states: {
      starting: {
        always: [
          { guard: ({ context }: any) => context.nodeId === 'n0', target: 'idle' },
          'serving',
        ],
      },
      idle: { after: { 100: 'polling' } },
      polling: {
        invoke: {
          src: 'rpc',
          input: { dest: 'n1', body: { type: 'poll' } },
          onDone: [onDone, 'finished'],
          onError: { target: 'polling', reenter: true },
        },
      },
      serving: { on: { poll: { actions: [countPoll, answer] } }, ...server },
      holding: {
        on: { poll: { actions: countPoll } },
        after: {
          100: {
            target: 'serving',
            actions: replyTo(
              ({ context }: any) => context.held,
              ({ context }: any) => ({ count: context.count }),
            ),
          },
        },
      },
      finished: {},
      bad: { on: { poll: { actions: answer } } }, // Otherwise, n0 would retry forever.
    },
  } as never);
  return modelCheckMachine(machine, 'echo', { nodeCount: 2, operations: 0, ...bounds }, view);
}

const failIf = (guard: (event: any) => boolean) => ({
  guard: ({ event }: any) => guard(event),
  target: 'bad',
});
const never = failIf(() => false);

it('verify finishes for the relay recipe', async () => {
  const result = await modelCheckMachine(relay, 'echo', { nodeCount: 2 });
  expect(result).toMatchObject({
    end: 'complete',
    reductions: expect.arrayContaining([RENUMBERED]),
  });
});

it.each(['unordered', 'ordered', 'latest'] as const)(
  'verify finishes for unlimited retries on %s links',
  async (links) => {
    const result = await checkPolling({}, never, { links, drops: 1 });
    expect(result).toMatchObject({
      end: 'complete',
      reductions: expect.arrayContaining([RENUMBERED]),
    });
  },
);

it('a counterexample tells the attempts of a request apart', async () => {
  // The third reply completes the request only if the last attempt is the last to arrive.
  const isThirdReply = failIf(({ output }) => output.count === 3);
  const { problem, choices } = await checkPolling({}, isThirdReply);
  expect(problem).toBe('bad');
  expect(choices?.filter((choice) => choice.startsWith('fire'))).toHaveLength(3);
});

it.each<[string, object, object]>([
  [
    'the receiver reads one',
    { on: { poll: [failIf(({ body }) => body.msg_id === 5), { actions: answer }] } },
    never,
  ],
  ['the sender reads one', {}, failIf(({ output }) => output.in_reply_to === 5)],
  ['the sender reads the ID of a reply', {}, failIf(({ output }) => output.msg_id === 5)],
])('verify uses real message IDs if %s', async (_, server, onDone) => {
  expect(await checkPolling(server, onDone)).toMatchObject({ problem: 'bad' });
});

it.each<[string, object, Partial<Bounds>]>([
  [
    'a node stores a request',
    { on: { poll: { target: 'holding', actions: assign(({ event }: any) => ({ held: event })) } } },
    {},
  ],
  ['a node can restart', {}, { kills: 1 }],
  ['links are stubborn', {}, { links: 'stubborn' }],
])('verify uses real message IDs if %s', async (_, server, bounds) => {
  const { end, reductions } = await checkPolling(server, never, { timers: 3, ...bounds });
  expect(end).toBe('complete');
  expect(reductions).not.toContain(RENUMBERED);
});
