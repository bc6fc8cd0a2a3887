import { afterAll, expect, test } from '@jest/globals';
import { EventEmitter, once } from 'node:events';
import { Agent, get } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { Hono } from 'hono';
import {
  type HttpServerOptions,
  listen,
  type ListeningServer,
} from '../../../src/transport/http/listen.ts';

const token = '0123456789abcdef';
const shop = 'https://shop.example';
const servers: ListeningServer[] = [];
afterAll(() => servers.forEach((server) => server.close()));

async function startServer(options: HttpServerOptions) {
  const app = new Hono().all('*', (context) => context.text(context.req.method));
  const server = await listen(app.fetch, { port: 0, probes: ['/health', '/ready'], ...options });
  servers.push(server);
  return async (path: string, headers: Record<string, string> = {}, method = 'GET') => {
    const response = await fetch(server.address + path, { method, headers });
    return { status: response.status, headers: response.headers, text: await response.text() };
  };
}

const basic = (password: string) => `Basic ${Buffer.from(`:${password}`).toString('base64')}`;

test("leaves the application's Request and Response unchanged", async () => {
  const before = [Request, Response];
  const sendRequest = await startServer({});
  expect((await sendRequest('/')).text).toBe('GET');
  expect([Request, Response]).toStrictEqual(before);
});

test('requires the token on every request except health probes', async () => {
  const sendRequest = await startServer({ token });
  const getStatus = async (path: string, authorization?: string) =>
    (await sendRequest(path, authorization === undefined ? {} : { authorization })).status;
  expect(await getStatus('/health')).toBe(200);
  expect(await getStatus('/ready')).toBe(200);
  for (const path of ['/status', '/order/42', '/health/', '/']) {
    expect(await getStatus(path)).toBe(401);
    expect(await getStatus(path, `Bearer ${token}`)).toBe(200);
  }
  expect(await getStatus('/', basic(token))).toBe(200);
  expect(await getStatus('/', basic(`${token}x`))).toBe(401);
  expect(await getStatus('/', `Bearer ${token}x`)).toBe(401);
  const { headers, text } = await sendRequest('/');
  // Makes a browser prompt for the password.
  expect(headers.get('www-authenticate')).toMatch(/^Basic/);
  expect(JSON.parse(text)).toMatchObject({ type: 'error' });
});

test('rejects a request from a disallowed origin even if it has a valid token', async () => {
  const sendRequest = await startServer({ token, origins: [shop] });
  const authorization = basic(token);
  expect(
    (await sendRequest('/', { authorization, origin: 'https://evil.example' }, 'POST')).status,
  ).toBe(403);
  expect((await sendRequest('/', { authorization, origin: shop }, 'POST')).status).toBe(200);
});

test('accepts preflight and regular requests only from allowed origins', async () => {
  const sendRequest = await startServer({ origins: [shop] });
  const preflight = { origin: shop, 'access-control-request-method': 'PUT' };
  const { status, headers } = await sendRequest('/order/42', preflight, 'OPTIONS');
  expect([status, headers.get('access-control-allow-origin')]).toEqual([204, shop]);
  expect((await sendRequest('/', { origin: shop })).text).toBe('GET');
  expect((await sendRequest('/', { origin: 'https://evil.example' })).status).toBe(403);
});

test('graceful shutdown serves open connections and sends Connection: close', async () => {
  const app = new Hono().all('*', (context) => context.text('yes'));
  const server = await listen(app.fetch, { port: 0 });
  const agent = new Agent({ keepAlive: true });
  const sendRequest = () =>
    new Promise<string | undefined>((resolve, reject) => {
      const request = get(server.address, { agent }, (response) => {
        response.resume().on('end', () => resolve(response.headers.connection));
      });
      request.on('error', reject);
    });
  expect(await Promise.all([sendRequest(), sendRequest()])).toEqual(['keep-alive', 'keep-alive']);
  const shutdown = server.leave();
  expect(await Promise.all([sendRequest(), sendRequest()])).toEqual(['close', 'close']);
  await shutdown;
  await expect(sendRequest()).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

test('graceful shutdown does not wait for an idle connection', async () => {
  const server = await listen(() => new Response('yes'), { port: 0 });
  const idleSocket = connect(Number(new URL(server.address).port), '127.0.0.1');
  await once(idleSocket, 'connect');
  await server.leave();
  idleSocket.destroy();
  await expect(fetch(server.address)).rejects.toThrow('fetch failed');
});

test('keeps an idle connection open for more than 60 seconds', async () => {
  const { headers } = await (await startServer({}))('/');
  expect(headers.get('keep-alive')).toBe('timeout=65');
});

test('shutdown closes connections that are unused or become idle later', async () => {
  const steps = new EventEmitter();
  const server = await listen(
    async ({ method }) => {
      if (method === 'POST') return new Response('early');
      steps.emit('request');
      await once(steps, 'closed');
      return new Response('late');
    },
    { port: 0 },
  );
  const open = () => connect(Number(new URL(server.address).port), '127.0.0.1');
  const [unused, waiting, uploading] = [open(), open(), open()];
  waiting.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
  uploading.write('POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\na');
  await Promise.all([once(steps, 'request'), once(uploading, 'readable')]);
  server.close();
  steps.emit('closed');
  uploading.write('b');
  expect(await Promise.all([unused, waiting, uploading].map((socket) => readText(socket)))).toEqual(
    ['', expect.stringContaining('late'), expect.stringContaining('early')],
  );
}, 30_000);
