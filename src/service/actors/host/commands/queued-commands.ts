import type { ActorCommand } from '../../actor-requests.ts';
import type { IdempotencyRecord } from './idempotency.ts';

/**
 * Lets a retry share the turn of an earlier attempt that is still queued, so that retries add no work
 * to an actor that is already too busy to respond in time.
 */
export class QueuedCommands {
  /** By idempotency record. A running attempt isn't listed, because its result can predate a retry. */
  readonly #attempts = new Map<string, { command: ActorCommand; response: Promise<object> }>();

  /** Call this for an `end`. A later command must see the actor as that request leaves it. */
  forgetActor(id: string): void {
    for (const [key, { command }] of this.#attempts)
      if (command.id === id && command.type !== 'end') this.#attempts.delete(key);
  }

  /** @param enqueue Queues the command behind another turn, and calls `onStart` when its turn begins. */
  joinOrEnqueue(
    command: ActorCommand,
    record: IdempotencyRecord,
    enqueue: (onStart: () => void) => Promise<object>,
  ): Promise<object> {
    const { type, repeated_after_ms } = command;
    const key = record.key + record.asked;
    const earlier = this.#attempts.get(key);
    // An unhandled event doesn't use up its key, so a caller can send it again on purpose.
    if (earlier && (type !== 'send' || repeated_after_ms !== undefined)) {
      // A third attempt may still be in flight. See `markAsUnhandled`.
      earlier.command.repeated_after_ms ??= repeated_after_ms;
      return earlier.response;
    }
    const forget = () => {
      if (this.#attempts.get(key)?.command === command) this.#attempts.delete(key);
    };
    const response = enqueue(forget);
    response.catch(forget); // A storage failure rejects a command before its turn.
    this.#attempts.set(key, { command, response });
    return response;
  }
}
