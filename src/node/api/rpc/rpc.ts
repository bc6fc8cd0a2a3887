import { assertEvent, assign, emit, setup } from 'xstate';
import { errorCodes } from '../../wire/error-codes.ts';
import type { Body, EndpointId } from '../../wire/message.ts';
import { RpcError } from '../rpc-error.ts';
import { isNodeActor, reportUnsentRpc } from './node-system.ts';

/** The input of the `rpc` actor. */
export interface RpcInput {
  /** The node or service to send the request to. */
  dest: EndpointId;
  /** The request body. The host adds `msg_id`. */
  body: { type: string; [part: string]: unknown };
  /** How long to wait for the reply, in milliseconds. Default: 1,000. */
  timeoutMs?: number;
}

/**
 * Emit this event to send a request. The host assigns a `msg_id` and delivers the reply to the
 * emitting actor.
 */
export interface RpcRequest {
  type: 'rpc.request';
  dest: EndpointId;
  body: Body;
}

/** The event that delivers a reply to the actor that emitted the `RpcRequest`. */
export interface RpcReply {
  type: 'rpc.reply';
  body: Body;
}

const DEFAULT_TIMEOUT_MS = 1000;

/** The context of the `rpc` actor: its input, and the reply or error once there is one. */
export interface RpcContext extends Required<RpcInput> {
  reply: Body | null;
  error: RpcError | null;
}

/**
 * Actor logic that sends one request to another node or a service and waits for the reply. Its
 * input is an `RpcInput`, and its output is the reply's body. On an error reply or a timeout, it
 * fails with an `RpcError`.
 *
 * The actor doesn't retry. A reply that arrives after the actor has stopped is logged and ignored.
 *
 * @example
 * setup({ actors: { rpc } }).createStateConfig({
 *   invoke: { src: 'rpc', input: seqKv.read('total'), onDone: 'idle', onError: 'failed' },
 * });
 */
export const rpc = setup({
  types: {
    context: {} as RpcContext,
    events: {} as RpcReply,
    input: {} as RpcInput,
    output: {} as Body,
    emitted: {} as RpcRequest,
  },
  delays: { patience: ({ context }) => context.timeoutMs },
  guards: { isError: ({ event }) => event.body.type === 'error' },
  actions: {
    ask: emit(({ context: { dest, body }, self }) => {
      if (!isNodeActor(self)) reportUnsentRpc();
      return { type: 'rpc.request', dest, body };
    }),
    keepReply: assign(({ event }) => ({ reply: event.body })),
    keepError: assign(({ event }) => {
      assertEvent(event, 'rpc.reply');
      const { code, text } = event.body;
      return { error: new RpcError(Number(code ?? errorCodes.crash), String(text ?? '')) };
    }),
    keepTimeout: assign(({ context: { dest, body, timeoutMs } }) => ({
      error: new RpcError(
        'timeout',
        `${dest} did not reply to ${body.type} within ${Math.round(timeoutMs)} ms`,
      ),
    })),
    throwError: ({ context }) => {
      throw context.error;
    },
  },
}).createMachine({
  id: 'rpc',
  context: ({ input: { dest, body, timeoutMs = DEFAULT_TIMEOUT_MS } }) => ({
    dest,
    body,
    timeoutMs,
    reply: null,
    error: null,
  }),
  output: ({ context }) => context.reply as Body,
  initial: 'waiting',
  states: {
    waiting: {
      entry: 'ask',
      on: {
        'rpc.reply': [
          { guard: 'isError', target: 'failed', actions: 'keepError' },
          { target: 'answered', actions: 'keepReply' },
        ],
      },
      after: { patience: { target: 'failed', actions: 'keepTimeout' } },
    },
    answered: { type: 'final' },
    failed: { entry: 'throwError' },
  },
});
