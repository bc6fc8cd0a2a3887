import { createServer, request as sendRequest, type Server } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { afterEach, describe, expect, test } from '@jest/globals';
import { Hono } from 'hono';
import { Json, request } from 'maelstate';
import { defineService } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import { assign, createMachine } from 'xstate';
import flags from '../../../machines/flags/flags.ts';
import { findFreePort } from '../../support/free-port.ts';

const SECRET = 'ann-secret';
const quiet = { log: () => {} };

const user = createMachine({
  id: 'user',
  context: ({ input }) => ({ ...input }),
  on: { rename: { actions: assign({ name: 'changed' }) } },
});

/** Its requests are named after the operational routes, and each of them reads and writes. */
const requestNames = ['health', 'ready', 'metrics', 'backup'];
const append = (names: string[]) => ({ state: [...names, 'x'], reply: { names } });
const names = defineService({
  requests: Object.fromEntries(requestNames.map((name) => [name, request({}, { names: Json })])),
  initial: [SECRET],
  apply: Object.fromEntries(requestNames.map((name) => [name, append])),
});

let served: any;
let server: Server | undefined;
afterEach(() => (server?.close(), served.close()));

async function listen(listener: Parameters<typeof createServer>[1]): Promise<number> {
  server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

interface Kind {
  source: unknown;
  /** The paths below the base path that have the probes, and the routes of a service. */
  prefixes: string[];
  seed(service: any): Promise<unknown>;
  read(service: any): Promise<unknown>;
}

const kinds: Record<string, Kind> = {
  actors: {
    source: user,
    prefixes: [''],
    seed: (users) => users.start('ann', { name: SECRET }),
    read: async (users) => [await users.get('ann'), await users.history('ann')],
  },
  Raft: {
    source: names,
    prefixes: [''],
    seed: (service) => service.metrics({}),
    // This read appends a name too.
    read: async (service) => (await service.ready({})).names.length - service.reads++,
  },
  gossip: {
    source: flags,
    prefixes: [''],
    seed: (service) => service.turn({ flag: SECRET, on: true }),
    read: (service) => service.flags(),
  },
  group: {
    source: { users: user, flags },
    prefixes: ['', '/users', '/flags'],
    seed: ({ users }) => users.start('ann', { name: SECRET }),
    read: async (group) => [await group.users.get('ann'), await group.flags.flags()],
  },
};

const routes = [
  ['', 'health', 'ready', 'status', 'metrics', 'backup', 'ann', 'user', 'user/ann'],
  ['ann/history', 'user/health', 'health/history', 'backup?health', 'health/../backup'],
  ['get', 'list', 'send', 'latest', 'erase', 'members.remove', 'flags', 'turn', 'missing'],
].flat();
const body = JSON.stringify({ type: 'rename', id: 'ann', flag: 'changed', on: true });

function* listRequests(path: string, { prefixes }: Kind) {
  const probes = new Set(prefixes.flatMap((prefix) => [`${prefix}/health`, `${prefix}/ready`]));
  for (const url of prefixes.flatMap((prefix) => routes.map((route) => `${prefix}/${route}`)))
    for (const method of ['GET', 'HEAD', 'POST', 'PUT', 'DELETE']) {
      const isRead = method === 'GET' || method === 'HEAD';
      const init = { method, headers: { accept: 'text/html' }, ...(!isRead && { body }) };
      const create = () => new Request(`http://shop.example${path}${url}`, init);
      yield { name: `${method} ${url}`, create, isProbe: isRead && probes.has(url) };
    }
}

/** The ways in which applications and frameworks call `fetch` without a callback. */
const mounts: Record<string, (fetch: any) => (request: Request) => Response | Promise<Response>> = {
  direct: (fetch) => (incoming) => fetch(incoming),
  'Next.js': (fetch) => (incoming) => fetch(incoming, { params: Promise.resolve({}) }),
  'Node.js bindings': (fetch) => (incoming) => fetch(incoming, { incoming: {}, outgoing: {} }),
  'a result instead of a callback': (fetch) => (incoming) => fetch(incoming, true),
  Hono: (fetch) => new Hono().mount('/', fetch, { replaceRequest: false }).fetch,
};

describe.each(Object.entries(kinds))('%s', (_, kind) => {
  test.each(['', '/api'])(
    'under the path "%s", fetch without a callback serves only the probes',
    async (path) => {
      served = Object.assign(await serve(kind.source as never, { path, ...quiet }), { reads: 0 });
      await kind.seed(served);
      const before = await kind.read(served);
      const wrong: string[] = [];
      for (const [mount, wrap] of Object.entries(mounts).slice(path ? 0 : -1)) {
        const handle = wrap(served.fetch);
        for (const { name, create, isProbe } of listRequests(path, kind)) {
          const response = await handle(create());
          const text = await response.text();
          const hasRemedy = isProbe || name.startsWith('HEAD') || text.includes('() => true');
          if (response.status !== (isProbe ? 200 : 403) || !hasRemedy || text.includes(SECRET))
            wrong.push(`${mount}: ${name}: ${response.status} ${text}`);
        }
      }
      expect(wrong).toEqual([]);
      expect(await kind.read(served)).toEqual(before);

      // With a callback, the same requests do read and change the data.
      let allowedText = '';
      for (const { name, create } of listRequests(path, kind)) {
        if (/^DELETE|erase|latest|members/.test(name)) continue;
        allowedText += await (await served.fetch(create(), () => true)).text();
      }
      expect(allowedText).toContain(SECRET);
      expect(await kind.read(served)).not.toEqual(before);
    },
  );
});

test.each([
  ['a service', names, '/backup'],
  ['a group', { names }, '/names/backup'],
])(
  'if %s has a request named backup, only its own port serves a backup',
  async (_, source, url) => {
    const port = await findFreePort();
    served = await serve(source as never, { port, ...quiet });
    await (served.names ?? served).ready({});
    const address = `http://127.0.0.1:${port}${url}`;
    expect((await served.fetch(new Request(address), () => true)).status).toBe(403);
    expect(await (await fetch(address)).text()).toContain(SECRET);
  },
);

test.each([
  ['chunked', { 'transfer-encoding': 'chunked' }],
  ['of known length', { 'content-length': body.length }],
])('a body that is %s and that middleware has read creates no actor', async (_, length) => {
  served = await serve(user, quiet);
  const options = { overrideGlobalObjects: false };
  const handle = getRequestListener((incoming) => served.fetch(incoming, () => true), options);
  const port = await listen((incoming, outgoing) => {
    incoming.resume().on('end', () => handle(incoming, outgoing));
  });
  const headers = { 'content-type': 'application/json', ...length };
  const url = `http://127.0.0.1:${port}/user/ann`;
  const outgoing = sendRequest(url, { method: 'PUT', headers, agent: false }).end(body);
  const [response] = await once(outgoing, 'response');
  expect(JSON.parse((await response.toArray()).join(''))).toMatchObject({
    code: 12,
    text: expect.stringContaining('express.json()'),
  });
  await expect(served.get('ann')).rejects.toMatchObject({ code: 20 });
});
