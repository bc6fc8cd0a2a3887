import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import type { Metric } from '../../node/api/metric.ts';
import type { ServiceStatus } from '../../node/api/service-status.ts';
import { errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ActorRequestHandler } from '../actors/actor-request-handler.ts';
import type { ActorProgram } from '../actors/actor-storage.ts';
import { createNotOwnerError } from '../actors/errors.ts';
import { DatabaseError } from './connection/database-error.ts';
import { Owner, type OwnerOptions } from './owner/owner.ts';
import { errorBody, HEALTH, HEARTBEAT_MS, PEER, Peers } from './peers.ts';
import type { LeaseState, Takeover } from './tables/lease.ts';

/** How often a standby reads the lease. */
const LEASE_POLL_MS = 100;

/** A request between processes for the metrics that describe the state. */
const STATE_METRICS = 'postgres.metrics';
const METRICS_TIMEOUT_MS = 5000;

/** The Raft engine version whose client protocol this back end implements. */
export const ENGINE_VERSION = 3;

/** Requests that wait for an actor to change. */
const LONG_POLL = /^(watch|latest)$/;

export interface PostgresNodeOptions extends Omit<
  OwnerOptions,
  'handler' | 'storage' | 'onProblem'
> {
  program: ActorProgram;
}

/** The reasons why requests fail, by the part that noticed them. */
type Problems = Partial<Record<'lease' | 'commits' | 'mailbox' | 'owner', string | undefined>>;

/** A process that serves one machine. It runs the actors while it holds the lease, and otherwise forwards requests. */
export class PostgresNode {
  readonly #options: PostgresNodeOptions;
  readonly #processId: string;
  readonly #peers: Peers;
  readonly #handler: ActorRequestHandler;
  /** Set while the owner serves requests. */
  #owner: Owner | undefined;
  #stopOwner = () => {};
  #problems: Problems = {};
  #loggedProblem: string | undefined;
  #lease: LeaseState = { holder: '', owner: '', seq: 0, token: 0 };
  #heartbeatAt = -Infinity;
  #isOwnerSilent = false;
  /** After a database outage, the previous owner gets time to renew its lease, so that its promises continue. */
  #acquireAfter = -Infinity;
  #mayAcquire = true;
  #isStopped = false;

  constructor(options: PostgresNodeOptions) {
    const { program, tables, log } = options;
    this.#options = options;
    this.#processId = tables.processId;
    this.#peers = new Peers(tables);
    this.#handler = program.actorStorage.createHandler({
      log,
      getProblem: () => this.#problem,
      now: () => performance.now(),
      isPeer: (source) => source === PEER,
      forward: (node, body, timeoutMs, source = PEER) => {
        if (this.#problems.mailbox !== undefined) throw createNotOwnerError(this.#problem);
        return this.#peers.request(node, source, body, timeoutMs);
      },
    });
  }

  get status(): ServiceStatus {
    const { store, maxStateLength } = this.#options.program.actorStorage;
    const owner = this.#owner;
    const leader = owner ? this.#processId : this.#lease.owner;
    const seq = owner?.seq ?? this.#lease.seq;
    const others = owner ? this.#peers.listStandbys() : [leader];
    const { length, fullMessage } = owner ?? {};
    return {
      role: owner ? 'owner' : 'standby',
      leader: leader || null,
      isReady: leader !== '' && this.#problem === undefined && !this.#isOwnerSilent,
      term: owner?.state.token ?? this.#lease.token,
      commitIndex: seq,
      appliedIndex: seq,
      logEntries: 0,
      snapshotLength: 0,
      ...(length !== undefined && { stateLength: length }),
      ...(owner && maxStateLength < Infinity && { maxStateLength }),
      ...(fullMessage !== undefined && { full: fullMessage }),
      lag: {},
      members: [this.#processId, ...others].filter(Boolean).toSorted(),
      versions: { engine: ENGINE_VERSION, service: store.version },
    };
  }

  /** Serves a client's request. The response can be an error. */
  async request(client: string, body: Body): Promise<Body> {
    // During a shutdown, long polls return at once. Without a delay, a watcher's loop would block the event loop.
    if (!this.#mayAcquire && LONG_POLL.test(body.type)) await delay(LEASE_POLL_MS);
    return this.#handle(`${this.#processId} ${client}`, body);
  }

  /** Returns the metrics that describe the state. A standby gets them from the owner, or omits them. */
  async getStateMetrics(): Promise<readonly Metric[]> {
    const [owner, remote] = [this.#owner, this.#lease.owner];
    if (owner) {
      const groups = await owner.count().catch(() => undefined);
      return this.#options.program.actorStorage.getStateMetrics(owner.state, groups, owner.now());
    }
    if (remote === '' || this.#isOwnerSilent || this.#problems.mailbox !== undefined) return [];
    const body = { type: STATE_METRICS };
    const response = await this.#peers.request(remote, PEER, body, METRICS_TIMEOUT_MS);
    return (response['metrics'] ?? []) as unknown as Metric[];
  }

  /**
   * Competes for the lease and serves requests until `stop` is called.
   *
   * @param onReady called whenever this process can serve requests
   * @throws UsageError if a newer release has changed the stored data
   */
  async run(onReady: () => void): Promise<void> {
    const receiving = this.#peers.run(
      (source, body) => this.#handleForwarded(source, body),
      (mailbox) => mailbox !== this.#problems.mailbox && this.#setProblems({ mailbox }),
    );
    try {
      while (!this.#isStopped) {
        try {
          await this.#checkLease(onReady);
        } catch (error) {
          if (error instanceof UsageError) throw error;
          this.#setProblems({ lease: (error as Error).message });
          this.#follow({ ...this.#lease, owner: '' });
        }
        if (!this.#isStopped) await delay(LEASE_POLL_MS);
      }
    } finally {
      this.#handler.stop();
      await nextTurn(); // Lets the handler respond to the requests that it just abandoned.
      this.#peers.stop();
      await receiving;
    }
  }

  /** Starts a graceful shutdown. If there is a standby, hands the actors over now and forwards further requests. */
  async drain(): Promise<void> {
    this.#mayAcquire = false;
    if (this.#peers.listStandbys().length > 0) await this.#stepDown();
  }

  /** Waits briefly for open requests, releases the lease, and makes `run` return. */
  async stop(): Promise<void> {
    this.#mayAcquire = false;
    await this.#stepDown();
    this.#isStopped = true;
  }

  async #stepDown(): Promise<void> {
    await this.#handler.drain();
    this.#stopOwner();
  }

  /** Why this process currently cannot get events committed, if it cannot. */
  get #problem(): string | undefined {
    const { lease, commits, mailbox, owner } = this.#problems;
    return this.#owner ? commits : (lease ?? mailbox ?? owner);
  }

  #setProblems(problems: Problems): void {
    Object.assign(this.#problems, problems);
    const problem = this.#problem;
    if (problem === this.#loggedProblem) return;
    this.#loggedProblem = problem;
    if (problem === undefined) this.#options.log('PostgreSQL is available again');
    else this.#options.log(`${problem} (retrying)`, 'warning');
  }

  async #checkLease(onReady: () => void): Promise<void> {
    const { lease } = this.#options;
    const current = await lease.read();
    const owner = current.owner === this.#processId ? '' : current.owner;
    this.#follow({ ...current, owner });
    if (!this.#mayAcquire) return this.#setProblems({ lease: undefined });
    if (owner !== '') {
      this.#setProblems({ lease: undefined });
      if (performance.now() - this.#heartbeatAt > HEARTBEAT_MS) void this.#sendHeartbeat(owner);
      return onReady();
    }
    if (current.holder !== '' && current.holder !== this.#processId) {
      if (this.#problems.lease !== undefined) {
        await lease.probe(); // A server that can be read may still reject writes.
        this.#acquireAfter = performance.now() + lease.durationMs / 2;
        this.#setProblems({ lease: undefined });
      }
      if (performance.now() < this.#acquireAfter) return;
    }
    const takeover = await lease.acquire();
    if (takeover) await this.#runAsOwner(takeover, onReady);
  }

  async #sendHeartbeat(owner: string): Promise<void> {
    this.#heartbeatAt = performance.now();
    const { code, problem } = await this.#peers.sendHeartbeat(owner);
    if (owner !== this.#lease.owner) return;
    this.#isOwnerSilent = code === errorCodes.timeout;
    if (!this.#isOwnerSilent) this.#setProblems({ owner: problem as string | undefined });
  }

  /** Tells the request handler which process to forward to. */
  #follow(lease: LeaseState): void {
    const { owner: node, token } = lease;
    if (node !== this.#lease.owner) {
      this.#heartbeatAt = -Infinity;
      this.#isOwnerSilent = false;
      this.#problems.owner = undefined;
    }
    this.#lease = lease;
    this.#peers.abandonRequests(node);
    this.#handler.setOwner(node === '' ? undefined : { node, token });
  }

  async #runAsOwner(takeover: Takeover, onReady: () => void): Promise<void> {
    const { program, lease, log } = this.#options;
    const onProblem = (commits: string | undefined) => this.#setProblems({ commits });
    const options = { storage: program.actorStorage, handler: this.#handler, onProblem };
    const owner = new Owner({ ...this.#options, ...options }, takeover);
    this.#stopOwner = () => owner.stop();
    try {
      if (!this.#mayAcquire) return;
      await owner.run(() => {
        this.#owner = owner;
        this.#setProblems({ lease: undefined, commits: undefined });
        log(`${this.#processId} now owns the actors`);
        onReady();
      });
    } catch (error) {
      if (!this.#owner) throw error;
      log(`${this.#processId} no longer owns the actors. ${(error as Error).message}`, 'warning');
      this.#problems.lease = error instanceof DatabaseError ? error.message : owner.problem;
    } finally {
      this.#owner = undefined;
      this.#stopOwner = () => {};
      await lease.release().catch(() => {}); // The lease also expires on its own.
    }
  }

  async #handleForwarded(source: string, body: Body): Promise<Body> {
    if (!this.#owner) return errorBody('temporarily-unavailable', createNotOwnerError().message);
    if (source !== PEER || (body.type !== STATE_METRICS && body.type !== HEALTH))
      return this.#handle(source, body);
    const payload =
      body.type === HEALTH ? { problem: this.#problem } : { metrics: await this.getStateMetrics() };
    return { type: 'ok', ...payload } as unknown as Body;
  }

  async #handle(src: string, request: Body): Promise<Body> {
    // Deliveries between actors have no message ID.
    const body = request.msg_id === undefined ? { msg_id: 0, ...request } : request;
    const event = this.#options.program.protocol.decode({ src, dest: this.#processId, body });
    if (!('text' in event)) return this.#handler.handle(src, event.body);
    return { type: 'error', code: event.code ?? errorCodes['malformed-request'], text: event.text };
  }
}
