import { pbkdf2 } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from '@jest/globals';
import { connectToNats } from '../../../src/transport/nats/connect-to-nats.ts';

const TLS_GREETING = 'INFO {"version":"2.9.0","proto":1,"tls_required":true}\r\n';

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

test('survives a reset before the TLS handshake while the thread pool is busy', async () => {
  process.env['NATS_CA'] = join(directory, 'ca.pem');
  writeFileSync(process.env['NATS_CA'], 'not needed before the handshake');
  const error = await connectTo((socket) => {
    for (let count = 0; count < 4; count++) pbkdf2('a', 'b', 3e5, 32, 'sha256', () => {});
    socket.write(TLS_GREETING);
    setTimeout(() => socket.resetAndDestroy(), 20);
  });
  expect(error.message).toMatch('ECONNRESET');
});

test('names a certificate file that is missing', async () => {
  process.env['NATS_CA'] = join(directory, 'missing.pem');
  const error = await connectTo((socket) => socket.write(TLS_GREETING));
  expect(error).toMatchObject({
    isRetryable: false,
    message: expect.stringMatching('missing.pem'),
  });
});
