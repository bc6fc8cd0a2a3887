import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { StateMachine } from 'xstate';
import type { EndpointId } from '../../wire/message.ts';
import type { Encoded, MessageSpecs, Protocol, RequestSpec } from '../protocol.ts';
import type { Shape, ShapePayload } from '../shape.ts';
import { rpc } from './rpc.ts';

/** The types of the messages that were declared with `request`. */
type RequestType<S extends MessageSpecs> = {
  [K in keyof S & string]: S[K] extends RequestSpec<Shape, Shape> ? K : never;
}[keyof S & string];

/** A body with a payload. It omits the index signature with which Zod describes an empty object. */
type BodyWithPayload<Header, Payload> = Payload extends unknown
  ? Header & { [F in keyof Payload as [Payload[F]] extends [never] ? never : F]: Payload[F] }
  : never;

/** The receiver applies a schema for the whole payload, so a request holds that schema's input. */
type RequestPayload<P extends Shape> =
  P extends StandardSchemaV1<infer Input, object> ? Input : ShapePayload<P>;

/** Allows an `Encoded` value for each field. */
type Encodable<Payload> = {
  [F in keyof Payload]: [Payload[F]] extends [never] ? never : Payload[F] | Encoded<Payload[F]>;
};

/** The body of a request of type `K`, without `msg_id`. */
type RpcRequestBody<S extends MessageSpecs, K extends keyof S> = K extends unknown
  ? BodyWithPayload<{ type: K }, Encodable<RequestPayload<S[K]['parts']>>>
  : never;

/** The body of the reply to a request of type `K`. */
type RpcReplyBody<S extends MessageSpecs, K extends keyof S & string> = K extends unknown
  ? S[K] extends RequestSpec<Shape, infer R>
    ? BodyWithPayload<{ type: `${K}_ok`; in_reply_to: number }, ShapePayload<R>>
    : never
  : never;

/** The type of `rpc` with another request body and reply body. */
type TypedRpc<RequestBody, ReplyBody> =
  typeof rpc extends StateMachine<
    infer Context,
    infer Event,
    infer Children,
    infer Actor,
    infer Action,
    infer Guard,
    infer Delay,
    infer Value,
    infer Tag,
    infer _Input,
    infer _Output,
    infer Emitted,
    infer Meta,
    infer Schema
  >
    ? StateMachine<
        Context,
        Event,
        Children,
        Actor,
        Action,
        Guard,
        Delay,
        Value,
        Tag,
        { dest: EndpointId; body: RequestBody; timeoutMs?: number },
        ReplyBody,
        Emitted,
        Meta,
        Schema
      >
    : never;

/**
 * Returns the `rpc` actor, typed by a protocol. The `body` of its input is one of the protocol's
 * requests, and its output is one of the replies. Invoke it, or pass it to `call`. The types aren't
 * checked at run time.
 *
 * To read a reply's fields, check its `type`, or name the request in `K`. TypeScript allows extra
 * fields in the `input` of an `invoke`, so it detects a misspelled optional field only in `call`.
 *
 * @typeParam K The types of the requests that the actor sends. Default: all requests.
 * @example
 * setup({ actors: { rpc: rpcFor(protocol) } }).createStateConfig({
 *   invoke: { src: 'rpc', input: { dest: 'n1', body: { type: 'read' } }, onDone: 'idle' },
 * });
 *
 * const read = rpcFor<typeof protocol, 'read'>(protocol);
 * fromPromise(async ({ self }) => (await call(self, read, { dest: 'n1', body: { type: 'read' } })).value);
 */
export function rpcFor<
  P extends Protocol<MessageSpecs>,
  K extends RequestType<P['specs']> = RequestType<P['specs']>,
>(protocol: P): NoInfer<TypedRpc<RpcRequestBody<P['specs'], K>, RpcReplyBody<P['specs'], K>>> {
  void protocol; // Only its type is used.
  return rpc as never;
}
