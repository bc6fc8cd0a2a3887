import { errorCodes } from '../../node/wire/error-codes.ts';
import type { Body } from '../../node/wire/message.ts';
import { Mailbox } from './mailbox.ts';
import type { Tables } from './tables/schema.ts';

/** Further requests are rejected while this many are waiting for a response. */
const MAX_PENDING = 10_000;

/** How often a standby sends the owner a heartbeat, and how long the owner remembers one. */
export const HEARTBEAT_MS = 500;
const HEARTBEAT_TIMEOUT_MS = 3000;

/** The source of the requests that a process sends in its own name. */
export const PEER = 'peer';

/** A request for the reason that the owner cannot commit. Earlier releases respond with an error. */
export const HEALTH = 'postgres.health';

type PeerMessage =
  | { type: 'request'; sender: string; id: number; source: string; body: Body }
  | { type: 'response'; id: number; body: Body }
  | { type: 'heartbeat'; sender: string };

export const errorBody = (reason: keyof typeof errorCodes, text: string): Body => ({
  type: 'error',
  code: errorCodes[reason],
  text,
});

/** Requests and heartbeats between the processes that serve one machine. */
export class Peers {
  readonly #mailbox: Mailbox<PeerMessage>;
  readonly #processId: string;
  readonly #pending = new Map<
    number,
    { recipient: string; isRoutine: boolean; settle(response: Body): void }
  >();
  /** The time of each standby's latest heartbeat. */
  readonly #heartbeats = new Map<string, number>();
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

  /** Resolves to the owner's response to a `HEALTH` request. */
  sendHeartbeat(owner: string): Promise<Body> {
    this.#mailbox.send(owner, { type: 'heartbeat', sender: this.#processId }, true);
    return this.request(owner, PEER, { type: HEALTH }, HEARTBEAT_TIMEOUT_MS);
  }

  /** Resolves to the response, which can be an error. `source` identifies the original sender. */
  request(recipient: string, source: string, body: Body, timeoutMs: number): Promise<Body> {
    if (this.#pending.size >= MAX_PENDING) {
      const text = `This process is already forwarding ${MAX_PENDING} requests. Try again later.`;
      return Promise.resolve(errorBody('temporarily-unavailable', text));
    }
    return new Promise((resolve) => {
      const id = ++this.#lastId;
      const isRoutine = body.type === HEALTH;
      this.#mailbox.send(
        recipient,
        { type: 'request', sender: this.#processId, id, source, body },
        isRoutine,
      );
      const settle = (response: Body) => {
        clearTimeout(timer);
        this.#pending.delete(id);
        resolve(response);
      };
      const text = `The owner ${recipient} did not respond within ${timeoutMs} ms`;
      const timer = setTimeout(settle, timeoutMs, errorBody('timeout', text));
      this.#pending.set(id, { recipient, isRoutine, settle });
    });
  }

  /** Fails the requests to every process except `owner`, so that they can be retried without waiting for a timeout. */
  abandonRequests(owner: string): void {
    for (const { recipient, settle } of this.#pending.values()) {
      if (recipient === owner) continue;
      settle(errorBody('timeout', `The owner ${recipient} became unavailable before it responded`));
    }
  }

  /** Serves requests from other processes until `stop` is called. */
  run(
    handle: (source: string, body: Body) => Promise<Body>,
    onStatus: (problem: string | undefined) => void,
  ): Promise<void> {
    return this.#mailbox.run((message) => {
      if (message.type === 'heartbeat') {
        this.#expireHeartbeats();
        this.#heartbeats.set(message.sender, performance.now());
      } else if (message.type === 'response') {
        const pending = this.#pending.get(message.id);
        pending?.settle(message.body);
        return pending?.isRoutine === false;
      } else if (message.type === 'request') {
        const { sender, id, source } = message;
        const isRoutine = message.body.type === HEALTH;
        const respond = (body: Body) =>
          this.#mailbox.send(sender, { type: 'response', id, body }, isRoutine);
        handle(source, message.body)
          .then(respond)
          .catch((error: Error) => respond(errorBody('crash', error.message)));
        return !isRoutine;
      }
      return false;
    }, onStatus);
  }

  stop(): void {
    this.abandonRequests('');
    this.#mailbox.stop();
  }

  #expireHeartbeats(): void {
    for (const [id, time] of this.#heartbeats) {
      if (performance.now() - time > HEARTBEAT_TIMEOUT_MS) this.#heartbeats.delete(id);
    }
  }
}
