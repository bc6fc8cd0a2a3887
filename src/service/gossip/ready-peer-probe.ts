import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import { connectToNats } from '../../transport/nats/connect-to-nats.ts';
import { hasSubscriber, probeSubject } from '../../transport/nats/probe-subject.ts';
import { getAnyNodeSubject, QUEUE_GROUP } from '../../transport/nats/subscribe-node.ts';
import { BUSY_WAIT_MS, hasObserver, RETRY_MS } from '../nats/peer-reports.ts';
import type { Member } from './gossip-node.ts';

/** NATS gives each request to a random member of a queue group, so a peer gets some of this many. */
const PROBE_COUNT = 64;
const PROBE_TIMEOUT_MS = 2000;

/**
 * Asks NATS whether a peer with the data is connected, even if that peer is paused. A process is in its
 * cluster's queue group only from when it has the data until it stops.
 *
 * A monitoring tool can subscribe to the same subject, but it takes no requests from the group. So if
 * there is one, a second connection joins the group, and a peer shows as a request that doesn't arrive.
 */
export class ReadyPeerProbe {
  readonly #member: Member;
  readonly #subject: string;
  #responder: Promise<NatsConnection> | undefined;
  #isClosed = false;

  constructor(member: Member) {
    this.#member = member;
    this.#subject = getAnyNodeSubject(member.wire.cluster);
  }

  /**
   * The result is also `true` if the connection fails.
   *
   * @throws UsageError if NATS denies permission to send a request.
   */
  async hasPeer(): Promise<boolean> {
    const { id, wire } = this.#member;
    if (!(await hasSubscriber(wire.connection, this.#subject))) return !wire.isOpen;
    if (!(this.#responder || (await hasObserver(wire, id))) || this.#isClosed) return true;
    const responder = await (this.#responder ??= this.#joinGroup()).catch(() => undefined);
    if (!responder || responder.isClosed()) {
      this.#responder = undefined;
      return true;
    }
    const probe = () => probeSubject(wire.connection, this.#subject, '', PROBE_TIMEOUT_MS);
    return (await Promise.all(Array.from({ length: PROBE_COUNT }, probe))).includes('silent');
  }

  close(): void {
    this.#isClosed = true;
    this.#responder?.then((connection) => connection.close()).catch(() => {});
  }

  async #joinGroup(): Promise<NatsConnection> {
    const { id, wire, url } = this.#member;
    const options = { reconnect: false };
    const connection = await connectToNats(url, `${wire.cluster} ${id} probe`, undefined, options);
    connection.subscribe(this.#subject, {
      queue: QUEUE_GROUP,
      // A node ignores an empty request.
      callback: (error, message) => void (!error && message.data.length === 0 && message.respond()),
    });
    await connection.flush();
    return connection;
  }
}

/**
 * Call this before a node subscribes, because a denial counts as an outage from then on.
 *
 * @throws UsageError if NATS keeps denying the probe. A server can do that briefly while it reloads its users.
 */
export async function checkCanProbe({ wire }: Member, signal: AbortSignal): Promise<void> {
  for (const deadline = performance.now() + BUSY_WAIT_MS; ;) {
    try {
      return void (await hasSubscriber(wire.connection, getAnyNodeSubject(wire.cluster)));
    } catch (error) {
      if (performance.now() >= deadline) throw error;
    }
    await delay(RETRY_MS, undefined, { signal });
  }
}
