import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, jest, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine, fromPromise } from 'xstate';
import echo from '../../machines/echo/echo.ts';
import locks from '../../machines/locks/locks.ts';
import flags from '../../machines/flags/flags.ts';
import { OWN_PORT } from '../../src/service/http/authorize.ts';
import cart from '../support/actors/cart.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';

const directory = mkdtempSync(join(tmpdir(), 'serve-'));
afterAll(() => rmSync(directory, { recursive: true }));

const quiet = { log: () => {} };
const fetchJson = async (
  served: { fetch(request: Request): Promise<Response> },
  path: string,
  event?: object,
) => {
  const init = event && { method: 'POST', body: JSON.stringify(event) };
  const response = await served.fetch(new Request(`http://shop.example${path}`, init), () => true);
  return [response.status, await response.json()];
};

test('serve() runs a machine in process, with a client API and HTTP routes under a base path', async () => {
  const dataDir = join(directory, 'one');
  const carts = await serve(cart, { dataDir, path: '/carts', ...quiet });
  const event = { type: 'add' as const, item: 'tea' };
  expect(await carts.send('42', event)).toMatchObject({ context: { items: ['tea'] } });
  expect(await fetchJson(carts, '/carts/42', event)).toEqual([
    200,
    expect.objectContaining({ context: { items: ['tea', 'tea'] } }),
  ]);
  expect(await fetchJson(carts, '/carts')).toEqual([
    200,
    { actors: [{ id: '42', value: 'open', status: 'active' }] },
  ]);
  // The actor hasn't failed.
  expect(await fetchJson(carts, '/carts/42/retry', {})).toEqual([409, expect.anything()]);
  expect(await fetchJson(carts, '/carts/ready')).toEqual([200, expect.anything()]);
  expect(await serve(cart, { dataDir, ...quiet })).toBe(carts);
  await expect(serve(locks, { dataDir, ...quiet })).rejects.toThrow('is already used by "cart"');
  await carts.close();
  expect(await carts.ended).toBeUndefined();
  await expect(carts.send('42', event)).rejects.toMatchObject({ isDefinite: true });

  const group = await serve({ cart, locks }, { dataDir, path: '/api', ...quiet });
  expect((await group.cart.get('42')).context.items).toEqual(['tea', 'tea']);
  await group.locks.acquire({ lock: 'a', owner: 'ann' });
  expect(await fetchJson(group, '/api/cart/42')).toEqual([
    200,
    expect.objectContaining({ value: 'open' }),
  ]);
  expect(await fetchJson(group, '/api/locks/holders', {})).toEqual([
    200,
    { type: 'holders_ok', holders: { a: 'ann' } },
  ]);
  await group.close();
});

test('a request for deduplication is rejected if its client ID has no generation', async () => {
  const served = await serve(locks, quiet);
  const headers = { 'maelstate-client': 'me', 'maelstate-request': '1' };
  const body = JSON.stringify({ lock: 'a', owner: 'ann', first_incomplete: 1 });
  const request = new Request('http://localhost/acquire', { method: 'POST', headers, body });
  const response = await served.fetch(request, () => true);
  expect(await response.json()).toMatchObject({
    code: 12,
    text: expect.stringContaining('--generation-0'),
  });
  expect(await served.holders()).toEqual({ holders: {} });
  await served.close();
});

test('requests without a client ID share no session across a restart', async () => {
  let holders: unknown;
  for (const owner of ['ann', 'bob']) {
    const served = await serve(locks, { dataDir: join(directory, 'anonymous'), ...quiet });
    await served.holders(); // Waits for a leader.
    await fetchJson(served, '/acquire', { lock: owner, owner, first_incomplete: 1 });
    ({ holders } = await served.holders());
    await served.close();
  }
  expect(holders).toEqual({ ann: 'ann', bob: 'bob' });
});

test('a request without an event or with an already consumed body gets an explanatory error', async () => {
  const carts = await serve(cart, quiet);
  const fetchErrorText = async (init: RequestInit, isRead = false) => {
    const request = new Request('http://shop.example/cart/42', { method: 'POST', ...init });
    if (isRead) await request.text();
    const { text } = (await (await carts.fetch(request, OWN_PORT)).json()) as { text: string };
    return text;
  };
  const noEventMessage = 'The request has no event. Send a JSON body such as {"type":"add"}.';
  expect(await fetchErrorText({})).toBe(noEventMessage);
  expect(await fetchErrorText({ body: '"add"' })).toBe(noEventMessage);
  const body = '{"type":"checkout"}';
  expect(await fetchErrorText({ body }, true)).toContain('express.json()');
  expect(await fetchErrorText({ body }, true)).toContain('context.req.raw.clone().text()');
  const headers = { 'content-length': String(body.length) };
  expect(await fetchErrorText({ body, headers }, true)).toContain('express.json()');
  await carts.close();
});

test('a service group prefixes actor failures in the log with the service key', async () => {
  const src = fromPromise(() => Promise.reject(new Error('no ink')));
  const states = { idle: { on: { go: 'printing' } }, printing: { invoke: { src } } };
  const machine = createMachine({ id: 'paper', initial: 'idle', states });
  const logged: string[] = [];
  const papers = await serve(
    { order: machine, invoice: machine },
    { log: (text) => void logged.push(text) },
  );
  await papers.invoice.send('7', { type: 'go' });
  await papers.invoice.waitFor('7', 'idle').catch(() => {});
  expect(logged).toContainEqual(
    expect.stringMatching(/^invoice: 7: Actor failed in state "printing"/),
  );
  await papers.close();
});

test('each log line starts with the machine name when serve() is called twice', async () => {
  const logged: string[] = [];
  const log = (text: string) => void logged.push(text);
  const src = fromPromise(() => Promise.reject(new Error('no ink')));
  const machine = createMachine({ id: 'paper', invoke: { src } });
  const [papers, carts] = await Promise.all([serve(machine, { log }), serve(cart, { log })]);
  await papers.start('paper');
  await carts.send('7', { type: 'add', item: 'tea' });
  const isLogged = (text: string) => logged.some((line) => line.includes(text));
  const expectedLines = ['no ink', 'paper: n0 is ready', 'cart: n0 is ready'];
  while (!expectedLines.every(isLogged)) await papers.get('paper');
  await Promise.all([papers.close(), carts.close()]);
  expect(logged).toContainEqual(expect.stringMatching(/^paper: paper: Actor failed/));
  expect(logged).toContainEqual(expect.stringMatching(/^paper: n0 is ready$/));
  expect(logged).toContainEqual(expect.stringMatching(/^cart: n0 is ready$/));
  expect(logged.filter((line) => !/^(paper|cart): /.test(line))).toEqual([]);
});

test('serve() waits for a closing service of its data directory, and starts a new one', async () => {
  const options = { dataDir: join(directory, 'closing'), ...quiet };
  const first = await serve(cart, options);
  await first.send('42', { type: 'add', item: 'tea' });
  const closed = first.close();
  const [second, third] = await Promise.all([serve(cart, options), serve(cart, options)]);
  await closed;
  expect([second === first, second === third]).toEqual([false, true]);
  expect((await second.get('42')).context.items).toEqual(['tea']);
  await second.close();
});

test('close() waits for all requests in flight', async () => {
  const carts = await serve(cart, { ...quiet, timeoutMs: 10_000 });
  const ids = Array.from({ length: 110 }, (_, index) => String(index));
  const sent = Promise.allSettled(ids.map((id) => carts.send(id, { type: 'add', item: 'tea' })));
  await carts.close();
  expect((await sent).filter(({ status }) => status === 'rejected')).toEqual([]);
}, 30_000);

test('mutating a returned context does not change the stored actor', async () => {
  const carts = await serve(cart, quiet);
  const { context } = await carts.send('1', { type: 'add', item: 'tea' });
  context.items.push('milk');
  expect((await carts.get('1')).context.items).toEqual(['tea']);
  await carts.close();
});

test('serve() waits for a locked data directory without blocking the event loop', async () => {
  const dataDir = join(directory, 'taken');
  const other = new ServiceProcess(join(import.meta.dirname, '../../bin/locks'), [
    '--data-dir',
    dataDir,
  ]);
  await other.ready();
  let ticks = 0;
  const timer = setInterval(() => ticks++, 50);
  await expect(serve(locks, { dataDir, ...quiet })).rejects.toThrow(
    `is locked by process ${other.child.pid}`,
  );
  expect(ticks).toBeGreaterThan(10);
  clearInterval(timer);
  await other.end();
});

test('the alert rules refer only to metrics that the service exports', async () => {
  const carts = await serve(cart, {
    dataDir: join(directory, 'metrics'),
    path: '/carts',
    ...quiet,
  });
  await carts.send('1', { type: 'add', item: 'tea' });
  const response = await carts.fetch(new Request('http://shop.example/carts/metrics'), () => true);
  const gossip = await serve(flags, quiet);
  const gossipResponse = await gossip.fetch(new Request('http://shop.example/metrics'), () => true);
  await gossip.close();
  const metrics = (await response.text()) + (await gossipResponse.text());
  const rules = readFileSync(join(import.meta.dirname, '../../src/service/alerts.yml'), 'utf8');
  const metricNames = [...rules.matchAll(/^ +expr: .*?(maelstate_\w+)/gm)].map(([, name]) => name);
  expect(metricNames.length).toBeGreaterThan(9);
  expect(metricNames.filter((name) => !metrics.includes(`# TYPE ${name} `))).toEqual([]);
  // Each range must be shorter than its `for` duration. Otherwise, a brief incident would fire the
  // alert after it ended.
  const rangeRules = [...rules.matchAll(/\[(\d+)m\].*\n +for: (\d+)m/g)];
  expect(rangeRules.length).toBeGreaterThan(1);
  expect(rangeRules.filter(([, range, forMinutes]) => Number(range) >= Number(forMinutes))).toEqual(
    [],
  );
  for (const kind of ['actors{status="error"}', 'actors{status="waiting"}', 'stuck_actors']) {
    expect(metrics).toContain(`\nmaelstate_${kind} 0\n`);
    expect(rules).toContain(`maelstate_${kind} > 0`); // These actors need an operator's attention.
  }
  expect(metrics).toMatch(/^maelstate_slowest_write_seconds 0\.\d*[1-9]/m);
  expect(metrics).toMatch(/^maelstate_memory_bytes \d{7,}$/m);
  await carts.close();
});

test.each([
  [{ datadir: 'x' }, 'Unknown option "datadir". Valid options: id,'],
  [{ keptEntries: 0 }, 'keptEntries must be >= 1'],
  [{ nodes: ['n0', 'n1'] }, 'A cluster with multiple nodes requires NATS. Add nats'],
])('serve() rejects the options %j', async (options, text) => {
  await expect(serve(cart, { ...quiet, ...options })).rejects.toThrow(text);
});

test('serve() explains how to fix a machine module that has no default export', async () => {
  const module = { cart, redact: ['card'] };
  // @ts-expect-error: Property 'default' is missing
  await expect(serve(module, quiet)).rejects.toThrow('make the machine its default export');
});

describeOnNats('three applications that serve the same machine', () => {
  test('see the same actors and keep working when one application stops', async () => {
    const server = await NatsServer.start();
    const nodes = ['n0', 'n1', 'n2'];
    const start = (id: string) =>
      serve(cart, { nats: server.url, nodes, id, inMemory: true, ...quiet });
    const [first, second, third] = await Promise.all([start('n0'), start('n1'), start('n2')]);
    await first.send('42', { type: 'add', item: 'tea' });
    expect((await second.get('42')).context.items).toEqual(['tea']);
    await first.close();
    await third.send('42', { type: 'add', item: 'milk' });
    expect((await second.get('42')).context.items).toEqual(['tea', 'milk']);
    await Promise.all([second.close(), third.close()]);
    await server.stop();
  });
});

test('serve() rejects a machine that has a protocol, and leaves the data directory free', async () => {
  const options = { dataDir: join(directory, 'protocol'), ...quiet };
  await expect(serve(echo as never, options)).rejects.toThrow(/has a protocol.*maelstate run/);
  await (await serve(cart, options)).close();
});

test.each([
  ['one machine', cart],
  ['a group', { cart }],
])('a message goes to stderr if the log function of %s rejects', async (_, source) => {
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  try {
    const log = () => Promise.reject(new Error('The log server is down'));
    await (await serve(source as typeof cart, { log })).close();
    expect(write.mock.calls.join()).toContain('in memory only');
  } finally {
    write.mockRestore();
  }
});

test('calls that come after close(), or that it interrupts, fail immediately with error 11', async () => {
  const shop = await serve({ cart, locks }, { ...quiet, totalTimeoutMs: 600_000 });
  const waiting = shop.cart.waitFor('42', 'open').catch((error) => error);
  await shop.close();
  const calls = [
    shop.cart.send('42', { type: 'add', item: 'tea' }),
    shop.cart.get('42'),
    shop.cart.waitFor('42', 'open'),
    shop.locks.acquire({ lock: 'backup', owner: 'ann' }),
  ];
  const errors = await Promise.all([waiting, ...calls.map((call) => call.catch((error) => error))]);
  for (const error of errors) expect(error).toMatchObject({ code: 11, isDefinite: true });
});
