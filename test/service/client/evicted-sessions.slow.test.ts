import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, expect, jest, test } from '@jest/globals';
import { RpcError } from 'maelstate';
import { connect } from 'maelstate/client';
import { defineService, request, Type } from 'maelstate/raft';
import { serve } from 'maelstate/service';
import {
  cacheReply,
  type ClientRequest,
  emptyClientSessions,
  findCachedReply,
} from '../../../src/replication/raft/state/sessions/client-sessions.ts';
import { ServiceClient } from '../../../src/service/client/service-client.ts';
import type { ClientTransport } from '../../../src/service/client/transports/client-transport.ts';
import { LocalRequests } from '../../../src/service/common/local-requests.ts';
import fc from '../../support/fast-check.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { runs } from '../../support/runs.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  jest.restoreAllMocks();
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

/** The outcome of one attempt, and whether an eviction follows it. */
const outcome = fc.record({
  network: fc.constantFrom('works', 'works', 'loses the reply', 'holds the request'),
  evicts: fc.boolean(),
  passMs: fc.constantFrom(1, 700, 60_000),
});
type Outcome = typeof outcome extends fc.Arbitrary<infer T> ? T : never;

/** Makes three calls, and delivers the held attempts after an eviction. Counts each call's effects. */
async function play(outcomes: readonly Outcome[], hasGenerations: boolean) {
  let now = 1_000_000;
  let clients = emptyClientSessions;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  jest.spyOn(Date, 'now').mockImplementation(() => now);
  const counts = [0, 0, 0];
  const deliver = (attempt: ClientRequest) => {
    const cached = findCachedReply(clients, attempt, now, hasGenerations);
    if (cached) return cached;
    counts[attempt.msgId - 1]!++;
    clients = cacheReply(clients, attempt, {}, now);
    return {};
  };
  const held: ClientRequest[] = [];
  const remaining = [...outcomes];
  const idleMs = hasGenerations ? 1 : 100_000; // Without generations, a rejection lasts until the deadline.
  let hasEvicted = false;
  const call: ClientTransport['call'] = async (body, msgId, _timeoutMs, _signal, suffix) => {
    const { network = 'works', evicts = false, passMs = 0 } = remaining.shift() ?? {};
    const { first_incomplete: firstIncomplete, repeated_after_ms: repeatedAfterMs } = body as any;
    const attempt = { id: `c${suffix}`, msgId, firstIncomplete, repeatedAfterMs };
    const reply = network === 'holds the request' ? void held.push(attempt) : deliver(attempt);
    now += network === 'works' ? idleMs : passMs;
    if (evicts) clients = { ...emptyClientSessions, forgottenAt: now };
    hasEvicted ||= evicts;
    now += 1;
    if (network !== 'works') throw new RpcError('timeout', 'No reply');
    if (reply instanceof RpcError) throw reply;
    return {};
  };
  const transport = { call, engine: async () => 4, close: async () => {} };
  const client = new ServiceClient(transport, { totalTimeoutMs: 1_000_000 });
  for (const index of counts.keys()) {
    hasEvicted = false;
    now += 1000;
    const error = await client.ask({ type: 'add' }).then(
      () => undefined,
      (thrown) => thrown,
    );
    if (!error && counts[index] === 0) throw new Error('A call succeeded without an effect');
    // Only an eviction during the call leaves its outcome unknown.
    if (error && (error.code !== 0 || (hasGenerations && !hasEvicted))) throw error;
  }
  clients = { ...emptyClientSessions, forgottenAt: now };
  now += 600_000;
  held.forEach(deliver);
  return counts;
}

test('a write applies at most once, whatever is lost, delayed, or evicted', async () => {
  const property = fc.asyncProperty(fc.array(outcome, { maxLength: 7 }), async (outcomes) => {
    expect(Math.max(...(await play(outcomes, true)))).toBeLessThanOrEqual(1);
  });
  await fc.assert(property, { numRuns: runs(100, 600) });
}, 120_000);

test('without generations, a retry applies again if it is late and its session was evicted', async () => {
  const outcomes: Outcome[] = [
    { network: 'loses the reply', evicts: false, passMs: 1 },
    { network: 'holds the request', evicts: true, passMs: 1 },
  ];
  expect(await play(outcomes, false)).toEqual([2, 1, 1]);
  expect(await play(outcomes, true)).toEqual([1, 1, 1]);
});

const counter = defineService({
  name: 'counter',
  requests: { add: request({ by: Type.Integer() }, { total: Type.Integer() }) },
  initial: 0,
  apply: { add: (total, { by }) => ({ state: total + by, reply: { total: total + by } }) },
});

async function startCounter(options: object = {}) {
  const service = await serve(counter, {
    log: () => {},
    totalTimeoutMs: 30_000,
    inMemory: !('dataDir' in options),
    ...options,
  });
  cleanups.push(() => service.close());
  await service.add({ by: 0 });
  const forward = (path: string, init: RequestInit) =>
    service.fetch(new Request(`http://localhost${path}`, init), () => true);
  const addAs = (client: string) => {
    const headers = { 'maelstate-client': `${client}--generation-0`, 'maelstate-request': '1' };
    return forward('/add', { method: 'POST', headers, body: '{"by":0,"first_incomplete":1}' });
  };
  const evictAll = async () => {
    for (let round = 0; round < 101; round++)
      await Promise.all(Array.from({ length: 100 }, (_, index) => addAs(`${round}-${index}`)));
  };
  return { service, forward, evictAll };
}

test('over HTTP, a first attempt has no effect after its retry and an eviction', async () => {
  const { forward, evictAll } = await startCounter();
  let deliverHeld: (() => Promise<Response>) | undefined;
  const proxy = createServer(async (incoming, outgoing) => {
    const { url = '', method = '', headers } = incoming;
    const init = { method, headers, body: (await text(incoming)) || null } as RequestInit;
    if (url === '/add' && !deliverHeld) {
      deliverHeld = () => forward(url, init);
      return void outgoing.destroy();
    }
    const response = await forward(url, init);
    outgoing.writeHead(response.status).end(await response.text());
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  cleanups.push(() => proxy.close().closeAllConnections());
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const client = await connect(counter, { address, timeoutMs: 30_000, totalTimeoutMs: 30_000 });
  expect(await client.add({ by: 1 })).toEqual({ total: 1 });
  await evictAll();
  expect(await (await deliverHeld?.())?.json()).toMatchObject({ code: 0 });
  expect(await client.add({ by: 1 })).toEqual({ total: 2 });
}, 120_000);

test('an in-process client whose session was evicted continues to write', async () => {
  const { service, evictAll } = await startCounter();
  await evictAll();
  const call = jest.spyOn(LocalRequests.prototype, 'ask');
  expect(await service.add({ by: 1 })).toEqual({ total: 1 });
  expect(call.mock.lastCall?.[1]?.client).toMatch(/--generation-[1-9]/);
}, 120_000);

/** Writes once, and restores the log with a clock that is `skewMs` ahead of the first. */
async function restoreCounter(skewMs: number) {
  const dataDir = await mkdtemp(join(tmpdir(), 'restored-sessions-'));
  cleanups.push(() => rm(dataDir, { recursive: true }));
  await (await startCounter({ dataDir })).service.close();
  const { now } = Date;
  jest.spyOn(Date, 'now').mockImplementation(() => now() + skewMs);
  const restore = join(dataDir, 'n0', 'log');
  return startCounter({ dataDir: join(dataDir, 'restored'), restore, totalTimeoutMs: 10_000 });
}

test.each([-3_600_000, 3_600_000])(
  'sessions end at the restore, if its clock is %i ms ahead',
  async (skewMs) => {
    const startedAt = performance.now();
    const { forward } = await restoreCounter(skewMs);
    const headers = { 'maelstate-client': 'a--generation-0', 'maelstate-request': '1' };
    const body = '{"by":1,"first_incomplete":1,"repeated_after_ms":1}';
    const reply: any = await (await forward('/add', { method: 'POST', headers, body })).json();
    expect(reply.details).toMatchObject({ expired_generation: 0, generation: expect.any(Number) });
    expect(reply.details.age_ms).toBeLessThan(performance.now() - startedAt);
  },
  120_000,
);

test('a generation from before a restore does not exempt a retry from the check of its age', () => {
  const clients = { ...emptyClientSessions, forgottenAt: 1000 };
  const retry = { id: 'c--generation-9000', msgId: 1, firstIncomplete: 1, repeatedAfterMs: 500 };
  expect(findCachedReply(clients, retry, 1200, true)).toMatchObject({ code: 0 });
});

describeOnNats('over NATS', () => {
  test('a client whose session was evicted continues to write', async () => {
    const server = await NatsServer.start();
    cleanups.push(() => server.stop());
    const options = { nats: server.url, cluster: 'evictions' };
    const { evictAll } = await startCounter({ ...options, nodes: ['n0'] });
    const client = await connect(counter, { ...options, timeoutMs: 30_000 });
    cleanups.push(() => client.close());
    expect(await client.add({ by: 1 })).toEqual({ total: 1 });
    await evictAll();
    const replies = await Promise.all([1, 1, 1].map((by) => client.add({ by })));
    expect(replies.map(({ total }) => total).toSorted()).toEqual([2, 3, 4]);
  }, 120_000);
});
