import type { Delivery } from '../store/deliveries.ts';
import { getSlot } from '../state/slot.ts';

/**
 * A failure that blocks a group of deliveries (see `getBlockerKeys`). One delivery keeps retrying,
 * and the others wait for `cleared`. The one that retries never waits, so blockers cannot deadlock.
 */
export interface Blocker {
  blockerKey: string;
  problem: string;
  cleared: Promise<void>;
  end(): void;
}

/** Returns the groups that a delivery belongs to. The shards of a service fail and are deployed separately. */
export const getBlockerKeys = ({ to: { machine, id }, definition }: Delivery) => ({
  service: JSON.stringify([machine, getSlot(id)]),
  definition: JSON.stringify([machine, getSlot(id), definition?.deployedAt]),
  actor: JSON.stringify([machine, id]),
});

/** The current blockers of one outbox. */
export class Blockers {
  readonly #blockers = new Map<string, Blocker>();

  /** Returns a blocker of any group that the delivery belongs to. */
  find(delivery: Delivery): Blocker | undefined {
    if (this.#blockers.size === 0) return undefined;
    const { service, definition, actor } = getBlockerKeys(delivery);
    const blockers = this.#blockers;
    return blockers.get(service) ?? blockers.get(definition) ?? blockers.get(actor);
  }

  /** Returns `undefined` if the group has a blocker already. */
  add(blockerKey: string, problem: string): Blocker | undefined {
    if (this.#blockers.has(blockerKey)) return undefined;
    let onCleared = () => {};
    const blocker: Blocker = {
      blockerKey,
      problem,
      cleared: new Promise((resolve) => (onCleared = resolve)),
      end: () => {
        if (this.#blockers.get(blockerKey) === blocker) this.#blockers.delete(blockerKey);
        onCleared();
      },
    };
    this.#blockers.set(blockerKey, blocker);
    return blocker;
  }

  endAll(): void {
    for (const { end } of this.#blockers.values()) end();
  }
}
