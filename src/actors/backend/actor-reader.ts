import type { StateValue } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import { RpcError } from '../../node/api/rpc-error.ts';
import type { Body } from '../../node/wire/message.ts';
import type { ActorRequestBody } from '../requests/actor-requests.ts';
import { assertStateExists, createActorNotFoundError } from '../requests/errors.ts';
import { describeHistory, maskHistoryRecord } from '../queries/describe-history.ts';
import type { HistoryLimits } from '../history/history-shard.ts';
import type { HistoryRecord } from '../history/history-store.ts';
import { historyToTest } from '../queries/to-test.ts';
import type {
  ActorSource,
  GracefulExits,
  HostOptions,
} from '../host/environment/host-environment.ts';
import type { HostedActorsState } from '../state/stored-state.ts';
import { omitOrphans, readOutbox } from '../messaging/orphans.ts';
import type { OutboxDispatcher } from '../messaging/outbox-dispatcher.ts';
import { listTrafficCounts } from '../queries/traffic.ts';
import { listUndeliveredOfSender, resendOrDrop } from '../messaging/undelivered.ts';
import { needsEagerMigration } from '../migration/migrate.ts';
import {
  isCurrentMachineVersion,
  serializeMachineVersion,
} from '../migration/versions/versions.ts';
import { type ActorConditions, toActorConditions } from '../queries/actor-conditions.ts';
import { toActorDetails } from '../queries/actor-view.ts';
import { ChangeFeed } from '../queries/change-feed.ts';
import { type ActorGroup, countActors } from '../queries/count-actors.ts';
import { DEFAULT_LIST_LIMIT, listActors, type ListedActors } from '../queries/list-actors.ts';
import { deserializeActorState, type PersistedActor } from '../state/persisted-actor.ts';
import { getActorStatus, ignoreErrorWait } from '../state/states.ts';
import { withDisplayLimit } from '../values/display.ts';

/** Maximum number of undelivered events included in the details of their sender. */
const MAX_UNDELIVERED_IN_DETAILS = 100;

/** A back end's copy of the committed data on this node. */
export interface ActorStore {
  /** It can lag behind, and it is `undefined` until the node has applied a command. */
  readonly state: HostedActorsState | undefined;
  /** Whether the state has reached its size limit. */
  readonly isFull: boolean;
  /** The highest version of the actor store that every node supports. */
  readonly version: number;
  /** Returns cluster time, which doesn't depend on this node's clock being correct. */
  now(): number;
  /** Returns how far `now()` can be behind, in milliseconds. It is absent in simulated time, which is exact. */
  readonly getMaxLagMs?: (() => number) | undefined;
  /** Performs a linearizable read and returns a state that includes every acknowledged write. */
  latest(): Promise<HostedActorsState>;
  /** Commits a command of the actor store. */
  commit(type: 'keep' | 'forget', fields?: object): Promise<unknown>;
  /** Present if the state has only the actors that are held. */
  readonly source?: ActorSource;
  readonly gracefulExits: GracefulExits;
  /**
   * Returns the actors after an ID, in order. It may omit actors that fail the conditions.
   *
   * @param pageSize how many actors the caller probably needs
   */
  list(after: string | undefined, conditions: ActorConditions, pageSize: number): ListedActors;
  count(): Promise<Iterable<ActorGroup>>;
  /** Returns an actor's latest history records, oldest first. */
  readHistory(id: string, limit: number): Promise<HistoryRecord[]>;
}

export interface ReaderSettings extends Required<Pick<HostOptions, 'name' | 'machine' | 'module'>> {
  history: HistoryLimits;
}

/** The calls that a read makes to the owner, which can be another node. */
interface OwnerAccess {
  execute(command: Body): Promise<object>;
  /** Returns `undefined` unless this node is the owner. */
  getDispatcher(): OutboxDispatcher | undefined;
}

/** Serves the requests that need the store but not the actor host: reads, watches, and maintenance. */
export class ActorReader {
  readonly changeFeed: ChangeFeed;
  readonly #settings: ReaderSettings;
  readonly #store: ActorStore;
  readonly #owner: OwnerAccess;
  readonly #log: Log;

  constructor(settings: ReaderSettings, store: ActorStore, owner: OwnerAccess, log: Log) {
    this.#settings = settings;
    this.#store = store;
    this.#owner = owner;
    this.#log = log;
    this.changeFeed = new ChangeFeed(settings.machine, (id) => store.state?.actors.get(id));
  }

  handle(request: ActorRequestBody): Promise<object> {
    const serve = () => this.#serve(request);
    return this.#store.source?.hold(listReadActors(request), serve) ?? serve();
  }

  async #serve(request: ActorRequestBody): Promise<object> {
    const { machine } = this.#settings;
    const store = this.#store;
    switch (request.type) {
      case 'list':
        return this.#list(request);
      case 'count': {
        const state = await store.latest();
        const { activeStates: _, ...counts } = await countActors(
          machine,
          await store.count(),
          store.now(),
        );
        const traffic = listTrafficCounts(state);
        return { ...counts, ...(traffic.length > 0 && { traffic }) };
      }
      case 'resend':
      case 'drop': {
        const latest = () => readOutbox(machine, store, request);
        const outbox = { latest, commit: store.commit.bind(store) };
        return resendOrDrop(request, outbox, this.#log, this.#owner.getDispatcher());
      }
      case 'erase':
        await store.commit('forget');
        this.changeFeed.eraseDeleted();
        return {};
      case 'get':
        return this.#get(request.id);
      case 'history':
        return this.#readHistory(request);
      case 'latest':
        await this.#catchUpIfBehind(request.since);
        return this.changeFeed.latest(request.since);
      case 'watch':
        if (request.state !== undefined) assertStateExists(machine, request.state as StateValue);
        return this.#watch(request.id, request.since);
      default:
        throw new RpcError('not-supported', `"${request.type}" is not a request for actors`);
    }
  }

  /** Lists the actors again if the page has some that an upgrade has yet to migrate. */
  async #list(request: ActorRequestBody & { type: 'list' }): Promise<object> {
    const { name, machine, module } = this.#settings;
    const { after, limit = DEFAULT_LIST_LIMIT } = request;
    const store = this.#store;
    const outdated: string[] = [];
    let hasWrongStatus = false;
    const list = async (ignoresErrorWaits: boolean) => {
      const options = { ...request, ignoresErrorWaits };
      const target = { name, machine, module, charts: (await store.latest()).charts };
      const actors = store.list(after, toActorConditions(machine, options), limit + 1);
      return listActors(machine, actors, options, store.now(), (id, stored) => {
        const actor = ignoreErrorWait(stored);
        hasWrongStatus ||= ignoresErrorWaits && actor !== stored;
        if (actor.waits !== undefined) return;
        if (getActorStatus(machine, actor) === 'waiting' || needsEagerMigration(actor, target))
          outdated.push(id);
      });
    };
    // If `migrate` threw only temporarily, waking an actor makes it active again.
    const page = await list(request.status === 'active');
    if (outdated.length === 0 && !hasWrongStatus) return page;
    await Promise.allSettled(outdated.map((id) => this.#owner.execute({ type: 'wake', id })));
    return list(false);
  }

  async #get(id: string): Promise<object> {
    const { actor, isAwake } = await this.#readCurrent(id);
    if (!actor) throw createActorNotFoundError(id);
    const state = omitOrphans(this.#settings.machine, this.#store.state as HostedActorsState, id);
    const details = toActorDetails(this.#settings.machine, actor);
    // During a rolling deployment, the owner can be in a state that this node's machine doesn't have.
    if (isAwake && details.status === 'waiting' && !details.waits) details.status = 'active';
    const dispatcher = this.#owner.getDispatcher();
    const undelivered = listUndeliveredOfSender(state, id, MAX_UNDELIVERED_IN_DETAILS, dispatcher);
    return undelivered.length > 0 ? { ...details, undelivered } : details;
  }

  /** A version that an active actor has not reached was lost in a restore, so the watch starts over. */
  async #watch(id: string, since: number | undefined): Promise<object> {
    if (since !== undefined) {
      await this.#catchUpIfBehind([[id, since]]);
      const actor = this.#store.state?.actors.get(id);
      if (actor?.status !== 'active' || actor.version >= since)
        return this.changeFeed.after(id, since);
    }
    await this.#readCurrent(id);
    return this.changeFeed.after(id, undefined);
  }

  async #readHistory({ id, as, since }: ActorRequestBody & { type: 'history' }): Promise<object> {
    const { name, machine, module, history } = this.#settings;
    const { actor } = await this.#readCurrent(id);
    if (!actor) throw createActorNotFoundError(id);
    // The oldest record only supplies the state in which a test starts.
    const stored = history.events > 0 ? await this.#store.readHistory(id, history.events + 1) : [];
    // A node that missed a deletion still has the records of an earlier actor with this ID.
    const records = stored
      .filter((record) => record.actor.beganAt === actor.beganAt)
      .map((record) => maskHistoryRecord(machine, record));
    return withDisplayLimit(() =>
      as === 'test'
        ? { test: historyToTest(machine, name, id, records, module) }
        : describeHistory(machine, records.slice(-history.events), since),
    );
  }

  /**
   * Performs a linearizable read if any of these actors is missing locally or is older than the
   * client's version, because this node may lag behind the leader.
   */
  async #catchUpIfBehind(since: readonly [id: string, version: number][]): Promise<void> {
    const getVersion = (id: string) => this.#store.state?.actors.get(id)?.version ?? -Infinity;
    if (since.some(([id, version]) => getVersion(id) < version)) await this.#store.latest();
  }

  /**
   * Reads an actor after the owner has migrated it and fired its expired timers, which is often
   * still to be done right after startup. If the owner can't, returns the stored actor.
   */
  async #readCurrent(id: string): Promise<{ actor?: PersistedActor; isAwake?: boolean }> {
    const actor = (await this.#store.latest()).actors.get(id);
    if (!actor || !this.#needsWake(actor)) return { actor };
    const isAwake = await this.#owner.execute({ type: 'wake', id }).then(
      () => true,
      () => false,
    );
    return { actor: (await this.#store.latest()).actors.get(id) ?? actor, isAwake };
  }

  #needsWake(actor: PersistedActor): boolean {
    const { name, machine, module } = this.#settings;
    const now = this.#store.now();
    const { dueAt = Infinity, status, text } = actor;
    const charts = this.#store.state?.charts;
    if (status !== 'active') return false;
    // A new owner serves reads before it has registered its machine version.
    if (charts && !isCurrentMachineVersion(charts, serializeMachineVersion(machine, module)))
      return true;
    if (needsEagerMigration(actor, { name, machine, module, charts })) return true;
    if (dueAt > now) return false;
    return deserializeActorState(machine, text).timers.some(({ at }) => at <= now);
  }
}

/** Returns the IDs of the actors that a request reads from the state. */
function listReadActors(request: ActorRequestBody): string[] {
  if (request.type === 'latest') return request.since.map(([id]) => id);
  const { type } = request;
  return type === 'get' || type === 'history' || type === 'watch' ? [request.id] : [];
}
