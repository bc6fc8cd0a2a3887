import { estimateJsonLength } from '../../replication/raft/state/size/estimate-json-length.ts';
import type { PersistedChange } from './stored-state.ts';
import type { PersistedActor } from './persisted-actor.ts';

/** Size limit of a Raft entry that combines several writes, in characters. A larger write gets its own entry. */
export const MAX_BATCH_LENGTH = 64 * 1024;

/** Limit on the new data in one change, in characters. A change is atomic, so it cannot be split. */
const MAX_CHANGE_LENGTH = 16_000_000;

/** Measures every item, because `estimateJsonLength` only samples the items of a long array. */
export const sumLengths = (items: readonly object[]) =>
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
