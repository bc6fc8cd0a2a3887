import type { Body } from '../../../node/wire/message.ts';
import type { FinalOperation, Operation, Session } from '../workload.ts';
import { type TSchema, Type } from 'typebox';

/**
 * Creates a stateless session that sends exactly one request per operation.
 *
 * @param toRequest Builds the request for an operation.
 * @param toValue Converts a successful reply to the value that is recorded in the history.
 *
 * @example
 * const createSession = () => oneRequest(({ f }) => ({ type: f }), () => null);
 */
export function oneRequest(
  toRequest: (operation: Operation) => Body,
  toValue: (operation: Operation, reply: Body) => unknown,
): Session {
  return {
    *perform(operation) {
      return toValue(operation, yield toRequest(operation));
    },
  };
}

/**
 * Creates a `nextFinal` function that makes each worker perform one final read.
 *
 * @example
 * const source: OperationSource = { next: () => ({ f: 'add', value: 1 }), nextFinal: finalReads() };
 */
export function finalReads(): (worker: number) => FinalOperation | undefined {
  const finishedWorkers = new Set<number>();
  return (worker) => {
    if (finishedWorkers.has(worker)) return undefined;
    finishedWorkers.add(worker);
    return { f: 'read', value: null };
  };
}

/**
 * Creates the schema of an array in a reply. As in Maelstrom, `null` is accepted in place of an
 * empty array.
 *
 * @example
 * replyOf('read_ok', { messages: listOf(Type.Integer()) })
 */
export function listOf(schema: TSchema) {
  return Type.Union([Type.Array(schema), Type.Null()]);
}

/** Accepts the same values as `listOf(Type.Unknown())`, whose validator would visit every item. */
export const anyListSchema = Type.Union([Type.Unsafe({ type: 'array' }), Type.Null()]);

/** The schema of the value of an operation that takes no argument. */
export const noArgumentSchema = Type.Null();
