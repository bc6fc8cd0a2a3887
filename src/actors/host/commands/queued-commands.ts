import type { ActorCommand } from '../../requests/actor-requests.ts';
import type { IdempotencyRecord } from '../../requests/idempotency.ts';

interface QueuedAttempt {
  command: ActorCommand;
  response: Promise<object>;
  /** The response of an earlier attempt that has committed since this one was queued. */
  committed?: object;
}

/** An unhandled event doesn't use up its key, so a caller can send it again on purpose. */
const mayBeRetry = ({ type, repeated_after_ms }: ActorCommand) =>
  type !== 'send' || repeated_after_ms !== undefined;

/**
 * Lets a retry share the turn of an earlier attempt that is still queued, so that retries add no work
 * to an actor that is already too busy to respond in time.
 */
export class QueuedCommands {
  /** By idempotency record. A running attempt isn't listed, because its result can predate a retry. */
  readonly #attempts = new Map<string, QueuedAttempt>();

  /** Call this for an `end`. A later command must see the actor as that request leaves it. */
  forgetActor(id: string): void {
    for (const [key, { command }] of this.#attempts)
      if (command.id === id && command.type !== 'end') this.#attempts.delete(key);
  }

  /**
   * Passes a command's response to its queued retry if the command stored its key, because a duplicate
   * key makes PostgreSQL repeat a whole batch. No other outcome is final, so after those the retry runs.
   */
  shareIfFinal(
    command: ActorCommand,
    record: IdempotencyRecord,
    response: { taken?: boolean; isNew?: boolean },
  ): void {
    if (this.#attempts.size === 0 || response.isNew === false) return;
    // An unhandled event stores its key only in a retry. See `markAsUnhandled`.
    if (response.taken === false && !mayBeRetry(command)) return;
    const retry = this.#attempts.get(record.key + record.asked);
    if (retry && mayBeRetry(retry.command)) retry.committed = response;
  }

  /**
   * @param enqueue Queues the command behind another turn, and calls `onStart` when its turn begins.
   *   If that returns a response, the command must not run.
   */
  joinOrEnqueue(
    command: ActorCommand,
    record: IdempotencyRecord,
    enqueue: (onStart: () => object | undefined) => Promise<object>,
  ): Promise<object> {
    const key = record.key + record.asked;
    const earlier = this.#attempts.get(key);
    if (earlier && mayBeRetry(command)) {
      // A third attempt may still be in flight. See `markAsUnhandled`.
      earlier.command.repeated_after_ms ??= command.repeated_after_ms;
      return earlier.response;
    }
    const forget = () => {
      const attempt = this.#attempts.get(key);
      if (attempt?.command !== command) return undefined;
      this.#attempts.delete(key);
      return attempt.committed;
    };
    const response = enqueue(forget);
    response.catch(forget); // A storage failure rejects a command before its turn.
    this.#attempts.set(key, { command, response });
    return response;
  }
}
