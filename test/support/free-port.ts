import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';

/**
 * Returns a free loopback port, which stays free while the caller's process starts or restarts. It is
 * below the range that the system assigns, and a UDP socket with its number reserves it against other tests.
 */
export async function findFreePort(): Promise<number> {
  for (;;) {
    const port = randomInt(20_000, 32_000);
    const reservation = createSocket('udp4').bind(port, '127.0.0.1').unref();
    if (await once(reservation, 'listening').catch(() => false)) {
      const server = createServer().listen(port, '127.0.0.1');
      if (await once(server, 'listening').catch(() => false)) {
        await once(server.close(), 'close');
        return port;
      }
    }
    reservation.close();
  }
}
