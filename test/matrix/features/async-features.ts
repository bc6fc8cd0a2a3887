import { type EventOf, replyTo } from 'maelstate';
import {
  type AnyActorLogic,
  type AnyActorRef,
  assign,
  createMachine,
  fromCallback,
  fromObservable,
  fromPromise,
  spawnChild,
} from 'xstate';
import { createEchoNode, everyTick, type Feature, type protocol } from './feature.ts';

const promises = 'Promises';
const callbacks = 'Callbacks and timers';

type Args = { context: { request: EventOf<typeof protocol, 'echo'> } };

/** A node that replies only if the state `working` finishes before its timeout. */
function replyAfter(group: string, working: object): Feature {
  const sendReply = replyTo(
    ({ context }: Args) => context.request,
    ({ context }: Args) => ({ echo: context.request.body.echo }),
  );
  const handler = createMachine({
    id: 'handler',
    context: ({ input }: { input: object }) => input,
    initial: 'working',
    states: {
      working: { ...working, on: { finish: 'done' }, after: { 4000: 'late' } },
      done: { type: 'final', entry: sendReply },
      late: { type: 'final' },
    },
  } as never);
  const spawn = spawnChild(handler, {
    input: ({ event }: { event: unknown }) => ({ request: event }),
  });
  return { group, create: () => createEchoNode({ on: { echo: { actions: spawn } } } as never) };
}

const invoke = (src: AnyActorLogic) => ({ invoke: { src, onDone: 'done' } });
const onEntry = (run: (finish: () => void) => unknown) => ({
  entry: ({ self }: { self: AnyActorRef }) => void run(() => self.send({ type: 'finish' })),
});
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

let ticksOfAllNodes = 0;

/** Nodes that do work, or keep state, outside their statechart. */
export const asyncFeatures: Record<string, Feature> = {
  promise: replyAfter(promises, invoke(fromPromise(async () => {}))),
  // The steps look alike from outside.
  'promise that sleeps': replyAfter(
    promises,
    invoke(
      fromPromise(async () => {
        for (let step = 0; step < 4; step++) await sleep(10);
      }),
    ),
  ),
  'promise at startup': {
    group: promises,
    create: () =>
      createEchoNode({
        initial: 'loading',
        states: {
          loading: {
            invoke: { src: fromPromise(async () => {}), onDone: 'ready' },
            on: { echo: '#failed' },
          },
          ready: {},
        },
      }),
  },
  'async action': replyAfter(
    promises,
    onEntry((finish) => Promise.resolve().then(finish)),
  ),
  callback: replyAfter(
    callbacks,
    invoke(fromCallback(({ sendBack }) => sendBack({ type: 'finish' }))),
  ),
  observable: replyAfter(
    callbacks,
    invoke(
      fromObservable(() => ({
        subscribe(observer: unknown) {
          const timer = setTimeout(() => (observer as { complete(): void }).complete(), 10);
          return { unsubscribe: () => clearTimeout(timer) };
        },
      })),
    ),
  ),
  setTimeout: replyAfter(
    callbacks,
    onEntry((finish) => setTimeout(finish, 10)),
  ),
  'file I/O': replyAfter(
    'Asynchronous I/O',
    invoke(fromPromise(() => process.getBuiltinModule('node:fs/promises').stat('.'))),
  ),
  'synchronous file I/O': {
    group: 'Synchronous I/O',
    create: (isBuggy) => {
      const isFile = () => process.getBuiltinModule('node:fs').statSync('.').isFile();
      return createEchoNode({
        after: { 100: { guard: () => isFile() !== isBuggy, target: '#failed' } },
      });
    },
  },
  'module variable': {
    group: 'Module variables',
    bounds: { timers: 3 },
    create: () => createEchoNode(everyTick(assign(() => ({ ticks: ++ticksOfAllNodes })))),
  },
};
