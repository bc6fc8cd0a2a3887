import { parseJson, stringifyLossless } from '../../node/wire/exact-json.ts';
import { TIMEOUT_MS } from './connection/database.ts';
import type { Tables } from './tables/schema.ts';

/** The polling interval starts at 1 ms after a message and grows to this limit. */
const MAX_POLL_INTERVAL_MS = 25;

/** The polling interval while the database returns errors. */
const FAILURE_INTERVAL_MS = 200;

/** A full database can still be polled, so for this long, only a successful send shows that it has recovered. */
const SEND_FAILURE_MS = 2000;

/** How often messages for processes that no longer exist are deleted. */
const SWEEP_INTERVAL_MS = 30_000;

/**
 * Carries messages between processes through an unlogged table, so that the processes don't have to reach each other.
 * It polls because LISTEN does not work through PgBouncer. Like a network, it can lose messages.
 */
export class Mailbox<Message> {
  readonly #tables: Tables;
  readonly #table: string;
  /** Serialized messages by recipient. */
  #outgoing = new Map<string, string[]>();
  /** When a message last suggested that more would follow. */
  #activeAt = -Infinity;
  #isStopped = false;
  #wake = () => {};

  constructor(tables: Tables) {
    this.#tables = tables;
    this.#table = `${tables.schema}.messages`;
  }

  /** @param isRoutine whether the message is periodic, in which case polling doesn't speed up */
  send(recipient: string, message: Message, isRoutine = false): void {
    if (!isRoutine) this.#activeAt = performance.now();
    const messages = this.#outgoing.get(recipient) ?? [];
    messages.push(stringifyLossless(message));
    this.#outgoing.set(recipient, messages);
    this.#wake();
  }

  /** Makes `run` return after it has sent the remaining messages. */
  stop(): void {
    this.#isStopped = true;
    this.#wake();
  }

  /**
   * @param receive returns whether more messages are likely to follow soon
   * @param onStatus gets the error after each exchange that fails repeatedly, and otherwise `undefined`
   */
  async run(
    receive: (message: Message) => boolean,
    onStatus: (problem: string | undefined) => void,
  ): Promise<void> {
    let sweptAt = -Infinity;
    let sendFailedAt = -Infinity;
    for (let failureCount = 0; !this.#isStopped || this.#outgoing.size > 0;) {
      // The messages of a failed exchange are lost, and their senders retry.
      const isSending = this.#outgoing.size > 0;
      const received = await this.#exchange().catch((error: Error) => error);
      if (received instanceof Error) {
        if (isSending) sendFailedAt = performance.now();
        if (++failureCount > 1) onStatus(received.message);
      } else if (isSending || performance.now() - sendFailedAt > SEND_FAILURE_MS) {
        [failureCount, sendFailedAt] = [0, -Infinity];
        onStatus(undefined);
      }
      for (const message of received instanceof Error ? [] : received) {
        if (receive(message)) this.#activeAt = performance.now();
      }
      if (performance.now() - sweptAt > SWEEP_INTERVAL_MS) {
        sweptAt = performance.now();
        const sweep = `DELETE FROM ${this.#table} WHERE sent_at < now() - interval '30 s'`;
        await this.#tables.database.control(sweep).catch(() => {});
      }
      if (this.#outgoing.size > 0 || this.#isStopped) continue;
      const intervalMs =
        failureCount > 1
          ? FAILURE_INTERVAL_MS
          : Math.min(1 + (performance.now() - this.#activeAt) / 8, MAX_POLL_INTERVAL_MS);
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, intervalMs);
      });
      clearTimeout(timer);
    }
  }

  /** Sends and receives in one statement. Messages whose senders have stopped waiting are discarded. */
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
       SELECT body FROM received WHERE sent_at > now() - interval '5 s' ORDER BY sent_at`,
      [this.#tables.processId, [...outgoing.keys()], bodies],
      TIMEOUT_MS + bodies.reduce((length, body) => length + body.length, 0) / 1000,
    );
    return rows.flatMap(({ body }) => parseJson(body) as Message[]);
  }
}
