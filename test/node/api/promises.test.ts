import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import timers from 'node:timers/promises';
import { describe, expect, it } from '@jest/globals';
import {
  defineProtocol,
  type EventOf,
  Json,
  type NodeInput,
  type NodeTypes,
  replyTo,
  request,
} from 'maelstate';
import { simulate, startNode } from 'maelstate/testing';
import {
  type AnyActorLogic,
  type AnyActorRef,
  assign,
  createActor,
  fromPromise,
  setup,
  toPromise,
  waitFor,
} from 'xstate';

const protocol = defineProtocol({ echo: request({ echo: Json }, { echo: Json }) });

interface Context extends NodeInput {
  asked: EventOf<typeof protocol, 'echo'> | null;
}

interface Input {
  echo: Json;
  self: AnyActorRef;
}

/** Creates an echo node that invokes `logic` to compute each reply. */
function createEchoNode(logic: AnyActorLogic) {
  const getPendingRequest = ({ context }: { context: Context }) =>
    context.asked as EventOf<typeof protocol, 'echo'>;
  return setup({
    schemas: protocol,
    types: {} as NodeTypes<typeof protocol, Context>,
    actors: { answer: logic as ReturnType<typeof fromPromise<Json, Input>> },
  }).createMachine({
    id: 'thinking',
    context: ({ input }) => ({ ...input, asked: null }),
    initial: 'idle',
    states: {
      idle: {
        on: { echo: { target: 'thinking', actions: assign({ asked: ({ event }) => event }) } },
      },
      thinking: {
        invoke: {
          src: 'answer',
          input: ({ context, self }) => ({ echo: getPendingRequest({ context }).body.echo, self }),
          onDone: {
            target: 'idle',
            actions: replyTo(getPendingRequest, ({ event }) => ({ echo: event.output })),
          },
        },
      },
    },
  });
}

const createPromiseLogic = (compute: (echo: Json, input: Input) => Promise<Json>) =>
  fromPromise<Json, Input>(({ input }) => compute(input.echo, input));

describe('promises in simulated time', () => {
  const simulatedCases: [string, AnyActorLogic][] = [
    ['resolves immediately', createPromiseLogic(async (echo) => echo)],
    [
      'awaits many microtasks',
      createPromiseLogic(async (echo) => {
        for (let step = 0; step < 1000; step++) await Promise.resolve();
        const [first] = await Promise.all([echo, Promise.resolve(1)]);
        return first as Json;
      }),
    ],
    [
      'awaits another actor',
      createPromiseLogic((echo) => toPromise(createActor(fromPromise(async () => echo)).start())),
    ],
    ['waits for a timer', createPromiseLogic((echo) => timers.setTimeout(10, echo))],
    [
      'waits for a state of the node',
      createPromiseLogic(async (echo, { self }) => {
        await waitFor(self, (snapshot) => snapshot.value === 'thinking');
        return echo;
      }),
    ],
  ];

  it.each(simulatedCases)('a promise that %s settles deterministically', async (_, logic) => {
    const node = createEchoNode(logic);
    expect(await startNode(node).ask({ type: 'echo', echo: 7 })).toMatchObject({ echo: 7 });
    const test = { node, workload: 'echo', nemesis: ['pause', 'kill'], seed: 3 } as const;
    const { valid, summary, history, messages } = await simulate(test);
    expect([valid, summary]).toEqual([true, summary]);
    expect(history.filter(({ type }) => type === 'ok').length).toBeGreaterThan(30);
    expect((await simulate(test)).messages).toEqual(messages);
  });

  const realIoCases: [string, AnyActorLogic, RegExp][] = [
    [
      'a file',
      createPromiseLogic(async () => (await stat(import.meta.filename)).size),
      /file I\/O/,
    ],
    [
      'a socket',
      createPromiseLogic(
        (echo) =>
          new Promise((resolve) => {
            const socket = connect(9, '127.0.0.1', () => resolve(echo));
            socket.on('error', () => {});
          }),
      ),
      /network I\/O/,
    ],
  ];

  it.each(realIoCases)(
    'a promise that waits for %s fails the test',
    async (_, logic, resourcePattern) => {
      const node = createEchoNode(logic);
      const startedAt = performance.now();
      const { valid, summary } = await simulate({ node, workload: 'echo' });
      expect(performance.now() - startedAt).toBeLessThan(5000);
      expect(valid).toBe(false);
      expect(summary).toMatch(resourcePattern);
      expect(summary).toMatch(/in actor answer, which never completes in simulated time/);
      expect(summary).toMatch(/Run without --simulate/);
      await expect(startNode(node).ask({ type: 'echo', echo: 1 })).rejects.toThrow(resourcePattern);
    },
  );
});
