import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';

/** Returns a loopback port that was free a moment ago. */
export async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const usedPorts = new Set<number>();

/**
 * Returns a free port below the range that the system assigns, so that no connection takes it while
 * a process is starting.
 */
export async function findUnassignedPort(): Promise<number> {
  for (;;) {
    const port = randomInt(20_000, 32_000);
    if (usedPorts.has(port)) continue;
    usedPorts.add(port);
    const server = createServer().listen(port, '127.0.0.1');
    if (!(await once(server, 'listening').catch(() => false))) continue;
    await once(server.close(), 'close');
    return port;
  }
}
