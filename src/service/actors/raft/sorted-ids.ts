import type { HostedActorsState } from '../host/host-environment.ts';
import type { PersistedActor } from '../system/persisted-actor.ts';
import { forEachChunked } from '../queries/for-each-chunked.ts';

/** Number of IDs sorted without yielding to the event loop. */
const RUN_LENGTH = 2000;

/**
 * A sorted index of actor IDs, so that listing a page doesn't require sorting every actor. The
 * index is built on first use, and rebuilt if additions and deletions outnumber its entries.
 */
export class SortedIds {
  #ids: readonly string[] | undefined;
  #addedIds = new Set<string>();
  #deletedCount = 0;
  #lastUpdate: Promise<unknown> = Promise.resolve();

  /** Records the creation or deletion of an actor. */
  update(id: string, actor: PersistedActor | undefined): void {
    // There is no index yet, or the actor isn't new.
    if (!this.#ids || (actor && actor.beganAt !== actor.changedAt)) return;
    if (actor) this.#addedIds.add(id);
    else this.#deletedCount++; // Deleted IDs stay in the index and are skipped on read.
    if (this.#addedIds.size + this.#deletedCount > this.#ids.length + RUN_LENGTH) this.clear();
  }

  /** Discards the index, so that the next query rebuilds it. */
  clear(): void {
    this.#ids = undefined;
    this.#addedIds = new Set();
    this.#deletedCount = 0;
  }

  /** Returns the actors whose IDs sort after `id`, in order. */
  async after(
    id = '',
    state: () => HostedActorsState,
  ): Promise<Iterable<[string, PersistedActor]>> {
    const update = this.#lastUpdate.then(() => this.#update(state));
    this.#lastUpdate = update.catch(() => {});
    const ids = await update;
    return iterateActors(ids, findUpperBound(ids, id), state);
  }

  async #update(state: () => HostedActorsState): Promise<readonly string[]> {
    const before = this.#ids;
    if (before && this.#addedIds.size === 0) return before;
    this.#ids ??= []; // Track IDs that are created while the sort is running.
    const added = before ? this.#addedIds : Array.from(state().actors.entries(), ([id]) => id);
    this.#addedIds = new Set();
    const ids = await mergeSorted(before ?? [], await sortChunked([...added]));
    if (this.#ids) this.#ids = ids; // Skip this if the index was cleared during the sort.
    return ids;
  }
}

function* iterateActors(
  ids: readonly string[],
  from: number,
  state: () => HostedActorsState,
): Generator<[string, PersistedActor]> {
  for (let position = from; position < ids.length; position++) {
    const id = ids[position] as string;
    const actor = state().actors.get(id);
    if (actor) yield [id, actor];
  }
}

/** Returns the index of the first ID greater than `id`, by binary search. */
function findUpperBound(ids: readonly string[], id: string): number {
  let [low, high] = [0, ids.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((ids[middle] as string) <= id) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Sorts IDs with a merge sort that periodically yields to the event loop. */
async function sortChunked(ids: readonly string[]): Promise<readonly string[]> {
  let runs: (readonly string[])[] = [];
  const starts = Array.from(
    { length: Math.ceil(ids.length / RUN_LENGTH) },
    (_, index) => index * RUN_LENGTH,
  );
  await forEachChunked(
    starts,
    (start) => void runs.push(ids.slice(start, start + RUN_LENGTH).toSorted()),
  );
  while (runs.length > 1) {
    const next: (readonly string[])[] = [];
    for (let index = 0; index < runs.length; index += 2) {
      next.push(await mergeSorted(runs[index] ?? [], runs[index + 1] ?? []));
    }
    runs = next;
  }
  return runs[0] ?? [];
}

/** Merges two sorted lists, without duplicates. */
async function mergeSorted(
  first: readonly string[],
  second: readonly string[],
): Promise<readonly string[]> {
  if (first.length === 0 || second.length === 0) return first.length === 0 ? second : first;
  const result: string[] = [];
  let position = 0;
  await forEachChunked(second, (id) => {
    while (position < first.length && (first[position] as string) < id)
      result.push(first[position++] as string);
    if (first[position] === id) position++;
    result.push(id);
  });
  for (; position < first.length; position++) result.push(first[position] as string);
  return result;
}
