import type { Log } from '../../node/api/log.ts';
import { unwrapReply } from '../../node/api/rpc/unwrap-reply.ts';
import { isRpcError, RpcError } from '../../node/api/rpc-error.ts';
import type { Body } from '../../node/wire/message.ts';
import { getDetailsField } from '../../node/wire/error-details.ts';
import { getRejectionTime, KeyClock } from '../../service/common/unique-id.ts';
import { ACTOR_COMMANDS, rulesOutEarlierAttempts } from '../../service/common/retry-outcome.ts';
import { ActorReader, type ActorStore } from './actor-reader.ts';
import {
  type ActorRequestBody,
  isOwnerRequest,
  type OwnerRequest,
} from '../requests/actor-requests.ts';
import { createNotOwnerError } from '../requests/errors.ts';
import { getErrorMessage } from '../masking/describe-error.ts';
import type { AtomicWrite } from '../host/environment/actor-writer.ts';
import type { SharedLimits } from '../host/environment/host-environment.ts';
import type { Definitions } from '../host/environment/definition.ts';
import type { DeliveryUpdates, PersistedChange } from '../state/stored-state.ts';
import { OwnerSession, type ServiceSettings, waitBriefly } from './owner-session.ts';
import type { ChangeFeed } from '../queries/change-feed.ts';
import { buildSampleRequests, describeMachine } from '../queries/describe-machine.ts';
import { getClientAddress } from '../requests/reply-address.ts';
import { validateActorRequest } from '../requests/validate-request.ts';
import { logHeapScans } from '../values/error-classes.ts';
import { maskUserInfo } from '../masking/mask-text.ts';
import { sleep } from '../../service/common/sleep.ts';

/** Maximum number of concurrent requests per node. Additional requests are rejected. */
const MAX_CONCURRENT_REQUESTS = 10_000;

/** Delay before a request is retried. */
export const RETRY_DELAY_MS = 50;

/** Total time allowed for a request, including all retries. */
const REQUEST_TIMEOUT_MS = 5000;

/** Timeout for one attempt to forward a command to the owner. */
const FORWARD_TIMEOUT_MS = 2000;

/** Number of forwarded message IDs to retain for duplicate detection. */
const MAX_FORWARDED_IDS = 10_000;

/** The requests that can take longer than a client waits before it retries. */
const SLOW_REQUEST_TYPES = new Set(['list', 'resend', 'drop']);

/** The services through which the handler of one shard cooperates with the other shards. */
export interface ShardContext {
  index: number;
  /** Serves a command for an actor of any shard. */
  route(body: Body): Promise<object>;
  limits: SharedLimits;
  definitions: Definitions;
}

/** Raft or PostgreSQL. A back end stores the actors, elects their owner, and carries requests to it. */
export interface ActorBackend {
  log: Log;
  /** The node's data directory, if it has one. */
  directory?: string | undefined;
  /** Why requests fail at the moment, if a prompt retry would not help. */
  getProblem?(): string | undefined;
  /** Present if this handler serves one shard. */
  shard?: ShardContext;
  /** Returns a monotonic time in milliseconds. */
  now(): number;
  /** Returns whether the shutdown of this process has started. */
  isShuttingDown?: (() => boolean) | undefined;
  /** Returns whether a request comes from the request handler of another node. */
  isPeer(source: string): boolean;
  /**
   * Sends a request to another node. Resolves to the response, which can be an error.
   *
   * @param source The original sender of a read. Commands are sent in this node's name.
   */
  forward(node: string, body: Body, timeoutMs: number, source?: string): Promise<Body>;
}

/** The node that runs the actors, and the fencing token that it writes with. */
export interface ActorOwner {
  node: string;
  token: number;
}

/**
 * Handles the requests for one machine's actors. It passes commands to the actor host and reads to
 * the store. If this node has neither, it forwards the request to the owner.
 */
export class ActorRequestHandler {
  readonly #settings: ServiceSettings;
  readonly #backend: ActorBackend;
  /** IDs of recently forwarded messages, tracked because the network can duplicate a message. */
  readonly #forwardedIds = new Set<string>();
  /** The results of the slow requests in progress. */
  readonly #slowRequests = new Map<string, Promise<object>>();
  /** Functions that undo the constructor's process-wide registrations. */
  readonly #unregister: (() => void)[] = [];
  readonly #keyClock = new KeyClock();
  #reader: ActorReader | undefined;
  #session: OwnerSession | undefined;
  #remoteOwner: ActorOwner | undefined;
  #activeRequestCount = 0;
  #hasStopped = false;
  #hasForwardedCommand = false;

  constructor(settings: ServiceSettings, backend: ActorBackend) {
    this.#settings = settings;
    this.#backend = backend;
    const { registry, name } = settings;
    if (backend.shard?.index) return; // The first shard registers for the whole machine.
    this.#unregister.push(registry.add(name, this.#execute), logHeapScans(backend.log));
  }

  /** Present while this node is the owner. */
  get session(): OwnerSession | undefined {
    return this.#session;
  }

  /** Present while this node has a store. */
  get changeFeed(): ChangeFeed | undefined {
    return this.#reader?.changeFeed;
  }

  /** Sets the store that serves reads. Without one, reads are forwarded to the owner. */
  setStore(store: ActorStore | undefined): void {
    this.changeFeed?.stop();
    const owner = { execute: this.#execute, getDispatcher: () => this.#session?.dispatcher };
    this.#reader = store && new ActorReader(this.#settings, store, owner, this.#backend.log);
  }

  /** Sets the node to which requests are forwarded while this node isn't the owner. */
  setOwner(owner: ActorOwner | undefined): void {
    this.#remoteOwner = owner;
  }

  /** Starts running the actors on this node, which must have claimed `token` in the store. */
  startActors(store: ActorStore, token: number, keep: AtomicWrite): OwnerSession {
    const { log, directory, shard, isShuttingDown } = this.#backend;
    const { name, registry, addresses } = this.#settings;
    const ask = (machine: string, body: Body) =>
      machine === name ? this.#execute(body) : registry.ask(machine, addresses, body);
    const { limits: sharedLimits, definitions } = shard ?? {};
    const options = { keep, log, directory, isShuttingDown, sharedLimits, definitions };
    this.#session = new OwnerSession({ ...this.#settings, ...options }, store, token, ask);
    return this.#session;
  }

  /** Stops running the actors, because ownership is lost or uncertain. */
  stopActors(): void {
    this.#session?.stop();
    this.#session = undefined;
  }

  /** Reports a committed write to watchers and to the outbox dispatcher. */
  publish(changes: readonly PersistedChange[], { settled }: DeliveryUpdates): void {
    this.#session?.updateOutbox(changes, settled);
    for (const { id, actor, emitted } of changes) this.changeFeed?.add(id, actor, emitted);
  }

  /** Serves a request that conforms to `actorProtocol`. The response can be an error. */
  async handle(source: string, body: Body): Promise<Body> {
    const request = body as ActorRequestBody;
    const { name, machine, module } = this.#settings;
    const isRetry = body['repeated_after_ms'] !== undefined;
    this.#activeRequestCount++;
    try {
      if (this.#activeRequestCount > MAX_CONCURRENT_REQUESTS) {
        const text = `Too many concurrent requests: this node is already handling ${MAX_CONCURRENT_REQUESTS}. Retry later.`;
        throw new RpcError('temporarily-unavailable', text);
      }
      validateActorRequest(name, machine, request);
      if (isRetry && ACTOR_COMMANDS.has(body.type) && body['key'] === undefined) {
        const text = `The outcome of an earlier attempt is unknown, and the request has no "key" that would identify it`;
        throw new RpcError('timeout', text);
      }
      let payload: object;
      if (request.type === 'events') {
        payload = buildSampleRequests(machine, module.samples);
      } else if (request.type === 'chart') {
        payload = describeMachine(machine);
      } else if (isOwnerRequest(request) && this.#backend.isPeer(source)) {
        payload = await this.#serveForwarded(request);
      } else if (SLOW_REQUEST_TYPES.has(request.type)) {
        payload = await this.#routeOnce(source, request);
      } else {
        payload = await this.#route(source, request);
      }
      return { type: `${body.type}_ok`, ...payload };
    } catch (thrown) {
      const error = isRpcError(thrown) ? thrown : new RpcError('crash', getErrorMessage(thrown));
      const text = maskUserInfo(error.message);
      const reply = { type: 'error', code: error.code, text, ...getDetailsField(error) };
      // Forwarded attempts can overtake each other. An in-process client would otherwise assume
      // that the owner has already seen its earlier attempt.
      return isRetry && this.#hasForwardedCommand ? { ...reply, mayReorder: true } : reply;
    } finally {
      this.#activeRequestCount--;
    }
  }

  /** Ends long polls, waits briefly for the work in progress, and stops the actors gracefully. */
  async release(): Promise<void> {
    this.changeFeed?.stop();
    await Promise.all([
      waitBriefly(() => this.#activeRequestCount === 0),
      this.#session?.finishSteps(),
    ]);
    this.#session?.host.stop();
    await this.#session?.commitExit();
  }

  stop(): void {
    this.#hasStopped = true;
    for (const unregister of this.#unregister) unregister();
    this.stopActors();
    this.changeFeed?.stop();
    void this.#settings.registry.close();
  }

  /** Executes a command that comes from this process, for an actor of any shard. */
  readonly #execute = (body: Body) =>
    this.#backend.shard?.route(body) ?? this.#route('', body as ActorRequestBody);

  /** A client retries a slow request under the same message ID. The retry shares the result. */
  #routeOnce(source: string, request: ActorRequestBody): Promise<object> {
    // The key ignores the fields that differ between attempts.
    const key = JSON.stringify([
      getClientAddress(source),
      { ...request, repeated_after_ms: 0, first_incomplete: 0 },
    ]);
    const result =
      this.#slowRequests.get(key) ??
      this.#route(source, request).finally(() => this.#slowRequests.delete(key));
    this.#slowRequests.set(key, result);
    return result;
  }

  /** Only the node that generates a key can replace it. */
  #route(source: string, request: ActorRequestBody): Promise<object> {
    if (!isOwnerRequest(request) || request.key !== undefined) return this.#send(source, request);
    return this.#keyClock.run(request, () => {
      delete request.repeated_after_ms;
      return this.#send(source, request);
    });
  }

  /** Serves a request on this node if possible, and otherwise forwards it. Retries during a failover. */
  async #send(source: string, request: ActorRequestBody): Promise<object> {
    const backend = this.#backend;
    const isCommand = isOwnerRequest(request);
    if (request.type === 'drop' && this.#reader && !this.#session) await this.#findLiveOwner();
    const startedAt = backend.now();
    const deadline = startedAt + REQUEST_TIMEOUT_MS;
    const clientAgeMs = isCommand ? request.repeated_after_ms : undefined;
    /** Set once an attempt has timed out. That attempt may have been applied, even if later ones fail. */
    let timeoutError: unknown;
    const attemptIds: string[] = [];
    for (;;) {
      // A `drop` needs the owner, which alone knows which events in the outbox have been accepted.
      const reader = request.type === 'drop' && !this.#session ? undefined : this.#reader;
      if (!isCommand && reader) return reader.handle(request);
      try {
        if (isCommand && this.#session) return await this.#session.serve(request);
        return unwrapReply(await this.#forward(source, request, attemptIds));
      } catch (error) {
        if (isCommand && getRejectionTime(request.key, error) >= 0) throw error;
        const isTimeout = isRpcError(error, 'timeout');
        if (isTimeout) timeoutError = error;
        // Decide this after the attempt, because `#forward` adds an idempotency key to the request.
        const canRetry = isTimeout
          ? isSafeToRepeat(request)
          : isRpcError(error, 'temporarily-unavailable');
        if (!canRetry) {
          // After a timeout, a command's outcome stays unknown, unless the error rules that attempt out.
          const isOpen =
            isCommand && isRpcError(error) && !rulesOutEarlierAttempts(error, request.type);
          throw isOpen ? (timeoutError ?? error) : error;
        }
        if (this.#hasStopped || backend.getProblem?.() !== undefined || backend.now() > deadline)
          throw timeoutError ?? error;
      }
      await sleep(RETRY_DELAY_MS);
      if (isCommand && (timeoutError || clientAgeMs !== undefined))
        request.repeated_after_ms = (clientAgeMs ?? 0) + Math.ceil(backend.now() - startedAt);
    }
  }

  /**
   * Waits out a failover by asking the owner for a delivery that doesn't exist. Unlike a `drop`,
   * that request can be repeated after a timeout.
   */
  #findLiveOwner(): Promise<object> {
    const request = { type: 'undelivered', machine: this.#settings.name, delivery: 'none' };
    return this.#route('', request as ActorRequestBody);
  }

  /** @param attemptIds The message IDs of the command's attempts. This method adds one. */
  #forward(source: string, request: ActorRequestBody, attemptIds: string[]): Promise<Body> {
    const backend = this.#backend;
    if (!this.#remoteOwner) throw createNotOwnerError(backend.getProblem?.());
    const { node, token } = this.#remoteOwner;
    if (!isOwnerRequest(request)) {
      return backend.forward(node, request as Body, REQUEST_TIMEOUT_MS, source);
    }
    // An idempotency key makes a retry safe if the response is lost.
    request.key ??= this.#keyClock.generateKey();
    const id = crypto.randomUUID();
    const passedOn = { token, id, ...(attemptIds.length > 0 && { replaces: [...attemptIds] }) };
    attemptIds.push(id);
    this.#hasForwardedCommand = true;
    return backend.forward(node, { ...request, passedOn }, FORWARD_TIMEOUT_MS);
  }

  /**
   * Serves a command forwarded by another node. Rejects it if its fencing token is stale or the
   * message is a duplicate.
   */
  #serveForwarded(request: OwnerRequest): Promise<object> {
    const { token, id = '', replaces = [] } = request.passedOn ?? {};
    if (!this.#session || token !== this.#session.token) throw createNotOwnerError();
    if (this.#forwardedIds.has(id))
      throw new RpcError(
        'timeout',
        'Ignored a duplicate of a forwarded request. The original may have been applied.',
      );
    // If this attempt is rejected, a delayed earlier one must not be applied afterward.
    for (const attemptId of [...replaces, id]) this.#forwardedIds.add(attemptId);
    while (this.#forwardedIds.size > MAX_FORWARDED_IDS) {
      const [oldest] = this.#forwardedIds;
      this.#forwardedIds.delete(oldest as string);
    }
    return this.#session.serve(request);
  }
}

/** Returns whether a request can be sent again although an earlier attempt may have been applied. */
function isSafeToRepeat(request: ActorRequestBody): boolean {
  if (isOwnerRequest(request)) return request.key !== undefined;
  return request.type !== 'resend' && request.type !== 'drop';
}
