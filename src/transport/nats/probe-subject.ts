import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import { UsageError } from '../../node/wire/usage-error.ts';

/** Only bounds the life of a request that gets no response. No result depends on it. */
const ABANDON_MS = 60_000;

/**
 * Sends a request. The result is `free` if the subject has no subscriber, and `silent` after a timeout.
 *
 * @throws UsageError if NATS denies permission to send the request.
 */
export async function probeSubject(
  connection: NatsConnection,
  subject: string,
  text: string,
  timeoutMs: number,
): Promise<{ response: string } | 'free' | 'silent'> {
  try {
    return { response: (await connection.request(subject, text, { timeout: timeoutMs })).string() };
  } catch (error) {
    const { name, message, cause } = error as Error;
    const names = [name, (cause as Error | undefined)?.name];
    if (names.includes('NoResponders')) return 'free';
    if (names.some((errorName) => errorName?.startsWith('Permission'))) {
      throw new UsageError(
        `NATS denied this node permission to send a request on ${subject}: ${message}`,
      );
    }
    return 'silent';
  }
}

/**
 * Resolves when the server has processed all earlier commands, and this process has seen their errors.
 * Unlike a timeout, this proves that no such error is in flight, however slow the link or the process is.
 */
export async function waitForServer(connection: NatsConnection): Promise<void> {
  await connection.flush();
  await nextTurn();
}

/**
 * Returns whether another connection subscribes to a subject, even if it doesn't respond. The result
 * is also `true` if this connection fails.
 *
 * @throws UsageError if NATS denies permission to send a request.
 */
export async function hasSubscriber(connection: NatsConnection, subject: string): Promise<boolean> {
  const probe = probeSubject(connection, subject, '', ABANDON_MS);
  return (
    (await Promise.race([probe, waitForServer(connection).catch(() => nextTurn())])) !== 'free'
  );
}
