import { IdleTimer } from './connection/timing.ts';
import { parseJson, stringifyLossless } from '../../node/wire/json/exact-json.ts';
import { CHARACTERS_PER_MS, TIMEOUT_MS } from './connection/database.ts';
import type { Tables } from './tables/schema.ts';

/** The polling interval is shortest after a message, and grows by a fraction of the idle time. */
const MIN_POLL_INTERVAL_MS = 1;
const MAX_POLL_INTERVAL_MS = 25;
const IDLE_TIME_FRACTION = 1 / 8;

/** The polling interval while the database returns errors. */
const FAILURE_INTERVAL_MS = 200;

/** A full database can still be polled, so for this long, only a successful send shows that it has recovered. */
const SEND_FAILURE_MS = 2000;

/** How often messages for processes that no longer exist are deleted. */
const SWEEP_INTERVAL_MS = 30_000;

/** The age at which a sweep deletes a message, as an SQL interval. */
export const MESSAGE_RETENTION = `interval '30 s'`;

/** The age at which a message is no longer delivered, because its sender has stopped waiting. */
const DELIVERY_DEADLINE = `interval '5 s'`;

/**
 * Carries messages between processes through an unlogged table, so that the processes don't have to reach each other.
 * It polls because LISTEN does not work through PgBouncer. Like a network, it can lose messages.
 */
export class Mailbox<Message> {
  /** Why this process cannot exchange messages, if it cannot. */
  problem: string | undefined;
  readonly #tables: Tables;
  readonly #table: string;
  readonly #idle = new IdleTimer();
  /** Serialized messages by recipient. */
  #outgoing = new Map<string, string[]>();
  /** When a message last suggested that more would follow. */
  #activeAt = -Infinity;
  #isStopped = false;
  #sweptAt = -Infinity;
  #sendFailedAt = -Infinity;
  /** The number of exchanges that have failed since the database last showed that it works. */
  #failureCount = 0;

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#table = `${tables.schema}.messages`;
  }

  /** @param isRoutine whether the message is periodic, in which case polling doesn't speed up */
  send(recipient: string, message: Message, isRoutine: boolean): void {
    if (!isRoutine) this.#activeAt = performance.now();
    const messages = this.#outgoing.get(recipient) ?? [];
    messages.push(stringifyLossless(message));
    this.#outgoing.set(recipient, messages);
    this.#idle.wake();
  }

  /** Makes `run` return after it has sent the remaining messages. */
  stop(): void {
    this.#isStopped = true;
    this.#idle.wake();
  }

  /** @param receive returns whether more messages are likely to follow soon */
  async run(receive: (message: Message) => boolean): Promise<void> {
    while (!this.#isStopped || this.#outgoing.size > 0) {
      for (const message of await this.#tryExchange()) {
        if (receive(message)) this.#activeAt = performance.now();
      }
      if (performance.now() - this.#sweptAt > SWEEP_INTERVAL_MS) await this.#sweep();
      if (this.#outgoing.size === 0 && !this.#isStopped)
        await this.#idle.sleep(this.#pollIntervalMs);
    }
  }

  get #pollIntervalMs(): number {
    if (this.problem !== undefined) return FAILURE_INTERVAL_MS;
    const idleMs = performance.now() - this.#activeAt;
    return Math.min(MIN_POLL_INTERVAL_MS + idleMs * IDLE_TIME_FRACTION, MAX_POLL_INTERVAL_MS);
  }

  /** Tracks the database's health. The messages of a failed exchange are lost, and their senders retry. */
  async #tryExchange(): Promise<Message[]> {
    const isSending = this.#outgoing.size > 0;
    try {
      const received = await this.#exchange();
      if (isSending || performance.now() - this.#sendFailedAt > SEND_FAILURE_MS) {
        this.#failureCount = 0;
        this.#sendFailedAt = -Infinity;
        this.problem = undefined;
      }
      return received;
    } catch (error) {
      if (isSending) this.#sendFailedAt = performance.now();
      // A single failure is usually a lost connection, which the next exchange replaces.
      if (++this.#failureCount > 1) this.problem = (error as Error).message;
      return [];
    }
  }

  async #sweep(): Promise<void> {
    this.#sweptAt = performance.now();
    const sweep = `DELETE FROM ${this.#table} WHERE sent_at < now() - ${MESSAGE_RETENTION}`;
    await this.#tables.database.control(sweep).catch(() => {}); // The next sweep tries again.
  }

  /** Sends and receives in one statement. Reading a message deletes it, so it arrives at most once. */
  async #exchange(): Promise<Message[]> {
    const outgoing = this.#outgoing;
    this.#outgoing = new Map();
    const bodies = Array.from(outgoing.values(), (messages) => `[${messages.join(',')}]`);
    const rows = await this.#tables.database.control<{ body: string }>(
      `WITH sent AS (
         INSERT INTO ${this.#table} (recipient, body) SELECT * FROM unnest($2::text[], $3::text[])
       ), received AS (
         DELETE FROM ${this.#table} WHERE recipient = $1 RETURNING body, sent_at
       )
       SELECT body FROM received WHERE sent_at > now() - ${DELIVERY_DEADLINE} ORDER BY sent_at`,
      [this.#tables.processId, [...outgoing.keys()], bodies],
      TIMEOUT_MS + bodies.reduce((length, body) => length + body.length, 0) / CHARACTERS_PER_MS,
    );
    return rows.flatMap(({ body }) => parseJson(body) as Message[]);
  }
}
