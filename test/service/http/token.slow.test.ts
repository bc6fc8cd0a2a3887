import { expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { defineService, request, Type } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import cart from '../../support/actors/cart.ts';
import { findFreePort } from '../../support/free-port.ts';

const token = '0123456789abcdef';
const options = { token, log: () => {} };

/** A service whose requests have the same names as the probes. */
const counter = defineService({
  name: 'counter',
  requests: {
    ready: request({}),
    health: request({}),
    read: request({}, { count: Type.Number() }),
  },
  initial: { count: 0 },
  apply: {
    ready: ({ count }) => ({ state: { count: count + 1 }, reply: {} }),
    health: ({ count }) => ({ state: { count: count + 1 }, reply: {} }),
    read: (state) => ({ state, reply: state }),
  },
});

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'];
const PAGES = ['', '/health', '/ready', '/ready/', '/status', '/metrics', '/backup', '/list'];
const ACTOR_ROUTES = ['', '/42', '/ready', '/health', '/ready/history', '/ready/retry'];
const ROUTES = [...PAGES, ...ACTOR_ROUTES.map((route) => `/cart${route}`)];

/**
 * Requests every route with every method and no token. Returns the requests that didn't get a 401.
 */
async function findOpenRoutes(port: number, prefixes = ['']): Promise<string[]> {
  const open: string[] = [];
  for (const path of new Set(prefixes.flatMap((prefix) => ROUTES.map((route) => prefix + route)))) {
    for (const method of METHODS) {
      const response = await fetch(`http://127.0.0.1:${port}${path}`, { method });
      await response.arrayBuffer();
      if (response.status !== 401) open.push(`${method} ${path}`);
    }
  }
  return open.toSorted();
}

const listReadRequests = (...paths: string[]) =>
  paths.flatMap((path) => [`GET ${path}`, `HEAD ${path}`]).toSorted();

test('a service with requests named ready and health exempts only the probes from the token', async () => {
  const port = await findFreePort();
  const served = await serve(counter, { port, ...options });
  try {
    expect(await findOpenRoutes(port)).toEqual(listReadRequests('/health', '/ready'));
    expect(await served.read()).toEqual({ count: 0 });
  } finally {
    await served.close();
  }
}, 30_000);

test('an actor service exempts only the probes from the token', async () => {
  const port = await findFreePort();
  const served = await serve(cart, { port, ...options });
  try {
    expect(await findOpenRoutes(port)).toEqual(listReadRequests('/health', '/ready'));
  } finally {
    await served.close();
  }
}, 30_000);

test('a group of services exempts only its probes, even if a key is named health', async () => {
  const port = await findFreePort();
  const served = await serve({ health: cart, counter }, { port, ...options });
  try {
    expect(await findOpenRoutes(port, ['', '/health', '/counter'])).toEqual(
      listReadRequests(
        '/ready',
        '/health/health',
        '/health/ready',
        '/counter/health',
        '/counter/ready',
      ),
    );
  } finally {
    await served.close();
  }
}, 30_000);

test.each(['\n', '\r\n'])('a token that ends in %j works with and without it', async (end) => {
  const port = await findFreePort();
  const served = await serve(cart, { ...options, port, token: token + end });
  try {
    for (const password of [token, token + end]) {
      const client = await connect('cart', { address: `http://:${password}@127.0.0.1:${port}` });
      expect(await client.undelivered()).toEqual([]);
    }
    const headers = { authorization: `Bearer ${token}` };
    expect((await fetch(`http://127.0.0.1:${port}/status`, { headers })).status).toBe(200);
  } finally {
    await served.close();
  }
});

test('a group of services validates its HTTP options like a single service', async () => {
  const start = serve({ cart }, { ...options, port: 0, token: 'short' });
  await expect(start).rejects.toThrow(/^token /);
});
