import { estimateJsonLength } from '../../../replication/raft/state/estimate-json-length.ts';
import type { PersistedActor } from '../state/persisted-actor.ts';
import type { AtomicWrite } from '../host/environment/actor-writer.ts';
import type { PersistedChange, DeliveryUpdates } from '../state/stored-state.ts';
import { MAX_BATCH_LENGTH, measureChange, sumLengths } from '../state/change-size.ts';
import type { IdempotencyRecord } from '../requests/idempotency.ts';

/**
 * Records that are committed along with a batch of actor changes. `untaken` holds the idempotency
 * records of unhandled events.
 */
type BatchMetadata = { untaken: IdempotencyRecord[] } & Required<DeliveryUpdates>;

/** Commits one batch as a single Raft entry. */
export type BatchWriter = (changes: PersistedChange[], metadata: BatchMetadata) => Promise<void>;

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
  let batch:
    | { changes: PersistedChange[]; metadata: BatchMetadata; written: Promise<void> }
    | undefined;
  let length = 0;
  return (change, receipt, { arrivals = [], settled = [] } = {}): Promise<void> => {
    const changeLength = change ? measureChange(change, getStoredActor) : 0;
    const added =
      changeLength +
      (receipt ? estimateJsonLength(receipt) : 0) +
      sumLengths(arrivals) +
      sumLengths(settled);
    if (!batch || (added > 0 && length + added > MAX_BATCH_LENGTH)) {
      const changes: PersistedChange[] = [];
      const metadata: BatchMetadata = { untaken: [], arrivals: [], settled: [] };
      const nextIteration = new Promise<void>((resolve) => setImmediate(resolve));
      const written = nextIteration.then(() => {
        if (batch?.changes === changes) batch = undefined;
        return write(changes, metadata);
      });
      [batch, length] = [{ changes, metadata, written }, 0];
    }
    if (change) batch.changes.push(change);
    if (receipt) batch.metadata.untaken.push(receipt);
    batch.metadata.arrivals.push(...arrivals);
    batch.metadata.settled.push(...settled);
    length += added;
    return batch.written;
  };
}
