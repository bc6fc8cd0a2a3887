import type { EventOf, Protocol, request, RequestEvent } from 'maelstate';

/** The request schemas of a service, keyed by request type. Create each schema with `request()`. */
export type Requests = Record<string, ReturnType<typeof request>>;

type RequestOf<R extends Requests, K extends keyof R & string> = EventOf<Protocol<R>, K>;

/** The body of a request of type `K`, without `msg_id`. */
export type CommandOf<R extends Requests, K extends keyof R & string = keyof R & string> = {
  [T in K]: Omit<RequestOf<R, T>['body'], 'msg_id'>;
}[K];

/**
 * The body of the reply to a request of type `K`, without `type` and the message IDs. It is `{}` if
 * the reply has no other fields.
 */
export type Reply<R extends Requests, K extends keyof R & string> =
  RequestOf<R, K> extends RequestEvent<infer _, infer Fields>
    ? keyof Fields extends never
      ? Record<string, never>
      : Fields
    : never;
