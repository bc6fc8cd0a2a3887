import type { PersistedActor } from '../state/persisted-actor.ts';
import type { AtomicWrite } from '../host/environment/actor-writer.ts';
import type { PersistedChange, DeliveryUpdates } from '../state/stored-state.ts';
import { MAX_BATCH_LENGTH, measureChange, sumLengths } from '../state/change-size.ts';
import type { IdempotencyRecord } from '../requests/idempotency.ts';

/** The writes of one Raft entry. `untaken` holds the idempotency records of unhandled events. */
interface Batch extends DeliveryUpdates {
  changes: PersistedChange[];
  untaken?: IdempotencyRecord[];
  keyRetentionMs?: number;
}

export type BatchWriter = (batch: Batch) => Promise<void>;

/**
 * Creates a group commit function, which combines the writes from one event loop iteration into one
 * Raft entry, up to `MAX_BATCH_LENGTH`.
 *
 * The returned function throws, and writes nothing, if a change exceeds `MAX_CHANGE_LENGTH`.
 */
export function createGroupCommit(
  write: BatchWriter,
  getStoredActor: (id: string) => PersistedActor | undefined,
): AtomicWrite {
  let open: { batch: Batch; length: number; written: Promise<void> } | undefined;
  return (change, receipt, { arrivals = [], settled = [] } = {}): Promise<void> => {
    const untaken = receipt ? [receipt] : [];
    const changeLength = change ? measureChange(change, getStoredActor) : 0;
    const added = changeLength + sumLengths([...untaken, ...arrivals, ...settled]);
    if (!open || (added > 0 && open.length + added > MAX_BATCH_LENGTH)) {
      const batch: Batch = { changes: [] };
      const written = new Promise((resolve) => setImmediate(resolve)).then(() => {
        if (open?.batch === batch) open = undefined;
        return write(batch);
      });
      open = { batch, length: 0, written };
    }
    if (change) open.batch.changes.push(change);
    if (receipt) (open.batch.untaken ??= []).push(receipt);
    if (arrivals.length > 0) (open.batch.arrivals ??= []).push(...arrivals);
    if (settled.length > 0) (open.batch.settled ??= []).push(...settled);
    open.length += added;
    return open.written;
  };
}
