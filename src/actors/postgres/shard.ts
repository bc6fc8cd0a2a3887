import { errorBody } from '../../node/wire/error-codes.ts';
import type { Metric } from '../../node/api/metric.ts';
import type { Body } from '../../node/wire/message.ts';
import type { ActorRequestHandler, ShardContext } from '../backend/actor-request-handler.ts';
import { createNotOwnerError } from '../requests/errors.ts';
import type { ChangeFeed } from '../queries/change-feed.ts';
import { DatabaseError } from './connection/database-error.ts';
import { saveWatchedChanges, takeWatchedChanges } from './feed-handover.ts';
import { Owner, type OwnerOptions } from './owner/owner.ts';
import { PEER, type Peers } from './peers.ts';
import { checkShardCount, getShardPosition } from './tables/layout.ts';
import { Lease, type LeaseState, type Takeover } from './tables/lease.ts';

/** A request between processes for the metrics that describe the state. */
const STATE_METRICS = 'postgres.metrics';
const METRICS_TIMEOUT_MS = 5000;

export interface ShardOptions extends Omit<OwnerOptions, 'lease' | 'handler'> {
  leaseMs: number;
  peers: Peers;
  isShuttingDown(): boolean;
  /** Returns why requests cannot get through to an owner in another process, if they cannot. */
  getForwardingProblem(owner: string): string | undefined;
  /** What all shards of this process share. Absent if the machine has no shards. */
  shared: Omit<ShardContext, 'index'> | undefined;
}

/**
 * The actors under one lease: a shard, or a whole unsharded machine. This process runs them while it
 * holds the lease, and otherwise forwards their requests.
 *
 * - Following: `running` and `owner` are unset, and requests go to `state.owner`.
 * - Starting or releasing: only `running` is set. This process has the lease, but serves no request.
 * - Owning: both are set.
 */
export class Shard {
  readonly lease: Lease;
  /** Set while this process serves as the owner. */
  owner: Owner | undefined;
  /** Settles when this process has given up the lease. It is set from the moment of the takeover. */
  running: Promise<void> | undefined;
  /** The lease as it was last read. Its `owner` is never this process. */
  state: LeaseState = { holder: '', owner: '', seq: 0, token: 0 };
  readonly #options: ShardOptions;
  readonly #handler: ActorRequestHandler;
  /** Stops the owner, even if it is still starting. */
  #stopOwner = () => {};

  constructor(options: ShardOptions) {
    const { storage, tables, leaseMs, peers, log, shared, isShuttingDown } = options;
    this.#options = options;
    this.lease = new Lease(tables, leaseMs);
    this.#handler = storage.createHandler({
      log,
      isShuttingDown,
      ...(shared && { shard: { index: getShardPosition(tables).index, ...shared } }),
      getProblem: () => this.problem,
      now: () => performance.now(),
      isPeer: (source) => source === PEER,
      forward: (node, body, timeoutMs, source = PEER) => {
        if (peers.problem !== undefined) throw createNotOwnerError(peers.problem);
        return peers.request(node, { source, body, shard: tables.shard?.index }, timeoutMs);
      },
    });
  }

  /** Whether this process serves as the owner. */
  get isLocal(): boolean {
    return this.owner !== undefined;
  }

  /** The owner's process ID, or an empty string. */
  get ownerId(): string {
    return this.owner ? this.#options.tables.processId : this.state.owner;
  }

  /** Why events currently cannot be committed, if the database reported a reason. */
  get problem(): string | undefined {
    return this.owner ? this.owner.problem : this.#options.getForwardingProblem(this.state.owner);
  }

  get isAvailable(): boolean {
    const { ownerId } = this;
    return ownerId !== '' && this.problem === undefined && !this.#options.peers.isSilent(ownerId);
  }

  /** Serves a request, or forwards it to the owner. */
  handle(source: string, body: Body): Promise<Body> {
    return this.#handler.handle(source, body);
  }

  /**
   * Serves a request from another process, and never forwards it again.
   *
   * @param validate returns an error response if the request doesn't conform to the actors' protocol
   */
  async handleForwarded(
    source: string,
    body: Body,
    validate: () => Body | undefined,
  ): Promise<Body> {
    if (!this.owner) return errorBody('temporarily-unavailable', createNotOwnerError().message);
    if (source === PEER && body.type === STATE_METRICS)
      return { type: 'ok', metrics: await this.getStateMetrics() } as unknown as Body;
    return validate() ?? this.handle(source, body);
  }

  /** Returns the metrics that describe the state, or none if the owner is unavailable. */
  async getStateMetrics(): Promise<readonly Metric[]> {
    const { storage, peers, tables } = this.#options;
    const { owner, ownerId } = this;
    if (owner) {
      const groups = await owner.count().catch(() => undefined);
      return storage.getStateMetrics(owner.state, groups, owner.now());
    }
    if (ownerId === '' || peers.isSilent(ownerId) || peers.problem !== undefined) return [];
    const request = { source: PEER, body: { type: STATE_METRICS }, shard: tables.shard?.index };
    const response = await peers.request(ownerId, request, METRICS_TIMEOUT_MS);
    return (response['metrics'] ?? []) as unknown as Metric[];
  }

  /** Tells the request handler which process to forward to. */
  follow(state: LeaseState): void {
    const { peers, tables } = this.#options;
    const node = state.owner === tables.processId ? '' : state.owner;
    if (node !== this.state.owner) peers.abandonRequests(this.state.owner, tables.shard?.index);
    this.state = { ...state, owner: node };
    this.#handler.setOwner(node === '' ? undefined : { node, token: state.token });
  }

  /**
   * Runs the actors after this process has taken the lease.
   *
   * @param onFailure gets any error during the start, or a `DatabaseError` that ends the ownership
   */
  run(takeover: Takeover, onReady: () => void, onFailure: (error: Error) => void): void {
    this.running = this.#runAsOwner(takeover, onReady)
      .catch(onFailure)
      .finally(() => (this.running = undefined));
  }

  /** Stops the actors gracefully, and then gives up the lease if this process has it. */
  async release(): Promise<void> {
    await this.#handler.release();
    this.#stopOwner();
  }

  stop(): void {
    this.#stopOwner();
    this.#handler.stop();
  }

  /** Runs one period of ownership. However it ends, the lease is released. */
  async #runAsOwner(takeover: Takeover, onReady: () => void): Promise<void> {
    const { tables, log } = this.#options;
    const owner = new Owner(
      { ...this.#options, lease: this.lease, handler: this.#handler },
      takeover,
    );
    this.#stopOwner = () => owner.stop();
    try {
      // Fails if another process has divided the machine since this one started without shards.
      checkShardCount(tables.machine, takeover.header);
      await this.#serve(owner, onReady);
    } catch (error) {
      if (!this.isLocal) throw error; // The owner never started to serve.
      const { message } = error as Error;
      log(`${tables.processId} no longer owns ${this.#description}. ${message}`, 'warning');
      if (error instanceof DatabaseError) throw error;
    } finally {
      this.owner = undefined;
      this.#stopOwner = () => {};
      await this.lease.release().catch(() => {}); // The lease also expires on its own.
    }
  }

  /** Serves requests until the owner stops. The watched changes pass from each owner to the next. */
  async #serve(owner: Owner, onReady: () => void): Promise<void> {
    const { tables, log } = this.#options;
    const inherited = await takeWatchedChanges(tables).catch(() => undefined);
    let feed: ChangeFeed | undefined;
    await owner.run(() => {
      feed = this.#handler.changeFeed;
      if (inherited) feed?.importWatched(inherited);
      this.owner = owner;
      log(`${tables.processId} now owns ${this.#description}`);
      onReady();
    });
    this.owner = undefined;
    // An owner that was stopped before it served passes on the changes that it inherited.
    const watched = feed ? feed.exportWatched() : inherited;
    if (watched) await saveWatchedChanges(tables, watched).catch(() => {});
  }

  get #description(): string {
    const { shard } = this.#options.tables;
    return shard ? `shard ${shard.index}` : 'the actors';
  }
}
