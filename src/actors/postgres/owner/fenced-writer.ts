import { setTimeout as delay } from 'node:timers/promises';
import { RpcError } from '../../../node/api/rpc-error.ts';
import { createNotOwnerError } from '../../requests/errors.ts';
import { DatabaseError, LOCK_TIMEOUT, NO_PRIVILEGE } from '../connection/database-error.ts';
import type { Lease, WriteResult } from '../tables/lease.ts';
import type { RowChanges } from '../tables/rows.ts';

const SETTLE_RETRY_MS = 50;

export const createTakeoverError = () =>
  createNotOwnerError('Another process took over the actors');

/** A write's rows seem to have caused its failure, so the other writes of its batch can succeed. */
export class RowError extends Error {
  declare readonly cause: Error;

  constructor(cause: Error) {
    super(cause.message, { cause });
  }
}

/** Serializing a value that is too large, too deeply nested, or circular throws one of these. */
export const isEncodingError = (error: unknown): error is Error =>
  ['RangeError', 'TypeError'].includes((error as Error | undefined)?.name as string);

/**
 * Writes rows under a lease, and tracks the sequence number that fences them.
 *
 * When `write` returns or throws a `DatabaseError` or `RowError`, the outcome is certain, and `seq`
 * equals the number in the lease's row unless another process has taken over. After any other
 * error, this process must stop being the owner. Calls must not overlap.
 */
export class FencedWriter {
  /** The sequence number of the last write. */
  seq: number;
  readonly #lease: Lease;

  constructor(lease: Lease, seq: number) {
    this.#lease = lease;
    this.seq = seq;
  }

  /**
   * Makes one attempt. Returns the row keys of duplicate idempotency keys, if they prevented the write.
   *
   * @throws DatabaseError or RowError if nothing was written
   * @throws RpcError if another process took over, or if the outcome is unknown
   */
  async write(changes: RowChanges, clock: number): Promise<Set<string> | undefined> {
    let result: WriteResult;
    try {
      result = await this.#lease.write(this.seq, clock, changes);
    } catch (error) {
      if (isEncodingError(error)) throw new RowError(error);
      if (!(error instanceof DatabaseError)) throw error;
      if (error.isRowRejected) throw new RowError(error);
      const isOutcomeUnknown = error.mayHaveCommitted && !changes.isProbe;
      if (isOutcomeUnknown && (await this.#settle())) return undefined;
      throw error;
    }
    if (result.duplicates) return new Set(result.duplicates);
    if (result.stage === undefined) this.seq++;
    else if (result.stage !== 'probed') throw await this.#toError(result, changes, clock);
    return undefined;
  }

  /** Returns the error for a write that `write_changes` rolled back. */
  async #toError(
    { stage, code, message }: WriteResult,
    changes: RowChanges,
    clock: number,
  ): Promise<Error> {
    if (stage === 'fenced') return createTakeoverError();
    if (stage === 'rows' && code === NO_PRIVILEGE) {
      const rejection = await this.#lease.findRejection(this.seq, clock, changes);
      if (rejection) return new RowError(rejection);
    }
    // The severity marks the error as reported by the server.
    const error = new DatabaseError({ code, message, severity: 'ERROR' }, true);
    const isAboutRows = stage === 'rows' && (error.isRowRejected || code === LOCK_TIMEOUT);
    return isAboutRows ? new RowError(error) : error;
  }

  /**
   * Returns whether the write whose response was lost has committed. It cannot commit later.
   *
   * @throws RpcError `timeout` if another process took over, or the database fails for a whole lease
   */
  async #settle(): Promise<boolean> {
    const deadline = performance.now() + this.#lease.durationMs;
    for (;;) {
      const isLastAttempt = performance.now() > deadline;
      const result = await this.#lease.settle(this.seq).catch((error: Error) => error);
      if (!result) throw new RpcError('timeout', createTakeoverError().message);
      if (!(result instanceof Error)) {
        this.seq = result.seq;
        return result.hasCommitted;
      }
      if (isLastAttempt) throw new RpcError('timeout', result.message);
      await delay(SETTLE_RETRY_MS);
    }
  }
}
