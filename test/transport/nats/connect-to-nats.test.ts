import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { connectToNats } from '../../../src/transport/nats/connect-to-nats.ts';

const directory = mkdtempSync(join(tmpdir(), 'connect-'));
const originalEnv = { ...process.env };
afterEach(() => void (process.env = { ...originalEnv }));
afterAll(() => rmSync(directory, { recursive: true }));

/** Returns the error of an attempt to connect to a server that treats each socket with `onSocket`. */
async function connectTo(onSocket: (socket: Socket) => void) {
  const server = createServer((socket) => onSocket(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `nats://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return connectToNats(url, 'test')
    .catch((error) => error)
    .finally(() => server.close());
}

test.each([
  ['closes', (socket: Socket) => socket.end(), false],
  ['resets', (socket: Socket) => socket.resetAndDestroy(), false],
  ['closes', (socket: Socket) => socket.resume().end(), true],
])('can be retried if a proxy %s the connection (%#)', async (_, onSocket, startsWithTls) => {
  mkdirSync(join(directory, 'nats/context'), { recursive: true });
  const context = JSON.stringify({ tls_first: startsWithTls });
  writeFileSync(join(directory, 'nats/context/test.json'), context);
  Object.assign(process.env, { XDG_CONFIG_HOME: directory, NATS_CONTEXT: 'test' });
  expect(await connectTo(onSocket)).toMatchObject({ isRetryable: true });
});

test("can't be retried if the server speaks another protocol", async () => {
  const error = await connectTo((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
  expect(error).toMatchObject({ isRetryable: false });
});
