import type { AnyEventObject } from 'xstate';
import type { AsyncContext } from './async-context.ts';
import type { Timer } from '../../state/persisted-actor.ts';

/** The async context in which each timer was set, in the order of the persisted timers. */
export type TimerContexts = readonly (AsyncContext | undefined)[];

/** A timer with its defaults filled in. `source` and `target` are as in `Timer`. */
interface TimerRequest {
  id: string | undefined;
  at: number;
  source: string;
  target: string;
  event: AnyEventObject;
}

/** Holds an actor system's timers as plain data, so that they can be persisted with the actor. */
export class ActorTimerScheduler {
  readonly #rootSessionId: string;
  /** All timers, in the order in which they were scheduled. */
  readonly #timers = new Map<Timer, AsyncContext | undefined>();
  /** Timers by the sender's `sessionId`. */
  readonly #bySource = new Map<string, Set<Timer>>();
  /** The timers that `cancel` can find, by sender and ID. */
  readonly #cancelable = new Map<string, Timer>();
  /** Every step reads these, and most steps change no timer. */
  #summary: Pick<ActorTimerScheduler, 'all' | 'contexts' | 'dueAt'> | undefined;
  #restored: readonly Timer[] = [];

  /** @param rootSessionId the sender of every timer that has no `source` */
  constructor(rootSessionId: string) {
    this.#rootSessionId = rootSessionId;
  }

  get all(): readonly Timer[] {
    return this.#getSummary().all;
  }

  get contexts(): TimerContexts {
    return this.#getSummary().contexts;
  }

  /** The due time of the next timer. */
  get dueAt(): number | undefined {
    return this.#getSummary().dueAt;
  }

  restore(timers: readonly Timer[], contexts: TimerContexts = []): void {
    this.#restored = timers;
    for (const [index, timer] of timers.entries()) this.#add(timer, contexts[index]);
  }

  /** Returns whether a restored timer has expired but hasn't fired. */
  hasOverdue(now: number): boolean {
    return this.#restored.some((timer) => timer.at <= now && this.has(timer));
  }

  has(timer: Timer): boolean {
    return this.#timers.has(timer);
  }

  /** Returns the expired timers in order of due time. */
  listDue(now: number): Timer[] {
    return this.all.filter(({ at }) => at <= now).toSorted((a, b) => a.at - b.at);
  }

  /** Removes a timer in order to fire it. */
  take(timer: Timer): Pick<TimerRequest, 'target' | 'event'> & { context?: AsyncContext } {
    const { id, source = this.#rootSessionId, target = source, event = { type: id } } = timer;
    const context = this.#timers.get(timer);
    this.#remove(timer);
    const later = id !== '' && this.#cancelable.get(this.#getCancelKey(timer));
    if (later) this.#makeUncancelable(later); // XState shares one entry between timers with the same ID.
    return { target, event, context };
  }

  schedule({ id, at, source, target, event }: TimerRequest, context: AsyncContext): void {
    const timer: Timer = { id: id ?? '', at };
    if (id === undefined) timer.isLoose = true;
    if (source !== this.#rootSessionId) timer.source = source;
    if (target !== source) timer.target = target;
    if (event.type !== id || Object.keys(event).length > 1) timer.event = event;
    this.#add(timer, context);
  }

  cancel(source: string, id: string): void {
    const timer = this.#cancelable.get(this.#getCancelKey({ source, id }));
    if (timer) this.#remove(timer);
  }

  cancelAll(source: string): void {
    for (const timer of this.#bySource.get(source) ?? []) this.#remove(timer);
  }

  #getSummary(): Pick<ActorTimerScheduler, 'all' | 'contexts' | 'dueAt'> {
    if (this.#summary) return this.#summary;
    const all = [...this.#timers.keys()];
    let dueAt: number | undefined;
    for (const { at } of all) if (dueAt === undefined || at < dueAt) dueAt = at;
    return (this.#summary = { all, contexts: [...this.#timers.values()], dueAt });
  }

  #getCancelKey({ source = this.#rootSessionId, id }: Pick<Timer, 'source' | 'id'>): string {
    return `${source} ${id}`;
  }

  #add(timer: Timer, context: AsyncContext | undefined): void {
    const { source = this.#rootSessionId, isLoose } = timer;
    this.#timers.set(timer, context);
    this.#summary = undefined;
    this.#bySource.set(source, (this.#bySource.get(source) ?? new Set()).add(timer));
    if (isLoose) return;
    const cancelKey = this.#getCancelKey(timer);
    const earlier = this.#cancelable.get(cancelKey);
    if (earlier) this.#makeUncancelable(earlier);
    this.#cancelable.set(cancelKey, timer);
  }

  #remove(timer: Timer): void {
    const { source = this.#rootSessionId } = timer;
    const sourceTimers = this.#bySource.get(source);
    if (sourceTimers?.delete(timer) && sourceTimers.size === 0) this.#bySource.delete(source);
    if (!timer.isLoose) this.#cancelable.delete(this.#getCancelKey(timer));
    this.#timers.delete(timer);
    this.#summary = undefined;
  }

  #makeUncancelable(timer: Timer): void {
    timer.isLoose = true;
    this.#cancelable.delete(this.#getCancelKey(timer));
  }
}
