import { type AnyEventObject, type Observer, toObserver } from 'xstate';
import { releaseInterpreter } from '../../../node/interpreter/fast.ts';
import { getCurrentSnapshot, isStopped } from '../../../node/xstate/actor-internals.ts';
import { lend, reclaim } from '../../values/copies/working-copy.ts';
import type { SystemActor } from '../../state/system-actor.ts';
import { type AsyncContext, captureContext } from './async-context.ts';
import type { CommittedActor, CommittedState, Notice } from '../../state/committed-state.ts';

/** A side effect that is ready to run, and the async context of the request that caused it. */
export interface Effect {
  run(): void;
  context: AsyncContext | undefined;
  /** Set if the effect restarts a promise, callback, or observable that was interrupted. */
  restarts?: 'promise' | 'other' | undefined;
}

type Entry =
  | Effect
  | { actor: CommittedActor; notice: Notice; context: AsyncContext | undefined }
  | { onCommit(): void };

/**
 * Collects the side effects of an actor system until its state is committed. Notifying a subscriber
 * is a side effect too, and code that runs between steps reads only committed snapshots.
 */
export class EffectQueue {
  /** Whether XState is processing an event, so that refs must show the uncommitted state. */
  isInStep = true;
  /** The number of queued effects, not counting notices that have no subscriber yet. */
  count = 0;
  readonly #state: CommittedState;
  #entries: Entry[] = [];
  /** The actors that were created or changed since the last commit, possibly repeated. */
  #changed: SystemActor[] = [];
  #getRegistered = (): CommittedState['registered'] => ({});
  #context: AsyncContext | undefined;

  constructor(state: CommittedState) {
    this.#state = state;
  }

  /** The async context of the event that is being processed. */
  get context(): AsyncContext {
    return (this.#context ??= captureContext());
  }

  /** Must be called before each event, which may belong to another request. */
  resetContext(): void {
    this.#context = undefined;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  /** Whether any effect is queued other than the restart of an interrupted invocation. */
  get hasNewEffects(): boolean {
    return this.#entries.some((entry) => 'run' in entry && !entry.restarts);
  }

  add(run: () => void, restarts?: Effect['restarts']): void {
    this.#entries.push({ run, context: this.context, restarts });
    this.count++;
  }

  /** Queues a notice for an actor's subscribers. Anyone who subscribes before the commit gets it. */
  notify(actor: SystemActor, notice: Notice): void {
    this.#changed.push(actor);
    if (!this.#state.isShared) return;
    this.#entries.push({ actor: actor.committed, notice, context: this.context });
    if (actor.committed.subscribers?.size) this.count++;
  }

  /** Notifies listeners immediately, because promises, callbacks, and observables emit between steps. */
  emitNow(actor: SystemActor, event: AnyEventObject): void {
    const notice = { kind: 'emit', value: reclaim(event) } as const;
    for (const run of this.#state.address(actor.committed, notice)) run();
  }

  /**
   * Publishes the state that was just committed, and returns the effects to run, in order.
   *
   * @param holdsPromises Whether to keep the restarts of promises for a later commit.
   */
  commit(holdsPromises: boolean): Effect[] {
    const state = this.#state;
    for (const actor of this.#changed) {
      const { committed, sessionId } = actor;
      const snapshot = getCurrentSnapshot(actor);
      committed.snapshot = snapshot;
      committed.hasEnded = isStopped(actor) || snapshot?.status !== 'active';
      if (committed.hasEnded) state.actors.delete(sessionId);
      else state.actors.set(sessionId, committed);
      releaseInterpreter(actor);
    }
    this.#changed = [];
    this.#context = undefined;
    this.count = 0;
    if (this.isEmpty && !state.isShared) return [];
    state.share();
    state.registered = this.#getRegistered();
    const effects: Effect[] = [];
    for (const entry of this.#entries.splice(0)) {
      if ('onCommit' in entry) entry.onCommit();
      else if ('notice' in entry) {
        for (const run of state.address(entry.actor, entry.notice))
          effects.push({ run, context: entry.context });
      } else if (holdsPromises && entry.restarts === 'promise') this.#entries.push(entry);
      else effects.push(entry);
    }
    state.retainIfSubscribed();
    return effects;
  }

  /** Makes `system.get` and `system.getAll` return the committed actors between steps. */
  attachSystem(system: SystemActor['system']): void {
    const { get, getAll } = system;
    const readsCommitted = () => !this.isInStep && this.#state.isShared;
    this.#getRegistered = getAll;
    system.getAll = () => (readsCommitted() ? { ...this.#state.registered } : getAll());
    system.get = (systemId: PropertyKey) => {
      if (!readsCommitted()) return get(systemId);
      const { registered } = this.#state;
      return Object.hasOwn(registered, systemId) ? registered[systemId as string] : undefined;
    };
  }

  /** Makes an actor's `getSnapshot`, `subscribe`, and `on` use the committed state. */
  attachActor(actor: SystemActor): void {
    const state = this.#state;
    const committed = state.actors.get(actor.sessionId) ?? {};
    const { getSnapshot, getPersistedSnapshot } = actor;
    const whenCommitted = (run: () => void) =>
      this.isInStep ? void this.#entries.push({ onCommit: run }) : run();
    actor.committed = committed;
    actor.getSnapshot = () =>
      this.isInStep ? getSnapshot.call(actor) : lend(committed.snapshot ?? getSnapshot.call(actor));
    actor.getPersistedSnapshot = (...args) => lend(getPersistedSnapshot.apply(actor, args));
    actor.on = (type, handle) =>
      state.subscribe(committed, { type, handle: handle as () => void }, whenCommitted);
    actor.subscribe = (next?: unknown, error?: (error: unknown) => void, complete?: () => void) => {
      const observer = toObserver(next as Observer<unknown>, error, complete);
      if (!committed.hasEnded) return state.subscribe(committed, observer, whenCommitted);
      if (committed.snapshot?.status === 'done') observer.complete?.();
      if (committed.snapshot?.status === 'error') observer.error?.(committed.snapshot.error);
      return { unsubscribe: () => {} };
    };
    this.#changed.push(actor);
  }
}
