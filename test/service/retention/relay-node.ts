import { call, defineProtocol, Json, reply, replyTo, request, responseTo, rpc } from 'maelstate';
import { fast } from 'maelstate/fast';
import { cancel, enqueueActions, fromPromise, setup, spawnChild, stopChild } from 'xstate';
import { measureProcess } from './measure-process.ts';

const MINUTE_MS = 60_000;

/** The peer n1 always replies, and n2 never does. */
const hop = (dest: string, timeoutMs = dest === 'n2' ? 1 : MINUTE_MS) => ({
  dest,
  body: { type: 'hop' },
  timeoutMs,
});

const finish: any = {
  target: 'done',
  actions: replyTo(
    ({ context }: any) => context.event,
    () => ({}),
  ),
};

const relay = setup({ actors: { rpc } }).createMachine({
  context: ({ input }) => ({ event: input }),
  initial: 'asking',
  states: {
    asking: {
      invoke: {
        src: 'rpc',
        input: ({ context }) => hop(context['event'].body.dest),
        onDone: finish,
        onError: finish,
      },
    },
    done: { type: 'final' },
  },
});

async function callAndReply({ self, emit }: any, event: any): Promise<void> {
  await call(self, rpc, hop('n1'));
  emit(responseTo(event, {}));
}

let workerScope: unknown;
const getEvent = ({ event }: any) => event;
const getId = ({ event }: any) => event.body.id;

const transitions: any = {
  relay: { actions: spawnChild('relay', { input: getEvent }) },
  call: { actions: spawnChild('caller', { input: getEvent }) },
  work: {
    actions: ({ event }: any) => queueMicrotask(() => void callAndReply(workerScope, event)),
  },
  churn: {
    actions: enqueueActions(({ enqueue, event }: any) => {
      const { body } = event;
      enqueue.spawnChild('rpc', { id: body.id, input: hop('n2', MINUTE_MS) });
      enqueue.raise({ type: 'never' }, { id: body.id, delay: MINUTE_MS });
      enqueue.raise({ type: 'undo', body, request: event }, { delay: 1 });
    }),
  },
  undo: {
    actions: [
      stopChild(getId),
      cancel(getId),
      replyTo(
        ({ event }: any) => event.request,
        () => ({}),
      ),
    ],
  },
  measure: { actions: reply((() => ({ usage: measureProcess() })) as never) },
};

const machine = setup({
  schemas: defineProtocol({
    relay: request({ dest: Json }),
    call: request(),
    work: request(),
    churn: request({ id: Json }),
    measure: request({}, { usage: Json }),
  }),
  actors: {
    rpc,
    relay,
    caller: fromPromise((scope) => callAndReply(scope, scope.input)),
    worker: fromPromise((scope) => new Promise(() => (workerScope = scope))),
  },
}).createMachine({ id: 'relay', invoke: { src: 'worker' }, on: transitions });

export default process.env['INTERPRETER'] === 'fast' ? fast(machine) : machine;
