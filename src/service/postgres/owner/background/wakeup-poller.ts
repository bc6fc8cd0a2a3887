import type { ActorHost } from '../../../actors/host/actor-host.ts';
import { WAKE_ON_TAKEOVER } from '../../../actors/system/persisted-actor.ts';
import { getWakeTime, scanWakeups } from '../../tables/wakeup-table.ts';
import type { OwnerAccess } from './owner-access.ts';

/** How far ahead timers are kept in memory. Polls must be more frequent than this. */
export const WAKEUP_HORIZON_MS = 2000;
export const WAKEUP_POLL_MS = 500;

/** The most actors that are woken at a time, which bounds the memory for a backlog. */
const MAX_CONCURRENT_WAKEUPS = 200;

/** The most future timers that one poll schedules. Later polls find the rest. */
const MAX_SCHEDULED_TIMERS = 2000;

/** Wakes the actors that the `wakeups` table lists. */
export class WakeupPoller {
  readonly #owner: OwnerAccess;
  readonly #host: ActorHost;
  readonly #running = new Map<string, Promise<boolean>>();
  readonly #waiting: (() => void)[] = [];

  constructor(owner: OwnerAccess, host: ActorHost) {
    this.#owner = owner;
    this.#host = host;
  }

  /** Wakes the actors that are due, and schedules the next timers. Yields after each actor. */
  async *poll() {
    const owner = this.#owner;
    const until = owner.now() + WAKEUP_HORIZON_MS;
    let scheduledCount = 0;
    for await (const { id, at } of scanWakeups(owner.options.tables, owner.state.token, until)) {
      if (owner.problem !== undefined || scheduledCount === MAX_SCHEDULED_TIMERS) return;
      if (at <= owner.now()) yield await this.start(id, at);
      else {
        scheduledCount++;
        yield this.#host.wakeBy(id, at);
      }
    }
  }

  /**
   * Starts waking an actor as soon as there is capacity.
   *
   * @param rowTime the time in the actor's row, if the row is the reason
   * @returns `woken`, which resolves to `false` if the database was unavailable
   */
  async start(id: string, rowTime?: number): Promise<{ woken: Promise<boolean> }> {
    while (this.#running.size >= MAX_CONCURRENT_WAKEUPS) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    const woken =
      this.#running.get(id) ??
      this.#host
        .wake(id, (before) => (rowTime === undefined ? undefined : this.#correctRow(id, before)))
        .finally(() => {
          this.#running.delete(id);
          for (const resume of this.#waiting.splice(0)) resume();
        });
    this.#running.set(id, woken);
    return { woken };
  }

  /** Rewrites a row that the wakeup left unchanged, so that later polls don't return it again. */
  #correctRow(id: string, before: Parameters<typeof getWakeTime>[0]): Promise<void> | undefined {
    const owner = this.#owner;
    const time = getWakeTime(owner.state.actors.get(id));
    if (time !== getWakeTime(before)) return undefined;
    // An actor that cannot fire its timer is tried again by the next owner.
    const isStuck = time !== undefined && time < owner.now() - WAKEUP_HORIZON_MS;
    return owner.submit({ wakeup: { id, time: isStuck ? WAKE_ON_TAKEOVER : time } });
  }
}
