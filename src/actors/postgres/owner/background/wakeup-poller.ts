import type { ActorHost } from '../../../host/actor-host.ts';
import { type PersistedActor, WAKE_ON_TAKEOVER } from '../../../state/persisted-actor.ts';
import { getWakeTime, scanWakeups } from '../../tables/wakeup-table.ts';
import type { OwnerAccess } from './owner-access.ts';

/** How far ahead timers are kept in memory. Polls must be more frequent than this. */
export const WAKEUP_HORIZON_MS = 2000;
export const WAKEUP_POLL_MS = 500;

/** The most actors that are woken at a time, which bounds the memory for a backlog. */
const MAX_CONCURRENT_WAKEUPS = 200;

/** The most future timers that one poll schedules. Later polls find the rest. */
const MAX_SCHEDULED_TIMERS = 2000;

/**
 * Wakes the actors that the `wakeups` table lists. The host keeps only the timers within the horizon
 * in memory, so each poll gives it the next ones.
 */
export class WakeupPoller {
  readonly #owner: OwnerAccess;
  readonly #host: ActorHost;
  /** The result of each wakeup in progress, by actor ID. */
  readonly #running = new Map<string, Promise<boolean>>();
  /** Resumes the `start` calls that wait for capacity. */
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
      if (at <= owner.now()) {
        await this.start(id, (before) => this.#correctRow(id, before));
      } else {
        scheduledCount++;
        this.#host.wakeBy(id, at);
      }
      yield;
    }
  }

  /**
   * Resolves as soon as there is capacity and the wakeup has started. If the actor is already being
   * woken, that wakeup is used.
   *
   * @param onWoken see `ActorHost.wake`
   * @returns `woken`, which resolves to `false` if the database was unavailable. It is wrapped so
   *   that the caller can start further wakeups without waiting for this one.
   */
  async start(
    id: string,
    onWoken?: (before: PersistedActor | undefined) => unknown,
  ): Promise<{ woken: Promise<boolean> }> {
    while (this.#running.size >= MAX_CONCURRENT_WAKEUPS) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    const woken =
      this.#running.get(id) ?? this.#host.wake(id, onWoken).finally(() => this.#finish(id));
    this.#running.set(id, woken);
    return { woken };
  }

  #finish(id: string): void {
    this.#running.delete(id);
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Rewrites a row that the wakeup left unchanged, so that later polls don't return it again. */
  #correctRow(id: string, before: PersistedActor | undefined): Promise<void> | undefined {
    const owner = this.#owner;
    const time = getWakeTime(owner.state.actors.get(id));
    if (time !== getWakeTime(before)) return undefined;
    // An actor that cannot fire its timer is tried again by the next owner.
    const isStuck = time !== undefined && time < owner.now() - WAKEUP_HORIZON_MS;
    return owner.submit({ wakeup: { id, time: isStuck ? WAKE_ON_TAKEOVER : time } });
  }
}
