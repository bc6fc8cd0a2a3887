import type {
  AnyStateMachine,
  ContextFrom,
  EmittedFrom,
  EventFrom,
  InputFrom,
  OutputFrom,
  SnapshotFrom,
  StateValue,
  StateValueFrom,
} from 'xstate';
import { isInState } from '../../node/statechart/paths.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import {
  type ActorDetails,
  type ActorHistory,
  type ChangedActor as AnyChange,
  followActor,
  LONG_POLL_MS,
  type WatchResponse,
  type UndeliveredEvent,
} from '../api/follow-actor.ts';
import { encodePayload } from '../values/serialization.ts';
import { withAnySignal } from '../../service/common/any-signal.ts';
import type { ServiceClient } from '../../service/client/service-client.ts';
import { type AsJson, type LiveActor, LiveActorPoller } from './live-actors.ts';
import { generateKey } from '../../service/common/unique-id.ts';
import { raceWithAbort } from '../../service/common/sleep.ts';

/** Page sizes for `list()`. Pages that include contexts are smaller. */
const PAGE_SIZE = 1000;
const PAGE_SIZE_WITH_CONTEXTS = 100;

/** The state of an actor at one point in time. */
export interface ActorState<M extends AnyStateMachine = AnyStateMachine> {
  value: StateValueFrom<M>;
  context: AsJson<ContextFrom<M>>;
  /**
   * `waiting` means that the actor is blocked because it can't be migrated to the current machine
   * version, or because the step of an expired timer can't be stored.
   */
  status: 'active' | 'done' | 'error' | 'stopped' | 'waiting';
  /** Tags of the active states. */
  tags?: string[];
  output?: AsJson<OutputFrom<M>>;
  error?: string;
}

/** The state of an actor after a change, as yielded by `watch()`. */
export interface ActorChange<M extends AnyStateMachine = AnyStateMachine> extends ActorState<M> {
  /** Increases with each change. Pass it as `since` to resume `watch()` after this change. */
  version: number;
  /** Events that the machine emitted during this change. */
  emitted?: AsJson<EmittedFrom<M>>[];
}

/** A summary of an actor, as yielded by `list()`. */
export interface ListedActor<M extends AnyStateMachine = AnyStateMachine> {
  id: string;
  value: StateValueFrom<M>;
  status: ActorState['status'];
  /** The error message, if the actor failed. */
  error?: string;
  /** The reason, if the actor is `waiting`. */
  waits?: string;
  /** The running invocations, if the actor is `stuck`. */
  running?: ActorDetails['running'];
  /**
   * `context`, `beganAt` (creation time), and `changedAt` are included only if you pass `with:
   * 'context'`.
   */
  context?: AsJson<ContextFrom<M>>;
  beganAt?: string;
  changedAt?: string;
}

/** The name of a top-level state, or the path of a nested state, such as `paying.card`. */
type StateName<M extends AnyStateMachine> =
  | Extract<Parameters<SnapshotFrom<M>['matches']>[0], string>
  | `${string}.${string}`;

/** A client for the durable actors of one machine. Actors are addressed by ID. */
export interface ActorClient<M extends AnyStateMachine = AnyStateMachine> {
  /**
   * Sends an event to an actor, and creates the actor if it doesn't exist. Resolves to the new
   * state after it is persisted. `taken` is `true` if the event triggered a transition.
   *
   * @param options.key An idempotency key. Set it if your program might send the same event again,
   *   for example after a restart. The client's own retries are always deduplicated.
   * @param options.mustExist If `true`, the call fails instead of creating the actor.
   */
  send(
    id: string,
    event: EventFrom<M>,
    options?: { key?: string; mustExist?: boolean },
  ): Promise<ActorState<M> & { taken: boolean }>;
  /**
   * Creates an actor. If the actor already exists, returns its current state with `isNew: false`.
   */
  start(
    id: string,
    ...input: undefined extends InputFrom<M> ? [input?: InputFrom<M>] : [input: InputFrom<M>]
  ): Promise<ActorState<M> & { isNew: boolean }>;
  /** Resumes a failed actor from its last state before the failure. */
  retry(id: string): Promise<ActorState<M>>;
  /**
   * Stops an actor. Its last state is retained for 24 hours by default. Calling `end()` on a
   * stopped or failed actor deletes it immediately and returns `isGone: true`.
   */
  end(id: string): Promise<{ isGone: boolean }>;
  /** Returns an actor's current state, including its timers and running invocations. */
  get(id: string): Promise<ActorState<M> & Omit<ActorDetails, keyof ActorState>>;
  /** Returns an actor's recent events, as recorded by the node that handles the request. */
  history(id: string, options?: { since?: number }): Promise<ActorHistory>;
  /**
   * Yields the actors that match all filters, ordered by ID. You can filter by state (such as
   * `checkout.paying`), tag, status, or context values (such as `{ 'customer.name': 'ann' }`). An
   * actor is `stuck` if one of its invoked promises has run for more than 10 minutes or has been
   * started five times.
   *
   * @throws RpcError if a value in `context` is `undefined`. To accept any value, omit the key.
   */
  list(filter?: {
    state?: StateName<M>;
    tag?: Parameters<SnapshotFrom<M>['hasTag']>[0];
    status?: ListedActor<M>['status'] | 'stuck';
    context?: Record<string, string>;
    limit?: number;
    /** Includes each actor's context, for example to export the data. */
    with?: 'context';
  }): AsyncGenerator<ListedActor<M>, void>;
  /**
   * Waits until an actor matches a state, like XState's `matches()`. Rejects if the actor finishes
   * in another state, fails, or is deleted.
   */
  waitFor(
    id: string,
    state: Parameters<SnapshotFrom<M>['matches']>[0],
    options?: { signal?: AbortSignal },
  ): Promise<ActorChange<M>>;
  /**
   * Yields an actor's current state and then each change, until the actor finishes, fails, or is
   * deleted, or the client is closed. If the actor doesn't exist, waits for it to be created.
   */
  watch(
    id: string,
    options?: { since?: number; signal?: AbortSignal },
  ): AsyncGenerator<ActorChange<M>, void>;
  /**
   * Returns a client-side actor reference for XState tools, such as `useSelector` from
   * `@xstate/react`.
   *
   * @throws RpcError if the actor doesn't exist.
   */
  actor(id: string): Promise<LiveActor<M>>;
  /**
   * Returns up to 1,000 of the oldest events that actors sent to other actors and that have not
   * been delivered, including dead letters (status `refused`). You can filter by sender ID,
   * delivery ID, or status.
   */
  undelivered(filter?: {
    id?: string;
    delivery?: string;
    status?: UndeliveredEvent['status'];
  }): Promise<UndeliveredEvent[]>;
  /**
   * Resends rejected events and returns how many were resent. Pass a sender ID or a delivery ID to
   * resend only some. If resending takes more than 3 seconds, the call returns and the service
   * continues in the background.
   */
  resend(filter?: { id?: string; delivery?: string }): Promise<number>;
  /**
   * Discards undelivered events by sender ID or delivery ID, and returns how many were discarded.
   */
  drop(filter: { id: string } | { delivery: string }): Promise<number>;
  /** Stops all watchers, waits for pending requests, and closes the connection. */
  close(): Promise<void>;
}

const getEventCount = ({ events }: { events: number }) => events;

/** JSON would drop these values, and the list would include every actor. The service checks all other values. */
function checkContextFilter(context: Record<string, unknown> | undefined): void {
  for (const [path, value] of Object.entries(context ?? {})) {
    if (!['undefined', 'function', 'symbol'].includes(typeof value)) continue;
    const text = `The context filter ${JSON.stringify(path)} must be a string, but its type is ${typeof value}. To list actors with any value, omit the key.`;
    throw new RpcError('malformed-request', text);
  }
}

/** Creates the client for the actors of the machine named `machine`. */
export function createActorClient(
  machine: string,
  client: Pick<ServiceClient, 'ask' | 'close'>,
  now?: () => number,
): ActorClient {
  const sendRequest = (
    type: string,
    fields: object,
    holdMs = 0,
    signal?: AbortSignal,
  ): Promise<never> => {
    // Every request is safe to retry: it either has an idempotency key or is idempotent.
    const response = client.ask({ type, machine, ...fields }, true, { holdMs, signal });
    return raceWithAbort(response as Promise<never>, signal);
  };
  const newKey = () => generateKey(now?.());
  /** Aborts `watch` and `waitFor`. */
  let closing = new AbortController();
  async function* watch(
    id: string,
    { since, signal, state }: { since?: number; signal?: AbortSignal; state?: unknown } = {},
  ): AsyncGenerator<ActorChange, void> {
    const { signal: closed } = closing;
    const signals = signal ? [closed, signal] : [closed];
    const poll = ({ type, ...fields }: { type: string }) =>
      withAnySignal(signals, (combined) => sendRequest(type, fields, LONG_POLL_MS, combined));
    const filter = { id, ...(state !== undefined && { state }) };
    try {
      for await (const changes of followActor(poll, filter, since)) {
        yield* changes as (AnyChange & ActorChange)[];
      }
    } catch (error) {
      if (error !== closed.reason) throw error;
    }
  }
  const send: ActorClient['send'] = async (
    id,
    event,
    { key = newKey(), mustExist, ...options } = {},
  ) =>
    sendRequest('send', {
      id,
      ...encodePayload('event', event),
      key,
      ...options,
      ...(mustExist !== undefined && { onlyIfThere: mustExist }),
    });
  const liveActors = new LiveActorPoller({
    ask: sendRequest,
    // Sending an event must not recreate an actor that was deleted in the meantime.
    send: (id, event) => send(id, event as never, { mustExist: true }),
  });
  return {
    send,
    actor: async (id) => {
      const { changes }: WatchResponse = await sendRequest('watch', { id });
      const [current] = changes;
      if (current) return liveActors.create(id, current);
      throw new RpcError('key-does-not-exist', `Actor "${id}" not found`);
    },
    start: async (id, input) =>
      sendRequest('start', { id, ...encodePayload('input', input), key: newKey() }),
    retry: (id) => sendRequest('retry', { id, key: newKey() }),
    end: (id) => sendRequest('end', { id, key: newKey() }),
    get: (id) => sendRequest('get', { id }),
    history: (id, options) => sendRequest('history', { id, ...options }),
    async *list({ limit: remaining = Infinity, ...filter } = {}) {
      checkContextFilter(filter.context);
      const size = filter.with === undefined ? PAGE_SIZE : PAGE_SIZE_WITH_CONTEXTS;
      let after: string | undefined;
      do {
        const request = { ...filter, after, limit: Math.min(remaining, size) };
        const page: { actors: ListedActor[]; next?: string } = await sendRequest('list', request);
        yield* page.actors;
        remaining -= page.actors.length;
        after = page.next;
      } while (after !== undefined && remaining > 0);
    },
    undelivered: async (filter) => {
      const { events }: { events: UndeliveredEvent[] } = await sendRequest('undelivered', {
        ...filter,
        limit: 1000,
      });
      return events;
    },
    resend: async (filter) => getEventCount(await sendRequest('resend', filter ?? {})),
    drop: async (filter) => getEventCount(await sendRequest('drop', filter)),
    watch,
    waitFor: async (id, state, options) => {
      const { signal: closed } = closing;
      let last: ActorChange | undefined;
      for await (const change of watch(id, { ...options, state })) {
        if (isInState(change.value as StateValue, state)) return change;
        last = change;
      }
      closed.throwIfAborted();
      const wanted = JSON.stringify(state);
      const verb = last?.status === 'error' ? 'failed' : 'finished';
      const outcome = last ? `${verb} in state ${JSON.stringify(last.value)}` : 'was deleted';
      const text = `Actor "${id}" ${outcome} before it reached state ${wanted}`;
      throw new RpcError('precondition-failed', text);
    },
    close: () => {
      closing.abort(new RpcError('temporarily-unavailable', 'The client is closed'));
      closing = new AbortController();
      liveActors.close();
      return client.close();
    },
  };
}
