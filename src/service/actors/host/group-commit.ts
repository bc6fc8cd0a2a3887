import { estimateJsonLength } from '../../../replication/raft/state/estimate-json-length.ts';
import type { PersistedActor } from '../system/persisted-actor.ts';
import type { HostEnvironment, PersistedChange, DeliveryUpdates } from './host-environment.ts';
import type { IdempotencyRecord } from './idempotency.ts';

/** Size limit of a Raft entry that combines several writes, in characters. A larger write gets its own entry. */
export const MAX_BATCH_LENGTH = 64 * 1024;

/** Limit on the new data in one change, in characters. A change is atomic, so it cannot be split. */
const MAX_CHANGE_LENGTH = 16_000_000;

/**
 * Records that are committed along with a batch of actor changes. `untaken` holds the idempotency
 * records of unhandled events.
 */
type BatchMetadata = { untaken: IdempotencyRecord[] } & Required<DeliveryUpdates>;

/** Commits one batch as a single Raft entry. */
export type BatchWriter = (changes: PersistedChange[], others: BatchMetadata) => Promise<void>;

/**
 * Creates a group commit function, which combines the writes from one event loop iteration into one
 * Raft entry, up to `MAX_BATCH_LENGTH`.
 *
 * The returned function throws, and writes nothing, if a change exceeds `MAX_CHANGE_LENGTH`.
 */
export function createGroupCommit(
  write: BatchWriter,
  getStoredActor: (id: string) => PersistedActor | undefined,
): HostEnvironment['keep'] {
  let batch:
    | { changes: PersistedChange[]; others: BatchMetadata; written: Promise<void> }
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
      const others: BatchMetadata = { untaken: [], arrivals: [], settled: [] };
      const nextIteration = new Promise<void>((resolve) => setImmediate(resolve));
      const written = nextIteration.then(() => {
        if (batch?.changes === changes) batch = undefined;
        return write(changes, others);
      });
      [batch, length] = [{ changes, others, written }, 0];
    }
    if (change) batch.changes.push(change);
    if (receipt) batch.others.untaken.push(receipt);
    batch.others.arrivals.push(...arrivals);
    batch.others.settled.push(...settled);
    length += added;
    return batch.written;
  };
}

/** Measures every item, because `estimateJsonLength` only samples the items of a long array. */
const sumLengths = (items: readonly object[]) =>
  items.reduce((total: number, item) => total + estimateJsonLength(item), 0);

/**
 * Returns the approximate length of a change, in characters.
 *
 * @throws RangeError if the change adds more than `MAX_CHANGE_LENGTH`. Only new data counts, so
 *   that an actor that is already large can still process events.
 */
export function measureChange(
  change: PersistedChange,
  getStoredActor: (id: string) => PersistedActor | undefined,
): number {
  const { id, actor, sent } = change;
  const length = sent
    ? estimateJsonLength({ ...change, sent: [] }) + sumLengths(sent)
    : estimateJsonLength(change);
  if (length <= MAX_CHANGE_LENGTH) return length;
  const existing = Math.min(actor?.text.length ?? 0, getStoredActor(id)?.text.length ?? 0);
  const growth = length - existing - (actor?.before ? estimateJsonLength(actor.before) : 0);
  if (growth <= MAX_CHANGE_LENGTH) return length;
  throw new RangeError(
    `The transition would write about ${growth} characters of new state and events, which exceeds the limit of ${MAX_CHANGE_LENGTH}. Spread the work over several transitions.`,
  );
}
