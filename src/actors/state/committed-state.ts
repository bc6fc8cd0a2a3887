import type { AnyActorRef, AnyEventObject, AnyMachineSnapshot, Subscription } from 'xstate';
import { bindErrorBoundary } from '../../node/runtime/error-boundary.ts';
import { lend } from '../values/copies/working-copy.ts';

/** The callbacks of one call to `subscribe` or `on`. */
export interface Subscriber {
  next?: ((snapshot: unknown) => void) | undefined;
  error?: ((error: unknown) => void) | undefined;
  complete?: (() => void) | undefined;
  /** The event type that `handle` receives, or `*`. */
  type?: string;
  handle?: (event: AnyEventObject) => void;
}

/** Something that an actor reports to its subscribers. */
export type Notice =
  | { kind: 'next' | 'error'; getValue(): unknown }
  | { kind: 'complete' }
  | { kind: 'emit'; value: AnyEventObject };

/** The last committed state of one XState actor. Every ref to that actor shares this object. */
export interface CommittedActor {
  snapshot?: AnyMachineSnapshot;
  hasEnded?: boolean;
  /** Maps each subscriber to a function that runs code in the subscriber's error boundary. */
  subscribers?: Map<Subscriber, (run: () => void) => void>;
}

/** The original objects of a system: each actor's by `sessionId`, and the events of the timers. */
export type SystemData = ReadonlyMap<string, unknown>;

/**
 * What side effects see of a durable actor: the last committed snapshot of the root and of each
 * child, and their subscribers.
 *
 * An `ActorSystem` is discarded when it is evicted or an event is rejected, but side effects keep
 * its actor refs. Those refs read from this object, which the next system takes over.
 */
export class CommittedState {
  /** The running actors, by `sessionId`. */
  readonly actors = new Map<string, CommittedActor>();
  /** The running actors that have a `systemId`. */
  registered: Record<string, AnyActorRef | undefined> = {};
  /** Whether code outside the system may hold a ref to one of its actors. */
  isShared = false;
  /** The data of the last commit that didn't fail the actor, and of a later write whose outcome may be unknown. */
  data: { committed?: SystemData; written?: SystemData } = {};
  /** Leads from the objects of discarded systems, of which side effects can have copies, to the restored ones. */
  readonly successors = new WeakMap<object, { current: object }>();
  /** The root actor's `sessionId`. */
  readonly #key: string;
  readonly #registry: CommittedStateRegistry;
  #subscriberCount = 0;

  constructor(key: string, registry: CommittedStateRegistry) {
    this.#key = key;
    this.#registry = registry;
  }

  /** Lets later systems of the same durable actor find this object. */
  share(): void {
    if (!this.isShared) this.#registry.add(this.#key, this);
    this.isShared = true;
  }

  /**
   * Creates a subscription.
   *
   * @param whenCommitted Calls a function once the current step, if there is one, is committed.
   */
  subscribe(
    actor: CommittedActor,
    subscriber: Subscriber,
    whenCommitted: (run: () => void) => void,
  ): Subscription {
    this.share();
    let isSubscribed = true;
    let pending = () => {};
    const runPending = bindErrorBoundary(() => pending());
    const notify = (run: () => void) => {
      pending = run;
      if (isSubscribed) runPending();
    };
    whenCommitted(() => {
      if (!isSubscribed) return;
      (actor.subscribers ??= new Map()).set(subscriber, notify);
      this.#countSubscribers(1);
    });
    return {
      unsubscribe: () => {
        isSubscribed = false;
        if (actor.subscribers?.delete(subscriber)) this.#countSubscribers(-1);
      },
    };
  }

  /** Returns one function for each current subscriber that must receive a notice, in XState's order. */
  address(actor: CommittedActor, notice: Notice): (() => void)[] {
    if (!actor.subscribers?.size) return [];
    const all = [...actor.subscribers];
    const withType = (wanted: string) => all.filter(([{ type }]) => type === wanted);
    const receivers = notice.kind === 'emit' ? [notice.value.type, '*'].flatMap(withType) : all;
    if (notice.kind === 'error' || notice.kind === 'complete') {
      actor.subscribers.clear();
      this.#countSubscribers(-all.length);
    }
    const call = (subscriber: Subscriber) => {
      if (notice.kind === 'complete') subscriber.complete?.();
      else if (notice.kind === 'emit') subscriber.handle?.(lend(notice.value));
      else subscriber[notice.kind]?.(lend(notice.getValue()));
    };
    return receivers.map(([subscriber, notify]) => notify.bind(undefined, () => call(subscriber)));
  }

  #countSubscribers(change: number): void {
    this.#subscriberCount += change;
    this.retainIfSubscribed();
  }

  /** Keeps this object in memory while it has subscribers and its root actor is running. */
  retainIfSubscribed(): void {
    this.#registry.retain(this, this.#subscriberCount > 0 && this.actors.has(this.#key));
  }
}

/** Finds the `CommittedState` of a durable actor for as long as anything can observe it. */
export class CommittedStateRegistry {
  readonly #states = new Map<string, WeakRef<CommittedState>>();
  readonly #retained = new Set<CommittedState>();
  readonly #finalizer = new FinalizationRegistry<string>((key) => {
    if (!this.#states.get(key)?.deref()) this.#states.delete(key);
  });

  /** @param key The root actor's `sessionId`. */
  getOrCreate(key: string): CommittedState {
    return this.#states.get(key)?.deref() ?? new CommittedState(key, this);
  }

  add(key: string, state: CommittedState): void {
    this.#states.set(key, new WeakRef(state));
    this.#finalizer.register(state, key);
  }

  /** A subscriber can outlive the action that registered it, and then nothing else refers to the state. */
  retain(state: CommittedState, isRetained: boolean): void {
    if (isRetained) this.#retained.add(state);
    else this.#retained.delete(state);
  }
}
