import type { AnyStateMachine, StateValue } from 'xstate';
import type { MessageEvent } from '../../node/api/events.ts';
import { responseTo } from '../../node/api/reply.ts';
import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import type { Sidecar } from '../../node/api/sidecar.ts';
import { actorProtocol, type ActorRequest } from './actor-requests.ts';
import type { ActorBackend } from './actor-storage.ts';
import {
  type AppliedStoreEntry,
  ActorOwnership,
  type OwnershipSettings,
  waitBeforeRetry,
} from './actor-ownership.ts';
import { listTrafficCounts } from './messaging/traffic.ts';
import { listUndeliveredOfSender, resendOrDrop } from './messaging/undelivered.ts';
import { describeHistory } from './history/describe-history.ts';
import {
  ActorHistoryStore,
  type HistoryRecord,
  parseHistoryLine,
} from './history/history-store.ts';
import { historyToTest } from './history/to-test.ts';
import type { HistoryLimits } from './history/history-shard.ts';
import { isCurrentMachineVersion, serializeMachineVersion } from './migration/versions.ts';
import { QUARANTINED_LOG_RETENTION_MS, eraseQuarantinedLogs } from './host/erase-logs.ts';
import type { HostedActorsState } from './host/host-environment.ts';
import { toActorDetails } from './queries/actor-view.ts';
import { countActors } from './queries/count-actors.ts';
import { describeMachine, buildSampleRequests } from './queries/describe-machine.ts';
import { ChangeFeed } from './queries/change-feed.ts';
import { listActors, type ListOptions } from './queries/list-actors.ts';
import { SortedIds } from './queries/sorted-ids.ts';
import { validateActorRequest, assertStateExists, createActorNotFoundError } from './errors.ts';
import { deserializeActorState, type PersistedActor } from './system/persisted-actor.ts';
import { needsEagerMigration } from './migration/migrate.ts';
import { getErrorMessage } from './system/side-effects.ts';
import { withDisplayLimit } from './values/display.ts';
import { getRedactedNames } from './machine-module.ts';

/** Maximum time to wait for in-flight requests during a graceful shutdown. */
const SHUTDOWN_GRACE_MS = 300;

/** Maximum number of concurrent requests per node. Additional requests are rejected. */
const MAX_CONCURRENT_REQUESTS = 10_000;

/** Maximum number of undelivered events included in the details of their sender. */
const MAX_UNDELIVERED_IN_DETAILS = 100;

interface RequestHandlerSettings extends OwnershipSettings {
  /** Size limits for the event history. If omitted, no history is recorded. */
  history?: HistoryLimits;
}

/**
 * Handles client requests for durable actors. It runs as a sidecar of the node that replicates the
 * actor store, serves reads from that node's state, and routes commands to the owner through
 * `ActorOwnership`.
 */
export class ActorRequestHandler implements Sidecar {
  /** The machine name used in URLs and actor references. */
  readonly #name: string;
  readonly #machine: AnyStateMachine;
  readonly #node: ActorBackend;
  readonly #settings: RequestHandlerSettings;
  readonly #ownership: ActorOwnership;
  readonly #changeFeed: ChangeFeed;
  readonly #history: ActorHistoryStore | undefined;
  readonly #sortedIds = new SortedIds();
  /** The `resend` and `drop` requests in progress. */
  readonly #bulkRequests = new Map<string, Promise<object>>();
  #activeRequestCount = 0;

  constructor(
    name: string,
    machine: AnyStateMachine,
    node: ActorBackend,
    settings: RequestHandlerSettings = {},
  ) {
    this.#name = name;
    this.#machine = machine;
    this.#node = node;
    this.#settings = settings;
    this.#ownership = new ActorOwnership(name, machine, node, settings);
    this.#changeFeed = new ChangeFeed(machine, (id) => this.#state?.actors.get(id));
    const { history, module } = settings;
    if (!history || history.events === 0 || node.readHistory) return;
    this.#history = new ActorHistoryStore(machine, getRedactedNames(module), history, node);
  }

  get #state(): HostedActorsState | undefined {
    return this.#ownership.state;
  }

  hear(event: { type: 'applied' }): void {
    const applied = event as unknown as AppliedStoreEntry;
    const { command, before, state, now } = applied;
    this.#ownership.hear(applied);
    for (const storedChange of (state !== before && command?.changes) || []) {
      const change = storedChange.text
        ? { ...storedChange, actor: state.actors.get(storedChange.id) }
        : storedChange;
      const { id, actor, emitted } = change;
      this.#changeFeed.add(id, actor, emitted);
      this.#sortedIds.hear(id, actor);
      this.#history?.add(now, change);
    }
    // A Raft snapshot replaced the entire state.
    if (state !== before && !command) this.#sortedIds.clear();
    if ((before.erasure?.doneAt ?? 0) !== (state.erasure?.doneAt ?? 0)) {
      void this.#erase(command?.type === 'forget' ? 0 : QUARANTINED_LOG_RETENTION_MS);
    }
  }

  receive(event: MessageEvent): boolean {
    if (!Object.hasOwn(actorProtocol.specs, event.type)) return false;
    void this.#serve(event as ActorRequest);
    return true;
  }

  async leave(): Promise<void> {
    this.#changeFeed.stop();
    const deadline = this.#node.now() + SHUTDOWN_GRACE_MS;
    while (this.#activeRequestCount > 0 && this.#node.now() < deadline) await waitBeforeRetry();
  }

  stop(): void {
    this.#ownership.stop();
    this.#changeFeed.stop();
    this.#history?.stop();
  }

  /**
   * Erases deleted actors from the history, and removes quarantined log files that are at least
   * `minLogAgeMs` old. Raft erases deleted actors from the active log.
   */
  async #erase(minLogAgeMs: number): Promise<void> {
    await this.#history?.pruneDeletedActors((id) => this.#state?.actors.get(id) !== undefined);
    await eraseQuarantinedLogs(this.#node, minLogAgeMs);
  }

  async #serve(request: ActorRequest): Promise<void> {
    let response: object;
    this.#activeRequestCount++;
    try {
      if (this.#activeRequestCount > MAX_CONCURRENT_REQUESTS) {
        const text = `Too many concurrent requests: this node is already handling ${MAX_CONCURRENT_REQUESTS}. Retry later.`;
        throw new RpcError('temporarily-unavailable', text);
      }
      validateActorRequest(this.#name, this.#machine, request.body);
      response = await this.#handleRequest(request);
    } catch (error) {
      response = isRpcError(error) ? error : new RpcError('crash', getErrorMessage(error));
    }
    this.#activeRequestCount--;
    this.#node.say(responseTo(request, response));
  }

  async #handleRequest(request: ActorRequest): Promise<object> {
    const { type, body } = request;
    const machine = this.#machine;
    switch (type) {
      case 'send':
      case 'receive':
      case 'start':
      case 'retry':
      case 'end':
      case 'wake':
      case 'audit':
      case 'undelivered':
        return this.#node.isNode(request.src)
          ? this.#ownership.serveForwarded(body)
          : this.#ownership.execute(body);
      case 'events':
        return buildSampleRequests(machine, this.#settings.module?.samples);
      case 'list':
        return this.#list(body);
      case 'count': {
        const state = await this.#ownership.latest();
        const actorEntries = state.actors.entries();
        const { activeStates: _, ...counts } = await countActors(
          machine,
          actorEntries,
          this.#ownership.now(),
        );
        const traffic = listTrafficCounts(state);
        return { ...counts, ...(traffic.length > 0 && { traffic }) };
      }
      case 'resend':
      case 'drop': {
        // A client retries a slow request under the same message ID. The retry shares the result.
        const key = JSON.stringify([request.src, body.msg_id, type, body.id, body.delivery]);
        const result =
          this.#bulkRequests.get(key) ??
          resendOrDrop(body, this.#ownership, this.#node.log).finally(() =>
            this.#bulkRequests.delete(key),
          );
        this.#bulkRequests.set(key, result);
        return result;
      }
      case 'erase':
        await this.#ownership.ask('forget');
        return {};
      case 'chart':
        return describeMachine(machine);
      case 'get': {
        const { id } = body;
        const actor = (await this.#ownership.latest()).actors.get(id);
        if (!actor) throw createActorNotFoundError(id);
        // If the actor can't fire its timers or migrate, return its stored state.
        if (this.#needsWake(actor))
          await this.#ownership.execute({ type: 'wake', id }).catch(() => {});
        const state = this.#state as HostedActorsState;
        const undelivered = listUndeliveredOfSender(
          state,
          id,
          MAX_UNDELIVERED_IN_DETAILS,
          this.#ownership.deliverer,
        );
        return {
          ...toActorDetails(machine, state.actors.get(id) ?? actor),
          ...(undelivered.length > 0 && { undelivered }),
        };
      }
      case 'history': {
        const { actors } = await this.#ownership.latest();
        if (!actors.get(body.id)) throw createActorNotFoundError(body.id);
        const entries = await this.#readHistory(body.id);
        return withDisplayLimit(() =>
          body.as === 'test'
            ? { test: historyToTest(machine, this.#name, body.id, entries) }
            : describeHistory(machine, entries, this.#settings.history?.events ?? 0, body.since),
        );
      }
      case 'latest':
        await this.#catchUpIfMissing(body.since.map(([id]) => id));
        return this.#changeFeed.latest(body.since);
      case 'watch':
        if (body.state !== undefined) assertStateExists(machine, body.state as StateValue);
        if (body.since === undefined) await this.#ownership.latest();
        else await this.#catchUpIfMissing([body.id]);
        return this.#changeFeed.after(body.id, body.since);
    }
  }

  /** Returns one entry more than the limit, because the oldest entry only supplies the state before the others. */
  async #readHistory(id: string): Promise<HistoryRecord[]> {
    const limit = this.#settings.history?.events ?? 0;
    if (limit === 0) return [];
    const stored = await this.#node.readHistory?.(id, limit + 1);
    return stored?.flatMap(parseHistoryLine) ?? (await this.#history?.of(id)) ?? [];
  }

  /**
   * Performs a linearizable read if any of these actors is missing locally, because this node may
   * lag behind the leader.
   */
  async #catchUpIfMissing(ids: string[]): Promise<void> {
    if (ids.some((id) => !this.#state?.actors.get(id))) await this.#ownership.latest();
  }

  /**
   * Returns whether an actor has an overdue timer or a pending migration, which is common right
   * after startup.
   */
  #needsWake(actor: PersistedActor): boolean {
    const machine = this.#machine;
    const now = this.#ownership.now();
    const { dueAt = Infinity, status, text } = actor;
    const { module } = this.#settings;
    const charts = this.#state?.charts;
    const isCurrentVersion =
      !charts || isCurrentMachineVersion(charts, serializeMachineVersion(machine, module));
    if (
      isCurrentVersion &&
      actor.waits === undefined &&
      needsEagerMigration(actor, { name: this.#name, machine, module, charts })
    )
      return true;
    if (status !== 'active' || dueAt > now) return false;
    return deserializeActorState(machine, text).timers.some(({ at }) => at <= now);
  }

  async #list(body: ListOptions): Promise<object> {
    await this.#ownership.latest();
    const actors = await this.#sortedIds.after(body.after, () => this.#state as HostedActorsState);
    return listActors(this.#machine, actors, body, this.#ownership.now());
  }
}
