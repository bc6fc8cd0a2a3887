import { setTimeout as delay } from 'node:timers/promises';
import type { Log } from '../../node/api/log.ts';
import { UsageError } from '../../node/wire/usage-error.ts';
import type { NatsSession } from '../../transport/nats/nats-session.ts';

/** Delay between attempts to connect to NATS. */
const RETRY_MS = 500;

/** Retries while the server is unavailable, because nodes may start before it does after a power failure. */
export async function waitForNats(
  connect: () => Promise<NatsSession>,
  log: Log,
  signal: AbortSignal,
): Promise<{ session: NatsSession; hadOutage: boolean }> {
  for (let problem: string | undefined; ;) {
    try {
      const session = await connect();
      if (signal.aborted) await session.close();
      signal.throwIfAborted();
      return { session, hadOutage: problem !== undefined };
    } catch (error) {
      if (!(error instanceof UsageError && error.isRetryable)) throw error;
      if (error.message !== problem) log(`Waiting for the NATS server: ${error.message}`);
      problem = error.message;
      await delay(RETRY_MS, undefined, { signal });
    }
  }
}
