import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';

/**
 * A port stays unbound while its process starts, so nothing else may take it. Each Jest worker has its
 * own range, below the ports that the system assigns to connections and to `listen(0)`.
 */
const RANGE_SIZE = 1000;
const firstPort = 20_000 + (Number(process.env['JEST_WORKER_ID'] ?? 0) % 12) * RANGE_SIZE;
let offset = randomInt(RANGE_SIZE);

/** Returns a free loopback port. */
export async function findFreePort(): Promise<number> {
  for (;;) {
    const port = firstPort + (offset++ % RANGE_SIZE);
    const server = createServer().listen(port, '127.0.0.1');
    if (!(await once(server, 'listening').catch(() => false))) continue;
    await once(server.close(), 'close');
    return port;
  }
}
