import { errorBody, errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { Mailbox } from './mailbox.ts';
import type { Tables } from './tables/schema.ts';
import { waitAtMost } from '../../service/common/sleep.ts';

/** Further requests are rejected while this many are waiting for a response. */
const MAX_PENDING = 10_000;

/** How often a process sends each owner a heartbeat, and how long it waits for the response. */
const HEARTBEAT_MS = 500;
const HEARTBEAT_TIMEOUT_MS = 3000;

/**
 * A slow database delays an owner's commits as much as its heartbeats. So a request can take this
 * many round trips. Otherwise, its retries would add load and time out as well.
 */
const ROUND_TRIPS_PER_REQUEST = 10;

/** Less than a request's total time limit, so that a lost message is still retried. */
const MAX_EXTENDED_TIMEOUT_MS = 4000;

/** The source of the requests that a process sends in its own name. */
export const PEER = 'peer';

/**
 * A request for the reason that an owner cannot commit. A peer that doesn't support it responds
 * with an error.
 */
const HEALTH = 'postgres.health';

export interface PeerRequest {
  /** The original sender. */
  source: string;
  body: Body;
  /** Absent if the machine has no shards. */
  shard?: number | undefined;
}

/** How this process responds to other processes. */
export interface PeerServer {
  handle(request: PeerRequest): Promise<Body>;
  /** Returns why this process cannot commit, if it cannot. */
  getProblem(): string | undefined;
}

/** These messages also go to and from peers on other releases, so their properties can't be renamed. */
type PeerMessage =
  | ({ type: 'request'; sender: string; id: number } & PeerRequest)
  | { type: 'response'; id: number; body: Body }
  | { type: 'heartbeat'; sender: string };

interface PendingRequest extends Pick<PeerRequest, 'shard'> {
  recipient: string;
  isRoutine: boolean;
  settle(response: Body): void;
}

/** An owner in another process, as its latest health check found it. */
interface RemoteOwner {
  /** When the latest heartbeat was sent. */
  sentAt: number;
  /** The minimum timeout of a request. */
  minTimeoutMs?: number;
  isSilent?: boolean;
  problem?: string | undefined;
}

/**
 * Requests and heartbeats between the processes that serve one machine. A request that gets no
 * response may still have taken effect, so it fails with the indefinite error `timeout`.
 */
export class Peers {
  readonly #mailbox: Mailbox<PeerMessage>;
  readonly #processId: string;
  readonly #pending = new Map<number, PendingRequest>();
  /** The time of each standby's latest heartbeat. */
  readonly #heartbeats = new Map<string, number>();
  readonly #owners = new Map<string, RemoteOwner>();
  #lastId = 0;

  constructor(tables: Tables) {
    this.#mailbox = new Mailbox(tables);
    this.#processId = tables.processId;
  }

  /** Returns the processes that recently sent a heartbeat to this one. */
  listStandbys(): string[] {
    this.#expireHeartbeats();
    return [...this.#heartbeats.keys()];
  }

  /** Sends heartbeats to these owners when they are due. An empty string is ignored. */
  watch(owners: readonly string[]): void {
    for (const id of this.#owners.keys()) if (!owners.includes(id)) this.#owners.delete(id);
    for (const id of owners) {
      const owner = this.#owners.get(id) ?? { sentAt: -Infinity };
      const isDue = performance.now() >= owner.sentAt + HEARTBEAT_MS;
      if (id !== '' && isDue) void this.#sendHeartbeat(id, owner);
    }
  }

  /** Returns whether an owner has stopped responding, for example because its event loop is blocked. */
  isSilent(owner: string): boolean {
    return this.#owners.get(owner)?.isSilent ?? false;
  }

  get problem(): string | undefined {
    return this.#mailbox.problem;
  }

  /** Returns why requests to an owner currently fail, if the database reported a reason. */
  getProblem(owner: string): string | undefined {
    return this.problem ?? this.#owners.get(owner)?.problem;
  }

  /** Resolves to the response, which can be an error. */
  request(recipient: string, request: PeerRequest, usualTimeoutMs: number): Promise<Body> {
    if (this.#pending.size >= MAX_PENDING) {
      const text = `This process is already forwarding ${MAX_PENDING} requests. Try again later.`;
      return Promise.resolve(errorBody('temporarily-unavailable', text));
    }
    const [id, sender] = [++this.#lastId, this.#processId];
    const isRoutine = request.body.type === HEALTH;
    const { minTimeoutMs = 0 } = this.#owners.get(recipient) ?? {};
    const timeoutMs = Math.max(usualTimeoutMs, isRoutine ? 0 : minTimeoutMs);
    const response = new Promise<Body>((settle) => {
      this.#mailbox.send(recipient, { type: 'request', sender, id, ...request }, isRoutine);
      this.#pending.set(id, { recipient, shard: request.shard, isRoutine, settle });
    });
    const text = `The owner ${recipient} did not respond within ${Math.round(timeoutMs)} ms`;
    const onTimeout = () => errorBody('timeout', text);
    return waitAtMost(response, timeoutMs, onTimeout).finally(() => this.#pending.delete(id));
  }

  /** Fails the requests to a former owner, so that they can be retried without waiting for a timeout. */
  abandonRequests(owner: string, shard: number | undefined): void {
    for (const pending of this.#pending.values()) {
      if (pending.recipient === owner && pending.shard === shard) abandon(pending);
    }
  }

  /** Serves requests from other processes until `stop` is called. */
  run(server: PeerServer): Promise<void> {
    return this.#mailbox.run((message) => this.#receive(message, server));
  }

  stop(): void {
    for (const pending of this.#pending.values()) abandon(pending);
    this.#mailbox.stop();
  }

  /** The heartbeat announces this process as a standby, and the request checks the owner's health. */
  async #sendHeartbeat(id: string, owner: RemoteOwner): Promise<void> {
    const sentAt = (owner.sentAt = performance.now());
    this.#owners.set(id, owner);
    this.#mailbox.send(id, { type: 'heartbeat', sender: this.#processId }, true);
    const request = { source: PEER, body: { type: HEALTH } };
    const { code, problem } = await this.request(id, request, HEARTBEAT_TIMEOUT_MS);
    owner.isSilent = code === errorCodes.timeout;
    owner.problem = problem as string | undefined;
    // A heartbeat without a response may have been lost, so it doesn't measure the round trip.
    if (owner.isSilent) return;
    const neededMs = ROUND_TRIPS_PER_REQUEST * (performance.now() - sentAt);
    owner.minTimeoutMs = Math.min(neededMs, MAX_EXTENDED_TIMEOUT_MS);
  }

  /** Returns whether more messages are likely to follow soon. */
  #receive(message: PeerMessage, server: PeerServer): boolean {
    switch (message.type) {
      case 'heartbeat':
        this.#expireHeartbeats();
        this.#heartbeats.set(message.sender, performance.now());
        return false;
      case 'response': {
        const pending = this.#pending.get(message.id);
        pending?.settle(message.body);
        return pending !== undefined && !pending.isRoutine;
      }
      case 'request': {
        const isRoutine = message.source === PEER && message.body.type === HEALTH;
        const respond = (body: Body) =>
          this.#mailbox.send(message.sender, { type: 'response', id: message.id, body }, isRoutine);
        if (isRoutine) respond({ type: 'ok', problem: server.getProblem() } as Body);
        else
          server
            .handle(message)
            .then(respond)
            .catch((error: Error) => respond(errorBody('crash', error.message)));
        return !isRoutine;
      }
      default:
        return false; // A newer release can have more types.
    }
  }

  #expireHeartbeats(): void {
    for (const [id, time] of this.#heartbeats) {
      if (performance.now() - time > HEARTBEAT_TIMEOUT_MS) this.#heartbeats.delete(id);
    }
  }
}

function abandon({ recipient, settle }: PendingRequest): void {
  settle(errorBody('timeout', `The owner ${recipient} became unavailable before it responded`));
}
