import type { AnyStateMachine } from 'xstate';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import type { SidecarNode } from '../../node/api/sidecar.ts';
import type { Body } from '../../node/wire/message.ts';
import type { ActorRequest, ActorCommand } from './actor-requests.ts';
import { isCurrentMachineVersion, serializeMachineVersion } from './migration/versions.ts';
import type { ServiceAddress } from './messaging/addresses.ts';
import { OutboxDispatcher } from './messaging/outbox-dispatcher.ts';
import { decodeSentEvent } from './messaging/delivery.ts';
import { ServiceRegistry } from './messaging/service-registry.ts';
import { listUndelivered } from './messaging/undelivered.ts';
import { ActorHost } from './host/actor-host.ts';
import { createGroupCommit, type BatchWriter } from './host/group-commit.ts';
import type {
  HostedActorsState,
  HostEnvironment,
  PersistedChange,
  DeliveryUpdates,
} from './host/host-environment.ts';
import { createNotOwnerError } from './errors.ts';
import type { PersistedActor } from './system/persisted-actor.ts';
import { diffText } from './text-diff.ts';

/**
 * Request types of the actor store. They are internal: only the local node sends them, never a
 * client.
 */
export const STORE_REQUEST_TYPES = ['claim', 'keep', 'run', 'look', 'forget'] as const;
type StoreRequestType = (typeof STORE_REQUEST_TYPES)[number];

/** Delay before a request is retried. */
const RETRY_DELAY_MS = 50;

/** Total time allowed for a command, including all retries. */
const COMMAND_TIMEOUT_MS = 5000;
/** Timeout for one attempt to forward a command to the owner. */
const FORWARD_TIMEOUT_MS = 2000;

/**
 * Delay between attempts to register the machine version while older nodes in the cluster don't
 * support that.
 */
const REGISTER_RETRY_MS = 1000;

/** Number of forwarded message IDs to retain for duplicate detection. */
const MAX_FORWARDED_IDS = 10_000;

/** Settings that come from the machine module and the command line. */
export interface OwnershipSettings extends Pick<
  HostEnvironment,
  'module' | 'endedKeptMs' | 'callMetrics'
> {
  /**
   * Locates the services that run other machines. `addresses` lists the services in other
   * processes.
   */
  others?: ServiceRegistry;
  addresses?: ReadonlyMap<string, ServiceAddress>;
}

/** An applied Raft log entry. See `AppliedEvent` in `maelstate/raft`. */
export interface AppliedStoreEntry {
  /** Absent if the state was installed from a Raft snapshot. */
  command?: { type: string; changes?: PersistedChange[] } & DeliveryUpdates;
  before: HostedActorsState;
  state: HostedActorsState;
  /** Cluster time when the entry was written, in milliseconds since the Unix epoch. */
  now: number;
  isLeader: boolean;
  isFull: boolean;
  version: number;
  clock(): number;
}

/** A request that only the owner can serve. Other nodes forward it. */
type OwnerRequest = ActorCommand | Extract<ActorRequest, { type: 'undelivered' }>['body'];

/**
 * The components that run only while this node is the owner, and the fencing token that they write
 * with.
 */
interface OwnerSession {
  host: ActorHost;
  deliverer: OutboxDispatcher;
  token: number;
}

/**
 * Tracks which node owns the actors, and routes commands to that node.
 *
 * The Raft leader becomes the owner by committing a `claim` command, which returns a new fencing
 * token. It runs the actors until another node claims them. The store rejects writes with an older
 * token, so a deposed owner can't commit anything.
 */
export class ActorOwnership {
  /** The actor store's replicated state, as of the last log entry that this node applied. */
  state: HostedActorsState | undefined;
  /** The machine name used in URLs and actor references. */
  readonly #name: string;
  readonly #machine: AnyStateMachine;
  readonly #node: SidecarNode;
  readonly #settings: OwnershipSettings;
  #applied: AppliedStoreEntry | undefined;
  #hasStopped = false;
  #session: OwnerSession | undefined;
  #isClaiming = false;
  /** IDs of recently forwarded messages, tracked because the network can duplicate a message. */
  readonly #forwardedIds = new Set<string>();
  readonly #registry: ServiceRegistry;
  readonly #unregister: () => void;

  constructor(
    name: string,
    machine: AnyStateMachine,
    node: SidecarNode,
    settings: OwnershipSettings,
  ) {
    this.#name = name;
    this.#machine = machine;
    this.#node = node;
    this.#settings = settings;
    this.#registry = settings.others ?? new ServiceRegistry();
    this.#unregister = this.#registry.add(name, (body) => this.execute(body as never));
  }

  /** The outbox dispatcher, or `undefined` if this node isn't the owner. */
  get deliverer(): OutboxDispatcher | undefined {
    return this.#session?.deliverer;
  }

  /** Returns cluster time, which doesn't depend on this node's clock being correct. */
  now(): number {
    return this.#applied ? this.#applied.clock() : this.#node.now();
  }

  /**
   * Processes an applied log entry: updates the outbox queues, and acquires or releases ownership
   * as needed.
   */
  hear(applied: AppliedStoreEntry): void {
    const { command, before, state } = applied;
    this.#applied = applied;
    this.state = state;
    const { deliverer } = this;
    for (const { id, sent = [] } of (deliverer && state !== before && command?.changes) || []) {
      for (const delivery of sent) {
        deliverer?.add(id, delivery);
        if (delivery.problem !== undefined) this.#node.log(delivery.problem, 'error');
      }
    }
    if (state !== before && command?.settled) deliverer?.applySettled(command.settled, state.sent);
    if (this.#session?.token !== state.token) this.#releaseOwnership();
    if (!this.#session) void this.#acquireOwnership();
  }

  stop(): void {
    this.#hasStopped = true;
    this.#unregister();
    this.#releaseOwnership();
    void this.#registry.close();
  }

  get #storeVersion(): number {
    return this.#applied?.version ?? 0;
  }

  /**
   * Stops running actors on this node. Called at shutdown, and when ownership is lost or uncertain.
   */
  #releaseOwnership(): void {
    this.#session?.host.stop();
    this.#session?.deliverer.stop();
    this.#session = undefined;
  }

  /**
   * Claims ownership and starts the actors if this node is the leader. Retries until it succeeds or
   * loses leadership.
   */
  async #acquireOwnership(): Promise<void> {
    if (this.#isClaiming) return;
    this.#isClaiming = true;
    while (this.#applied?.isLeader && !this.#session && !this.#hasStopped) {
      try {
        const { token } = await this.ask('claim', { node: this.#node.nodeId });
        await this.#registerMachineVersion(token);
        if (this.state?.token === token) this.#session = this.#startSession(token);
      } catch (error) {
        if (!isRpcError(error)) throw error;
        await waitBeforeRetry();
      }
    }
    this.#isClaiming = false;
  }

  /**
   * Records this node's machine version in the replicated state before any actor runs on that
   * version.
   */
  async #registerMachineVersion(token: number): Promise<void> {
    const version = serializeMachineVersion(this.#machine, this.#settings.module);
    const charts = this.state?.charts;
    if (charts && isCurrentMachineVersion(charts, version)) return;
    try {
      await this.ask('run', { token, ...version });
    } catch (error) {
      if (charts || !isRpcError(error)) throw error;
      // Some nodes run a release that can't store machine versions. Run the actors anyway, and
      // retry until those nodes are upgraded.
      setTimeout(
        () => this.#session?.token === token && void this.#registerMachineVersion(token),
        REGISTER_RETRY_MS,
      );
    }
  }

  #startSession(token: number): OwnerSession {
    const { log, folder } = this.#node;
    const write: BatchWriter = async (changes, metadata) => {
      const fields = Object.entries(metadata).filter(([, list]) => list.length > 0);
      try {
        const encodedChanges =
          this.#storeVersion < 4 ? changes : changes.map((change) => this.#encodeAsDiff(change));
        await this.ask('keep', { token, changes: encodedChanges, ...Object.fromEntries(fields) });
      } catch (error) {
        // The outcome of the write is unknown, so discard the host and start a new one from the
        // replicated state.
        if (this.#session?.token === token) this.#releaseOwnership();
        void this.#acquireOwnership();
        throw error;
      }
    };
    const keep = createGroupCommit(write, (id) => this.state?.actors.get(id));
    const host = new ActorHost({
      name: this.#name,
      machine: this.#machine,
      ...this.#settings,
      folder,
      state: () => this.state as HostedActorsState,
      isFull: () => this.#applied?.isFull ?? false,
      version: () => this.#storeVersion,
      keep,
      clock: { setTimeout, clearTimeout },
      now: () => this.now(),
      log,
    });
    const deliverer = new OutboxDispatcher({
      machine: this.#name,
      ask: (machine, body) => this.#sendToService(machine, body),
      settle: async (id, delivery, problem) => {
        if (problem === undefined) {
          await keep(undefined, undefined, { settled: [{ id, key: delivery.key }] });
          return true;
        }
        log(
          `${id}: Event "${decodeSentEvent(delivery).type}" was not delivered: ${problem}`,
          'warning',
        );
        const result = await host.serve({ type: 'refused', id, delivery, problem });
        return (result as { isOver: boolean }).isOver;
      },
      log,
    });
    for (const [id, deliveries] of this.state?.sent.entries() ?? []) {
      for (const delivery of deliveries) deliverer.add(id, delivery);
    }
    return { host, deliverer, token };
  }

  /**
   * Replaces a change's serialized snapshot with a diff against the stored one, if the diff is much
   * smaller. The stored snapshot is a safe base because each change to an actor waits for the
   * previous change to commit.
   */
  #encodeAsDiff(change: PersistedChange): PersistedChange {
    const { id, actor } = change;
    const stored = actor && this.state?.actors.get(id);
    const changes = stored && diffText(stored.text, actor.text);
    if (!changes) return change;
    const { text: _, ...actorFields } = actor;
    return {
      ...change,
      actor: actorFields as PersistedActor,
      text: { of: stored.version, changes },
    };
  }

  #sendToService(machine: string, body: Body): Promise<object> {
    if (machine === this.#name) return this.execute(body as never);
    return this.#registry.ask(machine, this.#settings.addresses ?? new Map(), body);
  }

  /**
   * Executes a command locally if this node is the owner, and otherwise forwards it to the owner.
   * Retries during a failover.
   */
  async execute(request: OwnerRequest): Promise<object> {
    const { nodeId, now, ask } = this.#node;
    const deadline = now() + COMMAND_TIMEOUT_MS;
    for (let timeoutError: unknown; ;) {
      try {
        if (this.#session) return await this.#serveAsOwner(this.#session, request);
        const { node = '', token = 0 } = this.state ?? {};
        if (node === '' || node === nodeId) throw createNotOwnerError();
        // An idempotency key makes a retry safe if the response is lost.
        request.key ??= crypto.randomUUID();
        const passedOn = { token, id: crypto.randomUUID() };
        return unwrapReply(await ask(node, { ...request, passedOn }, FORWARD_TIMEOUT_MS));
      } catch (error) {
        if (isRpcError(error, 'timeout')) {
          timeoutError = error;
          request.repeated_after_ms ??= FORWARD_TIMEOUT_MS;
        }
        const canRetry = error === timeoutError && request.key !== undefined;
        if (!canRetry && !isRpcError(error, 'temporarily-unavailable')) throw error;
        // Prefer the timeout error: this attempt was rejected, but an earlier one may have been
        // applied.
        if (this.#hasStopped || now() > deadline) throw timeoutError ?? error;
      }
      await waitBeforeRetry();
    }
  }

  /**
   * Serves a command forwarded by another node. Rejects it if its fencing token is stale or the
   * message is a duplicate.
   */
  serveForwarded(request: OwnerRequest): Promise<object> {
    const { token, id = '' } = request.passedOn ?? {};
    if (!this.#session || token !== this.#session.token) throw createNotOwnerError();
    if (this.#forwardedIds.has(id))
      throw new RpcError(
        'timeout',
        'Ignored a duplicate of a forwarded request. The original may have been applied.',
      );
    const [oldest = id] = this.#forwardedIds.add(id);
    if (this.#forwardedIds.size > MAX_FORWARDED_IDS) this.#forwardedIds.delete(oldest);
    return this.#serveAsOwner(this.#session, request);
  }

  #serveAsOwner({ host, deliverer }: OwnerSession, request: OwnerRequest): Promise<object> {
    if (request.type !== 'undelivered') return host.serve(request);
    const { limit = 100 } = request;
    return this.latest().then((state) => ({
      events: listUndelivered(state, request, limit, deliverer),
    }));
  }

  /** Performs a linearizable read and returns a state that includes every acknowledged write. */
  async latest(): Promise<HostedActorsState> {
    const { state } = await this.ask('look');
    return (this.state ??= state); // `this.state` is unset if no entry was applied since startup.
  }

  /** Sends a request to the actor store on this node. */
  async ask(type: StoreRequestType, fields?: object): Promise<any> {
    return unwrapReply(await this.#node.askMachine({ type, ...fields }));
  }
}

/** Resolves after the standard retry delay of 50 ms. */
export const waitBeforeRetry = () =>
  new Promise<void>((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
