import { type Actor, createActor } from 'xstate';
import type { Log } from '../../node/api/log.ts';
import { NatsSession } from '../../transport/nats/nats-session.ts';
import { NatsTransport } from '../../transport/nats/nats-transport.ts';
import { realClock } from '../common/fake-timers.ts';
import { waitForNats } from '../nats/wait-for-nats.ts';
import {
  type ConnectedService,
  connectionMachine,
  SUPERVISED_CONNECTION,
} from './connection-machine.ts';

export type ConnectionActor = Actor<typeof connectionMachine>;

/** The one connection of a group's gossip services. It lasts from the first `connect` to the last `leave`. */
export class GroupConnection {
  /** The services whose permissions and IDs the machine checks after an outage. */
  readonly services = new Set<ConnectedService>();
  readonly #log: Log;
  readonly #users = new Map<object, NatsTransport | undefined>();
  #current: { actor: Promise<ConnectionActor>; end: AbortController } | undefined;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Resolves to a service's transport, and to the actor that supervises the connection. */
  async connect(
    user: object,
    url: string,
    cluster: string,
    id: string,
  ): Promise<{ wire: NatsTransport; actor: ConnectionActor }> {
    this.#users.set(user, undefined);
    const end = new AbortController();
    this.#current ??= { actor: this.#open(url, cluster, id, end.signal), end };
    const actor = await this.#current.actor;
    if (!this.#users.has(user)) throw new Error(`${id} was stopped while it was connecting`);
    const wire = new NatsTransport(actor.getSnapshot().context.session, cluster);
    this.#users.set(user, wire);
    return { wire, actor };
  }

  async leave(user: object): Promise<void> {
    const wire = this.#users.get(user);
    if (!this.#users.delete(user)) return;
    if (this.#users.size > 0) return wire?.leave();
    const { actor, end } = this.#current!;
    this.#current = undefined;
    end.abort();
    const closed = actor.then(
      (running) => (wire ?? running.getSnapshot().context.session).close(),
      () => {},
    );
    if (wire) await closed; // Otherwise, an attempt to connect would delay the stop.
  }

  async #open(url: string, cluster: string, id: string, signal: AbortSignal) {
    const log = this.#log;
    const connect = () => NatsSession.connect(url, cluster, id, log, SUPERVISED_CONNECTION);
    const input = { ...(await waitForNats(connect, log, signal)), services: this.services, log };
    const actor = createActor(connectionMachine, { clock: realClock, input });
    signal.addEventListener('abort', () => actor.stop());
    return actor.start();
  }
}
