import type { RpcError } from '../../node/api/rpc-error.ts';

/** The errors that a service reports only after it has looked for an earlier attempt of the request. */
const REPORTED_AFTER_DEDUPLICATION: ReadonlySet<RpcError['reason']> = new Set([
  'abort',
  'key-does-not-exist',
  'key-already-exists',
  'precondition-failed',
  'txn-conflict',
]);

/** The requests with which a client changes a durable actor. */
export const ACTOR_COMMANDS: ReadonlySet<string> = new Set(['send', 'start', 'retry', 'end']);

/** Returns whether the error of a retry also shows that the request's earlier attempts had no effect. */
export function rulesOutEarlierAttempts({ reason }: RpcError, requestType: string): boolean {
  // An earlier attempt may have been applied to an actor that has since been deleted.
  if (reason === 'key-does-not-exist' && ACTOR_COMMANDS.has(requestType)) return false;
  return REPORTED_AFTER_DEDUPLICATION.has(reason);
}
