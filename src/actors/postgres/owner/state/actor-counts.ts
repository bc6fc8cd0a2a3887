import { toCanonicalJson } from '../../../../node/wire/json/canonical-json.ts';
import type { ActorGroup } from '../../../queries/count-actors.ts';
import type { ActorSummary } from '../../tables/actor-table.ts';
import { getStoredStatus } from '../../tables/rows.ts';
import type { StoredRow } from './actor-cache.ts';

type Group = ActorSummary['groups'][number];

/** Counts the stored actors with one scan of the table, and then follows the owner's commits. */
export class ActorCounts {
  readonly #groups = new Map<string, Group>();
  /**
   * The actors that have running promises, for finding stuck ones. Every new owner writes all of them.
   * Their `count` is 0, because `#groups` already counts them.
   */
  readonly #running = new Map<string, ActorGroup>();
  /** The changes since the scan started, each with the sequence number of its write. */
  #pending: [seq: number, change: Group][] | undefined;
  /** The last write that the scan saw, or `Infinity` until the scan has finished. */
  #scannedSeq = Infinity;
  #bytes = 0;

  /** The total size of the actors, or `undefined` until the scan has finished. */
  get bytes(): number | undefined {
    return this.#scannedSeq === Infinity ? undefined : this.#bytes;
  }

  get groups(): ActorGroup[] {
    return [...this.#groups.values(), ...this.#running.values()];
  }

  get mayHaveWaitingActors(): boolean {
    return this.bytes === undefined || this.groups.some(({ status }) => status === 'waiting');
  }

  /** @param summarize must read the table after it is called */
  async scan(summarize: () => Promise<ActorSummary>): Promise<void> {
    const pending: [number, Group][] = [];
    this.#pending = pending;
    try {
      const { seq, groups } = await summarize();
      this.#scannedSeq = seq;
      for (const group of groups) this.#add(group);
      for (const [changedAt, change] of pending) if (changedAt > seq) this.#add(change);
    } finally {
      this.#pending = undefined;
    }
  }

  /** Records that the write with this sequence number replaced a row. */
  update(seq: number, id: string, before: StoredRow, after: StoredRow): void {
    this.#addRow(seq, before, -1);
    this.#addRow(seq, after, 1);
    const { status, value = '', promises } = after.actor ?? {};
    if (status === 'active' && promises)
      this.#running.set(id, { status, value, promises, count: 0 });
    else this.#running.delete(id);
  }

  #addRow(seq: number, { actor, bytes }: StoredRow, count: number): void {
    if (!actor) return;
    const change = {
      status: getStoredStatus(actor),
      value: actor.value,
      count,
      bytes: count * bytes,
    };
    if (seq > this.#scannedSeq) this.#add(change);
    else this.#pending?.push([seq, change]);
  }

  #add(change: Group): void {
    const { status, value } = change;
    const key = `${status} ${toCanonicalJson(value)}`;
    const group = this.#groups.get(key) ?? { ...change, count: 0 };
    group.count += change.count;
    this.#bytes += change.bytes;
    if (group.count === 0) this.#groups.delete(key);
    else this.#groups.set(key, group);
  }
}
