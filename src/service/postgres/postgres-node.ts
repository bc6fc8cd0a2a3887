import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';
import type { Log } from '../../node/api/log.ts';
import type { Metric } from '../../node/api/metric.ts';
import type { ServiceStatus } from '../../node/api/service-status.ts';
import { errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { ActorProgram } from '../actors/actor-storage.ts';
import type { ActorRequestHandler } from '../actors/actor-request-handler.ts';
import type { HostedActorsState } from '../actors/host/host-environment.ts';
import { isCurrentMachineVersion } from '../actors/migration/versions.ts';
import { notOwnerError, Owner } from './owner.ts';
import { errorBody, type Peers } from './peers.ts';
import type { Lease, Tables } from './tables.ts';

/** How often a standby reads the lease, and how often it sends the owner a heartbeat. */
const LEASE_POLL_MS = 100;
const HEARTBEAT_MS = 1000;

const RETRY_MS = 50;

/** The source of requests that the request handler of another process forwards. */
const PEER = 'peer';

/** A request between processes for the metrics that describe the state. */
const STATE_METRICS = 'postgres.metrics';

/** The Raft engine version whose client protocol this back end implements. */
export const ENGINE_VERSION = 3;

/** Requests that wait for an actor to change. */
const LONG_POLL = /^(watch|latest)$/;

export interface PostgresNodeOptions {
  processId: string;
  program: ActorProgram;
  tables: Tables;
  peers: Peers;
  log: Log;
}

/** A process that serves one machine. It runs the actors while it holds the lease, and otherwise forwards requests. */
export class PostgresNode {
  readonly #options: PostgresNodeOptions;
  readonly #handler: ActorRequestHandler;
  #owner: Owner | undefined;
  /** Why the database is currently unusable, if it is. */
  #problem: string | undefined;
  #lease: Lease = { owner: '', seq: 0, token: 0 };
  #heartbeatAt = -Infinity;
  #mayAcquire = true;
  #isStopped = false;

  constructor(options: PostgresNodeOptions) {
    this.#options = options;
    const { program, peers, log } = options;
    const getProblem = () => this.#problem;
    this.#handler = program.actorStorage.createHandler({
      log,
      get problem() {
        return getProblem();
      },
      now: () => performance.now(),
      isPeer: (source) => source === PEER,
      forward: (node, body, timeoutMs, source = PEER) =>
        peers.request(node, source, body, timeoutMs),
    });
  }

  get status(): ServiceStatus {
    const { processId, peers, program } = this.#options;
    const owner = this.#owner;
    const leader = owner ? processId : this.#lease.owner;
    const seq = owner?.seq ?? this.#lease.seq;
    const others = owner ? peers.listStandbys() : [leader];
    const full = owner?.fullMessage;
    return {
      role: owner ? 'owner' : 'standby',
      leader: leader || null,
      isReady: leader !== '',
      term: owner?.state.token ?? this.#lease.token,
      commitIndex: seq,
      appliedIndex: seq,
      logEntries: 0,
      snapshotLength: 0,
      ...(owner && { stateLength: owner.length, maxStateLength: owner.maxLength }),
      ...(full !== undefined && { full }),
      lag: {},
      members: [processId, ...others].filter(Boolean).toSorted(),
      versions: { engine: ENGINE_VERSION, service: program.actorStorage.store.version },
    };
  }

  /** Serves a client's request. The response can be an error. */
  async request(client: string, body: Body): Promise<Body> {
    // During a shutdown, long polls return at once. Without a delay, a watcher's loop would block the event loop.
    if (!this.#mayAcquire && LONG_POLL.test(body.type)) await delay(RETRY_MS);
    return this.#handle(`${this.#options.processId} ${client}`, body);
  }

  /** Returns the metrics that describe the state. A standby gets them from the owner, or omits them. */
  async getStateMetrics(): Promise<readonly Metric[]> {
    const { program, peers } = this.#options;
    if (this.#owner) return program.actorStorage.getStateMetrics(this.#owner.state);
    if (this.#lease.owner === '') return [];
    const response = await peers.request(this.#lease.owner, PEER, { type: STATE_METRICS }, 2000);
    return (response['metrics'] ?? []) as unknown as Metric[];
  }

  /** Returns the state, including every write that was acknowledged before the call. */
  async readState(): Promise<HostedActorsState> {
    const { tables, program } = this.#options;
    const state = await this.#owner?.latest().catch(() => undefined);
    return state ?? (await tables.readState(program.actorStorage)).state;
  }

  /**
   * Competes for the lease and serves requests until `stop` is called.
   *
   * @param onReady called whenever this process can serve requests
   * @throws UsageError if a newer release has changed the stored data
   */
  async run(onReady: () => void): Promise<void> {
    const { peers } = this.#options;
    const receiving = peers.run((source, body) => this.#handleForwarded(source, body));
    try {
      while (!this.#isStopped) {
        try {
          await this.#checkLease(onReady);
        } catch (error) {
          if (error instanceof UsageError) throw error;
          this.#setProblem((error as Error).message);
          this.#follow({ ...this.#lease, owner: '' });
        }
        if (!this.#isStopped) await delay(LEASE_POLL_MS);
      }
    } finally {
      this.#handler.stop();
      await nextTurn(); // Lets the handler respond to the requests that it just abandoned.
      peers.stop();
      await receiving;
    }
  }

  /** Starts a graceful shutdown. If there is a standby, hands the actors over now and forwards further requests. */
  async drain(): Promise<void> {
    this.#mayAcquire = false;
    if (this.#options.peers.listStandbys().length > 0) await this.#stepDown();
  }

  /** Waits briefly for open requests, releases the lease, and makes `run` return. */
  async stop(): Promise<void> {
    this.#mayAcquire = false;
    await this.#stepDown();
    this.#isStopped = true;
  }

  async #stepDown(): Promise<void> {
    await this.#handler.drain();
    this.#owner?.stop();
  }

  #setProblem(problem: string | undefined): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    if (problem === undefined) this.#options.log('PostgreSQL is available again');
    else this.#options.log(`${problem} (retrying)`, 'warning');
  }

  async #checkLease(onReady: () => void): Promise<void> {
    const { processId, tables, peers } = this.#options;
    const lease = await tables.readLease();
    const owner = lease.owner === processId ? '' : lease.owner;
    this.#follow({ ...lease, owner });
    // A server that can be read may still reject writes, so only acquiring the lease shows that it has recovered.
    if (owner === '' && this.#mayAcquire) return this.#runAsOwner(onReady);
    this.#setProblem(undefined);
    if (!this.#mayAcquire) return;
    if (performance.now() - this.#heartbeatAt > HEARTBEAT_MS) {
      this.#heartbeatAt = performance.now();
      peers.sendHeartbeat(owner);
    }
    onReady();
  }

  /** Tells the request handler which process to forward to. */
  #follow(lease: Lease): void {
    const { owner: node, token } = lease;
    if (node !== this.#lease.owner) this.#heartbeatAt = -Infinity;
    this.#lease = lease;
    this.#options.peers.abandonRequests(node);
    this.#handler.setOwner(node === '' ? undefined : { node, token });
  }

  async #runAsOwner(onReady: () => void): Promise<void> {
    const { processId, tables, program, log } = this.#options;
    const { machineVersion } = program.actorStorage;
    const handler = this.#handler;
    try {
      const owner = (this.#owner = await Owner.acquire(tables, program.actorStorage, log));
      if (!owner || !this.#mayAcquire) return;
      this.#setProblem(undefined);
      log(`${processId} now owns the actors`);
      const start = async () => {
        await owner.commit('claim', { node: processId });
        const { token, charts } = owner.state;
        if (!charts || !isCurrentMachineVersion(charts, machineVersion))
          await owner.commit('run', { token, ...machineVersion });
        handler.setStore(owner);
        handler.startActors(owner, token, owner.keep);
        onReady();
      };
      const running = owner.run((command) => handler.publish(command.changes ?? [], command));
      await Promise.all([running, start()]).catch((error: Error) => {
        log(`${processId} no longer owns the actors. ${error.message}`, 'warning');
      });
      this.#setProblem(owner.databaseProblem);
    } finally {
      handler.stopActors();
      handler.setStore(undefined);
      this.#owner = undefined;
      await tables.releaseLease().catch(() => {}); // The lease also expires on its own.
    }
  }

  async #handleForwarded(source: string, body: Body): Promise<Body> {
    if (!this.#handler.session)
      return errorBody('temporarily-unavailable', notOwnerError().message);
    if (source !== PEER || body.type !== STATE_METRICS) return this.#handle(source, body);
    return { type: 'ok', metrics: await this.getStateMetrics() } as unknown as Body;
  }

  async #handle(src: string, request: Body): Promise<Body> {
    const { processId: dest, program } = this.#options;
    // Deliveries between actors have no message ID.
    const body = request.msg_id === undefined ? { msg_id: 0, ...request } : request;
    const event = program.protocol.decode({ src, dest, body });
    if (!('text' in event)) return this.#handler.handle(src, event.body);
    return { type: 'error', code: event.code ?? errorCodes['malformed-request'], text: event.text };
  }
}
