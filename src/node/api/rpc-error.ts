import { brandClass } from '../wire/brand-class.ts';
import { errorCodes, type ErrorName, isDefinite, getErrorCodeName } from '../wire/error-codes.ts';

/**
 * An error with a Maelstrom error code. Return one from the `reply` callback to send an error
 * reply. The `rpc` actor fails with one when it receives an error reply or times out.
 *
 * @example
 * reply(({ context }) =>
 *   context.value === undefined
 *     ? new RpcError('key-does-not-exist', 'No value was written')
 *     : { value: context.value },
 * );
 */
export class RpcError extends Error {
  override readonly name = 'RpcError';
  /** The numeric Maelstrom error code. */
  readonly code: number;

  /** @param code The name of a standard error code, or a custom code of 1000 or higher. */
  constructor(code: ErrorName | number, text: string) {
    super(text);
    this.code = typeof code === 'number' ? code : errorCodes[code];
  }

  /**
   * The name of the error code, such as `precondition-failed`, or `custom` if Maelstrom doesn't
   * define the code.
   */
  get reason(): ErrorName | 'custom' {
    return getErrorCodeName(this.code) ?? 'custom';
  }

  /**
   * Whether the error guarantees that the request had no effect. After an indefinite
   * error, such as a timeout, the outcome is unknown.
   */
  get isDefinite(): boolean {
    return isDefinite(this.code);
  }
}
brandClass(RpcError, 'rpcError');

/**
 * Returns whether a value is an `RpcError` and, if `reason` is given, whether it has that reason.
 *
 * @example
 * const timedOut = ({ event }: { event: ErrorActorEvent }) => isRpcError(event.error, 'timeout');
 */
export function isRpcError(error: unknown, reason?: RpcError['reason']): error is RpcError {
  return error instanceof RpcError && (reason === undefined || error.reason === reason);
}
