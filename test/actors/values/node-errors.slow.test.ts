import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import { pack } from '../../../src/actors/values/serialization.ts';
import {
  isPrivateNodeError,
  registerErrorPrototype,
} from '../../../src/actors/values/error-classes.ts';

/** Reads a stored error as a new process would. */
async function restore(error: unknown): Promise<{ restored: any; scans: string[] }> {
  jest.resetModules();
  const next = await import('../../../src/actors/values/serialization.ts');
  const { logHeapScans } = await import('../../../src/actors/values/error-classes.ts');
  const scans: string[] = [];
  logHeapScans((text) => scans.push(text));
  return { restored: next.unpack(pack(error)), scans };
}

async function failToFetch(response: string): Promise<any> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.end(response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
    .catch((error) => error)
    .finally(() => server.close());
}

test.each([
  ['SocketError', 'UND_ERR_SOCKET', ''],
  ['HTTPParserError', 'UND_ERR_HTTP_PARSER', 'hello\r\n'],
  ['HeadersOverflowError', 'UND_ERR', `HTTP/1.1 200 OK\r\na: ${'a'.repeat(50_000)}\r\n\r\n`],
])('a stored fetch error with a %s causes no heap scan', async (name, brand, response) => {
  const error = await failToFetch(response);
  const { restored, scans } = await restore(error);
  expect(scans).toEqual([]);
  expect([restored.cause.name, restored.cause.code]).toEqual([name, error.cause.code]);
  expect(restored.cause[Symbol.for(`undici.error.${brand}`)]).toBe(true);
});

test("Node.js's AbortError causes no heap scan", async () => {
  const error = await delay(1, null, { signal: AbortSignal.abort() }).catch((reason) => reason);
  const { restored, scans } = await restore(error);
  expect([restored.code, scans]).toEqual(['ABORT_ERR', []]);
});

test("a library's class is still looked up if it has the name or stack of a fetch error", async () => {
  class UndiciError extends Error {}
  class SocketError extends UndiciError {}
  class WrapperError extends Error {}
  const { stack } = (await failToFetch('')).cause;
  for (const error of [new SocketError(), Object.assign(new WrapperError(), { stack })]) {
    const id = registerErrorPrototype(Object.getPrototypeOf(error));
    expect(isPrivateNodeError(id, error.stack)).toBe(false);
  }
});
