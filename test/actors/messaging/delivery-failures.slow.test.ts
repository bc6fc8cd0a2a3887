import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { afterEach, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine } from 'xstate';
import { waitUntil } from '../../support/wait-until.ts';
import { notes, sender } from '../../support/actors/note-machines.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';

const log = () => {};
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

async function startSenders(address: string) {
  const senders = await serve(sender, { remotes: `notes=${address}`, log });
  cleanups.push(() => senders.close());
  const relay = (id: string, text = '') =>
    senders.send(id, { type: 'tell', to: { machine: 'notes', id: 'n1' }, text });
  return { senders, relay };
}

type Intercept = (
  body: string,
  forward: (body?: string) => Promise<Response>,
) => Promise<Response> | Response;

/** Starts a sender and a receiver, with an HTTP proxy between them that the test controls. */
async function startWithProxy(intercept: Intercept, machine = notes) {
  const receivers = await serve(machine, { log });
  const proxy = { intercept, deliveries: 0 };
  const server = createServer(async (request, response) => {
    const body = await readText(request);
    if (request.url === '/receive') proxy.deliveries++;
    const forward = (text = body) =>
      receivers.fetch(
        new Request(`http://127.0.0.1${request.url}`, { method: 'POST', body: text }),
        () => true,
      );
    const reply = await proxy.intercept(body, forward);
    response.writeHead(reply.status).end(await reply.text());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(
    () => receivers.close(),
    () => server.close().closeAllConnections(),
  );
  const { port } = server.address() as AddressInfo;
  const received = async () => (await receivers.get('n1').catch(() => undefined))?.context.count;
  return { proxy, received, ...(await startSenders(`http://127.0.0.1:${port}`)) };
}

test.each([
  [200, { status: 'ok' }],
  [200, {}],
  [200, { taken: true }],
  [200, { refused: 'no' }],
  [200, { type: 'receive_ok' }],
  [200, { type: 'receive_ok', taken: true, delivery: 'another' }],
  [401, { type: 'error', code: 12, text: 'token required' }],
  [404, { message: 'not found' }],
])('an event stays pending after HTTP %i with %j and arrives later', async (status, reply) => {
  const { proxy, senders, relay, received } = await startWithProxy(() =>
    Response.json(reply, { status }),
  );
  await relay('s1');
  await waitUntil(
    async () => proxy.deliveries > 3 || (await senders.undelivered())[0]?.status !== 'waiting',
  );
  expect(await senders.undelivered()).toMatchObject([
    { status: 'waiting', problem: expect.any(String) },
  ]);
  proxy.intercept = (_, forward) => forward();
  await waitUntil(async () => (await senders.undelivered()).length === 0);
  expect(await received()).toBe(1);
});

test('an event stays pending if the address belongs to the service of another machine', async () => {
  const other = createMachine({ id: 'other' }) as never;
  const { proxy, senders, relay } = await startWithProxy((_, forward) => forward(), other);
  await relay('s1');
  await waitUntil(
    async () => proxy.deliveries > 3 || (await senders.undelivered())[0]?.status !== 'waiting',
  );
  expect(await senders.undelivered()).toMatchObject([{ status: 'waiting' }]);
});

test.each([{}, { taken: true }, { refused: 'no' }])(
  'an event arrives although a proxy responds to one delivery with receive_ok and %j',
  async (fields) => {
    let requests = 0;
    const { senders, relay, received } = await startWithProxy((_, forward) =>
      requests++ === 0 ? Response.json({ type: 'receive_ok', ...fields }) : forward(),
    );
    await relay('s1');
    await waitUntil(async () => (await senders.undelivered({ status: 'waiting' })).length === 0);
    expect(await received()).toBe(1);
  },
);

test.each([
  [413, '<html>Too large</html>', 'refused'],
  [400, JSON.stringify({ type: 'error', code: 12, text: 'too deep' }), 'refused'],
  [409, JSON.stringify({ type: 'error', code: 14, text: 'state is full' }), 'waiting'],
  [403, '<html>Blocked by a filter</html>', 'waiting'],
])('HTTP %i for one event does not block other senders', async (status, reply, expected) => {
  const { proxy, senders, relay, received } = await startWithProxy((body, forward) =>
    body.includes('poison') ? new Response(reply, { status }) : forward(),
  );
  await relay('s1', 'poison');
  await waitUntil(() => proxy.deliveries > 0);
  await relay('s2');
  await waitUntil(async () => {
    const [first, ...rest] = await senders.undelivered();
    return rest.length === 0 && first?.status === expected && first.problem !== undefined;
  });
  expect(await senders.undelivered()).toMatchObject([{ from: 's1', status: expected }]);
  expect(await received()).toBe(1);
});

describeOnNats('delivery over NATS', () => {
  test('an event above max_payload is rejected, and the next event arrives', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'max-payload-'));
    const config = join(directory, 'nats.conf');
    writeFileSync(config, 'max_payload: 65536\n');
    const server = await NatsServer.start('-c', config);
    cleanups.push(
      () => rmSync(directory, { recursive: true }),
      () => server.stop(),
    );
    const receivers = await serve(notes, {
      nats: server.url,
      nodes: ['n0'],
      cluster: 'c',
      inMemory: true,
      log,
    });
    cleanups.push(() => receivers.close());
    const { senders, relay } = await startSenders(`${server.url},${server.url}/c`);
    await relay('s1', 'x'.repeat(100_000));
    await relay('s1');
    await waitUntil(async () => (await senders.undelivered({ status: 'waiting' })).length === 0);
    expect(await senders.undelivered()).toMatchObject([{ status: 'refused' }]);
    expect((await receivers.get('n1')).context.count).toBe(1);
  });
});
