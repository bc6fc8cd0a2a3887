import type {
  AnyStateMachine,
  ContextFrom,
  EventFrom,
  Observer,
  OutputFrom,
  SnapshotFrom,
  StateValue,
  StateValueFrom,
  Subscription,
} from 'xstate';
import { matchesStateOrPrefix } from '../../node/statechart/paths.ts';
import { isRpcError } from '../../node/api/rpc-error.ts';
import {
  type ChangedActor,
  LONG_POLL_MS,
  type LatestChanges,
  MAX_POLLED_ACTORS,
} from '../api/follow-actor.ts';
import { sleep } from '../../service/common/sleep.ts';
import { DeniedActorsError } from '../../service/client/transports/client-transport.ts';

/** The type of a value after the service serializes it as JSON. */
export type AsJson<T> = T extends string | number | boolean | null
  ? T
  : T extends bigint | Date | Error
    ? string
    : T extends (...args: never) => unknown
      ? never
      : T extends { sessionId: string; id: string }
        ? { id: string }
        : T extends ReadonlyMap<infer K, infer V>
          ? [AsJson<K>, AsJson<V>][]
          : T extends ReadonlySet<infer V>
            ? AsJson<V>[]
            : T extends object
              ? { [K in keyof T]: AsJson<T[K]> }
              : T;

/** Delay before polling again after a failed request. */
const RETRY_MS = 2000;

/** The state of a remote actor, in the shape of an XState snapshot. */
export interface LiveSnapshot<M extends AnyStateMachine = AnyStateMachine> {
  /** A failed actor stays `active` and has an `error`, because it can be retried. */
  status: 'active' | 'done' | 'stopped';
  value: StateValueFrom<M>;
  context: AsJson<ContextFrom<M>>;
  tags: ReadonlySet<string>;
  output: AsJson<OutputFrom<M>> | undefined;
  error: string | undefined;
  matches(state: Parameters<SnapshotFrom<M>['matches']>[0]): boolean;
  hasTag(tag: Parameters<SnapshotFrom<M>['hasTag']>[0]): boolean;
}

/**
 * A reference to a remote actor that works with XState tools, such as `useSelector` from
 * `@xstate/react`.
 */
export interface LiveActor<M extends AnyStateMachine = AnyStateMachine> {
  id: string;
  /**
   * Returns the most recently received snapshot. It is updated only while there are subscribers.
   */
  getSnapshot(): LiveSnapshot<M>;
  /**
   * Calls `next` after each change. A lost connection is not reported as an error, and updates
   * resume after reconnecting. If the application denies access, for example after a logout,
   * `error` is called once, and updates resume when access is restored.
   */
  subscribe(observer: Partial<Observer<LiveSnapshot<M>>>): Subscription;
  subscribe(next?: (snapshot: LiveSnapshot<M>) => void): Subscription;
  /**
   * Sends an event to the actor. Rejects if the service rejects the event or the outcome is
   * unknown.
   */
  send(event: EventFrom<M>): Promise<void>;
}

interface PollerRequests {
  /** Sends a long-polling request, with retries, until it completes or the signal is aborted. */
  ask(type: 'latest', fields: object, holdMs: number, signal: AbortSignal): Promise<LatestChanges>;
  send(id: string, event: unknown): Promise<unknown>;
}

/** The actors that one poll covers, each with its subscribed references. */
type PolledActors = [id: string, refs: Set<RemoteActorRef>][];

/**
 * Tracks the actors that have subscribers, and long-polls for all their changes with a single
 * request.
 */
export class LiveActorPoller {
  readonly #requests: PollerRequests;
  /** The subscribed actor references, by actor ID. */
  readonly #subscriptions = new Map<string, Set<RemoteActorRef>>();
  /** Set while the polling loop runs. Aborting it restarts the poll with the current subscriptions. */
  #pollController: AbortController | undefined;
  /** Polls the actors that don't fit in this poller's request. */
  #overflow: LiveActorPoller | undefined;

  constructor(requests: PollerRequests) {
    this.#requests = requests;
  }

  /** Returns a client-side object for an existing actor, with `change` as its first state. */
  create(id: string, change: ChangedActor): LiveActor {
    const send = async (event: unknown) => void (await this.#requests.send(id, event));
    return new RemoteActorRef(id, change, send, (ref) => this.#follow(ref));
  }

  close(): void {
    this.#overflow?.close();
    this.#subscriptions.clear();
    this.#pollController?.abort();
  }

  /** Subscribes to changes of an actor. Returns a function that unsubscribes. */
  #follow(ref: RemoteActorRef): () => void {
    const { id } = ref;
    if (this.#subscriptions.size === MAX_POLLED_ACTORS && !this.#subscriptions.has(id))
      return (this.#overflow ??= new LiveActorPoller(this.#requests)).#follow(ref);
    this.#subscriptions.set(id, (this.#subscriptions.get(id) ?? new Set()).add(ref));
    if (this.#pollController) this.#pollController.abort();
    else void this.#run();
    return () => {
      const refs = this.#subscriptions.get(id);
      refs?.delete(ref);
      if (refs?.size === 0) this.#subscriptions.delete(id);
      if (this.#subscriptions.size === 0) this.#pollController?.abort();
    };
  }

  async #run(): Promise<void> {
    this.#pollController = new AbortController();
    await undefined; // Batch the subscriptions that a page makes synchronously while it loads.
    let deniedIds: ReadonlySet<string> = new Set();
    while (this.#subscriptions.size > 0) {
      this.#pollController = new AbortController();
      const { signal } = this.#pollController;
      // Skip denied actors for one poll, so that the other actors still get updates.
      const polled = [...this.#subscriptions].filter(([id]) => !deniedIds.has(id));
      deniedIds = new Set();
      const getVersion = ({ version }: RemoteActorRef) => version;
      const since = polled.map(([id, refs]) => [id, Math.min(...[...refs].map(getVersion))]);
      try {
        const latest = await this.#requests.ask('latest', { since }, LONG_POLL_MS, signal);
        this.#publishChanges(polled, latest);
      } catch (error) {
        if (signal.aborted) continue; // The subscriptions changed.
        if (error instanceof DeniedActorsError) deniedIds = error.ids;
        // A denial has this error code. Any other error means that the service is unreachable.
        for (const [id, refs] of isRpcError(error, 'malformed-request') ? polled : []) {
          // If the error names no actors, the whole poll was denied.
          if (deniedIds.size > 0 && !deniedIds.has(id)) continue;
          for (const ref of refs) ref.reportDenial(error as Error);
        }
        if (deniedIds.size === 0) await sleep(RETRY_MS, signal);
      }
    }
    this.#pollController = undefined;
  }

  #publishChanges(polled: PolledActors, { changes, gone = [] }: LatestChanges): void {
    for (const [, refs] of polled) {
      for (const ref of refs) ref.clearDenial();
    }
    for (const [id, change] of changes) {
      for (const ref of this.#subscriptions.get(id) ?? []) ref.update(change);
    }
    for (const id of gone) {
      for (const ref of this.#subscriptions.get(id) ?? []) ref.end();
    }
  }
}

type Follow = (ref: RemoteActorRef) => () => void;

interface Subscriber {
  observer: Partial<Observer<LiveSnapshot>>;
  /** Whether the observer has received an access error since the last successful poll. */
  hasSeenDenial?: boolean;
}

/** The client-side reference to one remote actor. */
class RemoteActorRef implements LiveActor {
  readonly id: string;
  readonly send: LiveActor['send'];
  readonly #follow: Follow;
  readonly #subscribers = new Set<Subscriber>();
  #snapshot: LiveSnapshot;
  #unfollow: (() => void) | undefined;
  version: number;

  constructor(id: string, change: ChangedActor, send: LiveActor['send'], follow: Follow) {
    this.id = id;
    this.send = send;
    this.#follow = follow;
    this.version = change.version;
    this.#snapshot = toLiveSnapshot(change);
  }

  getSnapshot(): LiveSnapshot {
    return this.#snapshot;
  }

  subscribe(
    listener: Partial<Observer<LiveSnapshot>> | ((snapshot: LiveSnapshot) => void) = {},
  ): Subscription {
    const subscriber = {
      observer: typeof listener === 'function' ? { next: listener } : (listener ?? {}),
    };
    this.#subscribers.add(subscriber);
    this.#unfollow ??= this.#follow(this);
    const unsubscribe = () => {
      this.#subscribers.delete(subscriber);
      if (this.#subscribers.size === 0) this.#stop();
    };
    return { unsubscribe };
  }

  #stop(): void {
    this.#unfollow?.();
    this.#unfollow = undefined;
  }

  /** Reports an access error to each observer once. */
  reportDenial(error: Error): void {
    for (const subscriber of this.#subscribers) {
      if (subscriber.hasSeenDenial) continue;
      subscriber.hasSeenDenial = true;
      // Use a microtask so that an observer that throws doesn't affect other observers.
      queueMicrotask(() => subscriber.observer.error?.(error));
    }
  }

  /** Records a successful poll, so that the next access error is reported again. */
  clearDenial(): void {
    for (const subscriber of this.#subscribers) subscriber.hasSeenDenial = false;
  }

  /** Publishes the actor's new snapshot to observers, unless this version was already seen. */
  update(change: ChangedActor & { isRestored?: true }): void {
    if (change.version <= this.version && !change.isRestored) return;
    this.version = change.version;
    this.#publish(toLiveSnapshot(change));
  }

  /** Marks the actor as stopped because it was deleted and its final state is unavailable. */
  end(): void {
    this.#publish({ ...this.#snapshot, status: 'stopped' });
  }

  #publish(snapshot: LiveSnapshot): void {
    this.#snapshot = snapshot;
    const isFinished = this.#snapshot.status !== 'active';
    for (const { observer } of this.#subscribers) {
      this.#notify(() => observer.next?.(snapshot));
      if (isFinished) this.#notify(() => observer.complete?.());
    }
    if (isFinished) this.#stop();
  }

  /** Logs an observer's error. Rethrowing it, as XState does, would end a Node.js process. */
  #notify(callObserver: () => void): void {
    try {
      callObserver();
    } catch (error) {
      // oxlint-disable-next-line no-console -- the client also runs in browsers
      console.error('A subscriber of actor "%s" failed:', this.id, error);
    }
  }
}

function toLiveSnapshot({
  status,
  value,
  context,
  tags,
  output,
  error,
}: ChangedActor): LiveSnapshot {
  return {
    status: status === 'done' || status === 'stopped' ? status : 'active',
    value: value as LiveSnapshot['value'],
    context: context as LiveSnapshot['context'],
    tags: new Set(tags),
    output: output as LiveSnapshot['output'],
    error,
    matches: (state) => matchesStateOrPrefix(value as StateValue, state),
    hasTag: (tag) => tags?.includes(tag as string) ?? false,
  };
}
