import { MAX_TIMER_DELAY_MS } from '../../../node/wire/timer-limit.ts';
import type { TimerContexts } from '../../system/effects/timer-scheduler.ts';
import type { HostEnvironment } from '../environment/host-environment.ts';

/** Maximum number of actors to wake at a time, so that a backlog doesn't delay client requests. */
export const WAKEUP_BATCH_SIZE = 500;

/**
 * Maintains one timer per actor, set to the next time that the actor needs to run. Wakeups run in
 * a sliding window in which an actor has at most one place, so a busy actor doesn't delay the others.
 */
export class WakeupScheduler {
  readonly #environment: Pick<HostEnvironment, 'clock' | 'now'>;
  readonly #wake: (id: string) => Promise<unknown>;
  /** An entry whose timer has fired has no `at`, and stays until the actor has been woken. */
  readonly #timers = new Map<string, { at?: number; timer: unknown; contexts?: TimerContexts }>();
  readonly #dueIds = new Set<string>();
  /** A new iterator would have to skip the deleted entries, which makes a backlog quadratic. */
  readonly #dueIdReader = this.#dueIds.values();
  /** The actors that are being woken, and whether each has become due again since. */
  readonly #waking = new Map<string, boolean>();

  constructor(
    environment: Pick<HostEnvironment, 'clock' | 'now'>,
    wake: (id: string) => Promise<unknown>,
  ) {
    this.#environment = environment;
    this.#wake = wake;
  }

  /**
   * Schedules an actor's wakeup, replacing any previous one. If `at` is `undefined`, the actor
   * needs no wakeup.
   *
   * @param contexts Stored here because they must outlast the actor's cached system.
   */
  set(id: string, at: number | undefined, contexts?: TimerContexts): void {
    if (at === undefined) return this.cancel(id);
    const { clock, now } = this.#environment;
    const existing = this.#timers.get(id);
    if (existing) existing.contexts = contexts ?? existing.contexts;
    if (existing?.at === at) return;
    this.cancel(id);
    const delay = Math.min(Math.max(0, Math.ceil(at - now())), MAX_TIMER_DELAY_MS);
    const timer = clock.setTimeout(() => void this.#onTimer(id), delay);
    this.#timers.set(id, { at, timer, contexts: contexts ?? existing?.contexts });
  }

  cancel(id: string): void {
    const existing = this.#timers.get(id);
    if (!existing) return;
    this.#environment.clock.clearTimeout(existing.timer);
    this.#timers.delete(id);
  }

  /** Returns the time of an actor's pending wakeup, or `Infinity`. */
  getTime(id: string): number {
    return this.#timers.get(id)?.at ?? Infinity;
  }

  getContexts(id: string): TimerContexts | undefined {
    return this.#timers.get(id)?.contexts;
  }

  fireOverdue(): void {
    const { clock, now } = this.#environment;
    const time = now();
    for (const [id, { at = Infinity, timer }] of this.#timers) {
      if (at > time) continue;
      clock.clearTimeout(timer);
      void this.#onTimer(id);
    }
  }

  clear(): void {
    for (const id of this.#timers.keys()) this.cancel(id);
  }

  /** Queues a due actor, and wakes queued actors for as long as there is capacity. */
  async #onTimer(id: string): Promise<void> {
    const fired = this.#timers.get(id);
    if (fired) fired.at = undefined;
    if (this.#waking.has(id)) return void this.#waking.set(id, true);
    this.#dueIds.add(id);
    while (this.#dueIds.size > 0 && this.#waking.size < WAKEUP_BATCH_SIZE) {
      const next = this.#dueIdReader.next().value as string;
      this.#dueIds.delete(next);
      this.#waking.set(next, false);
      try {
        await this.#wake(next);
      } finally {
        if (this.#waking.get(next)) this.#dueIds.add(next);
        else if (this.#timers.get(next)?.at === undefined) this.#timers.delete(next);
        this.#waking.delete(next);
      }
    }
  }
}
