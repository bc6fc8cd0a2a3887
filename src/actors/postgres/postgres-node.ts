import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import type { Metric } from '../../node/api/metric.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import type { ServiceStatus } from '../../node/api/service-status.ts';
import { errorBody, errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import type { ActorProgram } from '../backend/actor-storage.ts';
import { LEASE_POLL_MS, LeasePoller, type LeasePollerOptions } from './lease-poller.ts';
import { describeShards, getShardMetrics } from './node-status.ts';
import { SharedScans } from './owner/background/shared-scans.ts';
import { type PeerRequest, Peers } from './peers.ts';
import { Shard, type ShardOptions } from './shard.ts';
import { listShards } from './tables/layout.ts';
import { endMembership } from './shards/membership.ts';
import { Permits } from './shards/permits.ts';
import { ShardRouter } from './shards/shard-router.ts';
import { isRejection } from '../../node/api/protocol.ts';

/** Requests that wait for an actor to change. */
const LONG_POLL_TYPES = new Set(['watch', 'latest']);

export interface PostgresNodeOptions
  extends LeasePollerOptions, Pick<ShardOptions, 'cacheBytes' | 'log'> {
  program: ActorProgram;
}

/**
 * A process that serves one machine. It has a `Shard` for every lease, whichever process holds it.
 * `ShardRouter` picks the shard for a request, and the shard serves it or forwards it through `Peers`.
 * See README.md for the protocol.
 */
export class PostgresNode {
  readonly #options: PostgresNodeOptions;
  readonly #peers: Peers;
  readonly #shards: Shard[];
  readonly #router: ShardRouter;
  readonly #permits: Permits;
  readonly #leases: LeasePoller;
  #loggedProblem: string | undefined;

  constructor(options: PostgresNodeOptions) {
    const { program, tables, shardCount, cacheBytes, leaseMs, definitions } = options;
    const peers = new Peers(tables);
    this.#peers = peers;
    this.#options = options;
    this.#permits = new Permits(tables, leaseMs);
    const shared = definitions && {
      route: async (body: Body) => unwrapReply(await this.#router.handle('', body)),
      limits: this.#permits,
      definitions,
    };
    const scans = new SharedScans();
    this.#shards = listShards(tables, shardCount).map(
      (shardTables) =>
        new Shard({
          ...options,
          tables: shardTables,
          cacheBytes: cacheBytes / (shardCount ?? 1),
          storage: program.actorStorage,
          peers,
          scans,
          getForwardingProblem: (owner) => this.#leases.problem ?? peers.getProblem(owner),
          shared,
        }),
    );
    this.#router = new ShardRouter(this.#shards);
    this.#leases = new LeasePoller(options, this.#shards, peers);
  }

  get status(): ServiceStatus {
    const others = [...this.#leases.members, ...this.#peers.listStandbys()];
    return describeShards(this.#options, this.#shards, others);
  }

  /** The value of `SHARDS_HEADER`, if the machine has shards. */
  get shardHint(): string | undefined {
    if (this.#options.shardCount === undefined) return undefined;
    const owned = this.#shards.flatMap(({ isLocal }, index) => (isLocal ? [index] : []));
    return `${owned.join(',')}/${this.#shards.length}`;
  }

  /** Serves a client's request. The response can be an error. */
  async request(client: string, body: Body): Promise<Body> {
    // During a handover, long polls return immediately. Without a delay, a watcher's loop would block the event loop.
    const isHandingOver = this.#options.isShuttingDown() || this.#leases.isHandingOver;
    if (isHandingOver && LONG_POLL_TYPES.has(body.type)) await delay(LEASE_POLL_MS);
    const source = `${this.#options.tables.processId} ${client}`;
    return this.#validate(source, body) ?? this.#router.handle(source, body);
  }

  getMetrics(): Promise<Metric[]> {
    return getShardMetrics(this.#shards, this.#options.shardCount !== undefined);
  }

  /**
   * Competes for the leases and serves requests until `stop` is called. See `LeasePoller.run`.
   */
  async run(onReady: () => void): Promise<void> {
    const receiving = this.#peers.run({
      handle: (request) => this.#handleForwarded(request),
      getProblem: () => this.#shards.find(({ owner }) => owner?.problem !== undefined)?.problem,
    });
    try {
      await this.#leases.run(onReady, () => this.#logProblem());
    } finally {
      await this.#shutDown(receiving);
    }
  }

  /** Whether another process can take over the actors that this process runs. */
  get hasSuccessor(): boolean {
    return this.status.members.length > 1 && this.#shards.some(({ running }) => running);
  }

  /** Stops the actors and gives up the leases. Further requests are forwarded. */
  async release(): Promise<void> {
    await Promise.all(this.#shards.map((shard) => shard.release()));
  }

  /** Makes `run` return. */
  stop(): void {
    this.#leases.stop();
  }

  /** Serves a request that another process has routed to one of this process's shards. */
  async #handleForwarded({ source, body, shard: index = 0 }: PeerRequest): Promise<Body> {
    const shard = this.#shards[index];
    if (!shard) return errorBody('temporarily-unavailable', `This process has no shard ${index}`);
    return shard.handleForwarded(source, body, () => this.#validate(source, body));
  }

  /** Stops the shards first, because their last responses still go through the mailbox. */
  async #shutDown(receiving: Promise<void>): Promise<void> {
    const { tables, shardCount } = this.#options;
    for (const shard of this.#shards) shard.stop();
    // Within one event loop iteration, the handlers respond to the requests that they abandoned.
    await Promise.all([nextTurn(), ...this.#shards.map(({ running }) => running)]);
    this.#peers.stop();
    await receiving;
    this.#permits.stop();
    // The row also expires on its own, which is the only way to free permits that are in use.
    if (shardCount !== undefined && !this.#permits.isInUse)
      await endMembership(tables).catch(() => {});
  }

  /** Logs when the database starts to fail for any shard, when the reason changes, and when it recovers. */
  #logProblem(): void {
    const problem = this.#shards.find((shard) => shard.problem !== undefined)?.problem;
    if (problem === this.#loggedProblem) return;
    this.#loggedProblem = problem;
    if (problem === undefined) this.#options.log('PostgreSQL is available again');
    else this.#options.log(`${problem} (retrying)`, 'warning');
  }

  /** Returns an error response if a request doesn't conform to the protocol. */
  #validate(src: string, request: Body): Body | undefined {
    const { program, tables } = this.#options;
    // Deliveries between actors have no message ID.
    const body = request.msg_id === undefined ? { msg_id: 0, ...request } : request;
    const event = program.protocol.decode({ src, dest: tables.processId, body });
    if (!isRejection(event)) return undefined;
    return { type: 'error', code: event.code ?? errorCodes['malformed-request'], text: event.text };
  }
}
