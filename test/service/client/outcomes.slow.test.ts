import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { afterEach, expect, test } from '@jest/globals';
import type { RpcError } from 'maelstate';
import { connect } from 'maelstate/client';
import locks from '../../../machines/locks/locks.ts';
import { findFreePort } from '../../support/free-port.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

type Responder = (response: ServerResponse) => void;

const page =
  (status: number, text = '<html>'): Responder =>
  (response) =>
    response.writeHead(status).end(text);
const reply = (status: number, code: number) =>
  page(status, JSON.stringify({ type: 'error', code, text: 'no' }));
const success = page(200, '{"type":"acquire_ok"}');

/** Responses that a client can receive after the service has applied its request. */
const ambiguous: Record<string, Responder> = {
  ...Object.fromEntries([200, 408, 429, 499, 500, 502, 503, 504].map((code) => [code, page(code)])),
  'a JSON page': page(200, '{"status":"ok"}'),
  'a JSON error': page(502, '{"type":"error","message":"upstream"}'),
  'a truncated reply': page(200, '{"type":"acq'),
  'a reset': (response) => response.destroy(),
  'a timeout reply': reply(504, 0),
};

/** Responses that rule out an effect of that attempt, but not of an earlier attempt. */
const rejections: Record<string, Responder> = {
  ...Object.fromEntries([401, 403, 404, 413].map((code) => [code, page(code)])),
  'an invalid token': reply(401, 12),
  'an unknown request type': reply(404, 10),
  'an unavailable node': reply(503, 11),
};

/** Starts a node that gives each response once and then repeats the last one. */
async function startNode(responders: Responder[], engine = 3) {
  const requests: { id: string; body: object }[] = [];
  const address = await listen(async (request, response) => {
    const service = { appliedIndex: 1, versions: { engine } };
    if (request.url === '/status') return void response.end(JSON.stringify({ service }));
    const id = `${request.headers['maelstate-client']} ${request.headers['maelstate-request']}`;
    const count = requests.push({ id, body: JSON.parse(await readText(request)) });
    (responders[count - 1] ?? responders.at(-1))?.(response);
  });
  return { address, requests };
}

const lock = { lock: 'a', owner: 'ann' };

/** Sends one write through each kind of client, and returns `isDefinite` of each error. */
async function getVerdicts(...responders: Responder[]): Promise<unknown[]> {
  const connectTo = async (engine?: number) => ({
    address: (await startNode(responders, engine)).address,
    timeoutMs: 30_000,
    totalTimeoutMs: 100,
  });
  const calls = [
    (await connect('cart', await connectTo())).send('42', { type: 'pay' }),
    (await connect(locks, await connectTo())).acquire(lock),
    (await connect(locks, await connectTo(1))).acquire(lock),
  ];
  return Promise.all(calls.map((call) => call.catch((error: RpcError) => error.isDefinite)));
}

test.each(Object.keys(ambiguous))(
  'no rejection of a retry makes the outcome definite after %s',
  async (name) => {
    const first = ambiguous[name] as Responder;
    const verdicts = await Promise.all(
      [first, ...Object.values(rejections)].map((later) => getVerdicts(first, later)),
    );
    expect(new Set(verdicts.flat())).toEqual(new Set([false]));
  },
);

test.each(Object.keys(rejections))(
  'the outcome is definite if every response is %s',
  async (name) => {
    expect(await getVerdicts(rejections[name] as Responder)).toEqual([true, true, true]);
  },
);

test("the outcome is definite if the service rejects a retry by the request's own rules", async () => {
  const { address } = await startNode([page(502), reply(409, 22)]);
  const client = await connect(locks, { address, totalTimeoutMs: 30_000 });
  await expect(client.acquire(lock)).rejects.toMatchObject({ code: 22, isDefinite: true });
});

test.each([
  [12, { code: 0, cause: { code: 12 } }],
  [14, { code: 0, cause: { code: 14 } }],
  [20, { code: 0, cause: { code: 20 } }],
  [22, { code: 0, cause: { code: 22 } }],
  [21, { code: 21, isDefinite: true }],
])('error %i for the retry of an event that can still arrive becomes %j', async (code, error) => {
  const { address } = await startNode([page(502), reply(409, code)]);
  const carts = await connect('cart', { address, timeoutMs: 30_000, totalTimeoutMs: 30_000 });
  const send = () => carts.send('42', { type: 'pay' });
  await expect(send()).rejects.toMatchObject(error);
  await expect(send()).rejects.toMatchObject({ code, isDefinite: true });
});

test('a read keeps the error of its retry', async () => {
  const { address } = await startNode([page(502), reply(403, 12)]);
  const carts = await connect('cart', { address, timeoutMs: 30_000, totalTimeoutMs: 30_000 });
  await expect(carts.get('42')).rejects.toMatchObject({ code: 12, isDefinite: true });
});

test('a write is repeated after a 502 only if the service deduplicates it', async () => {
  const options = { timeoutMs: 30_000, totalTimeoutMs: 30_000 };
  const [current, earliest] = [
    await startNode([page(502), success]),
    await startNode([page(502)], 1),
  ];
  await (await connect(locks, { address: current.address, ...options })).acquire(lock);
  const client = await connect(locks, { address: earliest.address, ...options });
  await expect(client.acquire(lock)).rejects.toMatchObject({ reason: 'timeout' });
  expect([current.requests.length, earliest.requests.length]).toEqual([2, 1]);
});

test('a repeated event tells the service that an earlier attempt may still arrive', async () => {
  const { address, requests } = await startNode([page(504), success]);
  await (await connect('cart', { address, totalTimeoutMs: 30_000 })).send('42', { type: 'pay' });
  expect(requests.map(({ body }) => 'repeated_after_ms' in body)).toEqual([false, true]);
});

const getClosedAddress = async () => `http://127.0.0.1:${await findFreePort()}`;

test('the client passes over failing addresses with one request ID, and stays at the working one', async () => {
  const nodes = await Promise.all(
    [() => {}, page(502), reply(503, 11), success].map((respond) => startNode([respond])),
  );
  const address = [await getClosedAddress(), ...nodes.map((node) => node.address)];
  const client = await connect(locks, { address, timeoutMs: 1000, totalTimeoutMs: 60_000 });
  await client.acquire(lock);
  expect(new Set(nodes.flatMap(({ requests }) => requests.map(({ id }) => id))).size).toBe(1);
  await client.acquire(lock);
  expect(nodes.map(({ requests }) => requests.length)).toEqual([1, 1, 1, 2]);
}, 60_000);

test('concurrent requests that fail at one address all move to the next address', async () => {
  const nodes = await Promise.all([page(502), success, success].map((one) => startNode([one])));
  const address = nodes.map((node) => node.address);
  const carts = await connect('cart', { address, timeoutMs: 30_000, totalTimeoutMs: 30_000 });
  await Promise.all(['a', 'b'].map((id) => carts.get(id)));
  expect(nodes.map(({ requests }) => requests.length)).toEqual([2, 2, 0]);
});

test('the outcome is definite if every address rejects the connection', async () => {
  const address = [await getClosedAddress(), await getClosedAddress()];
  const carts = await connect('cart', { address, totalTimeoutMs: 100 });
  await expect(carts.send('42', { type: 'pay' })).rejects.toMatchObject({ isDefinite: true });
});

test.each([
  [[], 'non-empty array'],
  [['http://127.0.0.1:1', 'localhost:4280'], 'Invalid entry 2'],
])('connect rejects the addresses %j', async (address, message) => {
  await expect(connect('cart', { address })).rejects.toThrow(message);
});
