import { isRpcError, RpcError } from '../../../node/api/rpc-error.ts';
import { getErrorMessage } from '../../masking/describe-error.ts';
import type { DeliveryUpdates, PersistedChange } from '../../state/stored-state.ts';
import type { PersistedActor } from '../../state/persisted-actor.ts';
import { EvictedKeyError } from '../../requests/errors.ts';
import type { IdempotencyRecord } from '../../requests/idempotency.ts';

/** The database rejected the rows of a write, for example because of a constraint. A retry would fail too. */
export class RejectedWriteError extends Error {}

/**
 * A back end's one write operation, which runs the actor store's `keep` command. It commits its
 * arguments atomically, and rejects if ownership was lost. Hosts use it through `ActorWriter`.
 *
 * Only a `RejectedWriteError` or a definite `RpcError` shows that nothing was written. After any
 * other error, the host's state may be out of date, so the back end must stop the host.
 */
export type AtomicWrite = (
  change?: PersistedChange,
  unhandled?: IdempotencyRecord,
  deliveries?: DeliveryUpdates,
) => Promise<unknown>;

/** The writes of an `ActorHost`. Each one is atomic, and rejects if ownership was lost. */
export type ActorWriter = ReturnType<typeof createActorWriter>;

/** Returns whether a write failed for a reason that is unrelated to the actor and its step. */
export const isStorageFailure = (error: unknown): error is RpcError =>
  isRpcError(error, 'temporarily-unavailable') ||
  (isRpcError(error) && !error.isDefinite && !(error instanceof EvictedKeyError));

/** Keeps an unrecognized error from being taken for an error in the machine, which is definite. */
function rethrowWithOutcome(error: unknown): never {
  if (isRpcError(error) || error instanceof RejectedWriteError) throw error;
  throw new RpcError('crash', `The outcome of a write is unknown: ${getErrorMessage(error)}`);
}

export function createActorWriter(keep: AtomicWrite) {
  const write: AtomicWrite = (change, unhandled, deliveries) =>
    keep(change, unhandled, deliveries).catch(rethrowWithOutcome);
  return {
    /** Writes nothing. A response that is based on cached state must wait for it. */
    confirmOwnership: () => write(),
    /** Has no `change` if the actor didn't change. `unhandled` is the record of a retry that had no effect. */
    commitStep: write,
    /** Stores an actor's record without running the actor. */
    replaceActor: (id: string, actor: PersistedActor) => write({ id, actor }),
    deleteActor: (id: string, record?: IdempotencyRecord) => write({ id, ...record }),
    recordDeliveries: (updates: DeliveryUpdates) => write(undefined, undefined, updates),
  };
}
