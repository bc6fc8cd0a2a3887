import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { setup } from 'xstate';
import { defineProtocol, message } from 'maelstate';
import { findFreePort } from '../../support/free-port.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { toNodeDefinition } from '../../../src/node/api/define-node.ts';
import { NatsTransport } from '../../../src/transport/nats/nats-transport.ts';
import { requestNodeLock, NodeLock } from '../../../src/transport/nats/node-lock.ts';
import { shutDown } from '../../../src/service/lifecycle/shutdown.ts';
import { raftKind } from '../../../src/service/raft/raft-kind.ts';
import { startBackend } from '../../../src/service/start-backend.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';

/** A TCP proxy that can be cut to simulate a network partition. */
class TcpProxy {
  readonly #port: number;
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  url = '';

  constructor(url: string) {
    this.#port = Number(new URL(url).port);
  }

  async open(): Promise<void> {
    this.#server = createServer((downstream) => {
      const upstream = connect(this.#port, '127.0.0.1');
      downstream.on('error', () => {}).pipe(upstream);
      upstream.on('error', () => {}).pipe(downstream);
      this.#sockets.add(downstream).add(upstream);
    });
    const port = Number(new URL(this.url || 'nats://a:0').port);
    await once(this.#server.listen(port, '127.0.0.1'), 'listening');
    this.url = `nats://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  cut(): void {
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

describeOnNats('NodeLock', () => {
  let server: NatsServer;
  beforeAll(async () => (server = await NatsServer.start()));
  afterAll(() => server.stop());

  const join = async (cluster: string) => {
    const transport = await NatsTransport.connect(server.url, cluster, 'n0', () => {});
    const lock = new NodeLock(transport, 'n0', () => {});
    await lock.acquire().catch(async (error) => {
      await transport.close();
      throw error;
    });
    return transport;
  };

  test('is acquired by exactly one of several processes that start concurrently', async () => {
    const reasons: string[] = [];
    for (let round = 0; round < 40; round++) {
      const cluster = `round-${round}`;
      const started = Array.from({ length: 2 + (round % 4) }, () => join(cluster));
      const results = await Promise.allSettled(started);
      const transports: NatsTransport[] = results.flatMap((result) =>
        result.status === 'fulfilled' ? result.value : [],
      );
      reasons.push(
        ...results.flatMap((result) => (result.status === 'rejected' ? result.reason.message : [])),
      );
      await Promise.all(transports.map((transport) => transport.close()));
      expect(transports).toHaveLength(1);
    }
    expect(reasons.join()).toMatch(/already running in process \d+/);
  });

  test('ignores the announcement of an earlier holder that has exited', async () => {
    const open = () => NatsTransport.connect(server.url, 'late', 'n0', () => {});
    const [transport, other] = await Promise.all([open(), open()]);
    const lock = new NodeLock(transport, 'n0', () => {});
    const replacements: string[] = [];
    lock.onReplaced = (text) => replacements.push(text);
    await lock.acquire();
    other.connection.publish('maelstate.late.n0.claim', 'held since 1 by a predecessor');
    await other.close();
    for (let count = 0; count < 2; count++) await transport.connection.flush();
    await transport.close();
    expect(replacements).toEqual([]);
  });

  test('after a takeover, yields only to a process that took over later', async () => {
    const subject = 'maelstate.takeover.n0';
    const open = () => NatsTransport.connect(server.url, 'takeover', 'n0', () => {});
    const [transport, { connection }] = await Promise.all([open(), open()]);
    connection.subscribe(`${subject}.claim`, { max: 1 }); // never replies
    await connection.flush();
    const lock = new NodeLock(transport, 'n0', () => {});
    const replacements: string[] = [];
    lock.onReplaced = (text) => replacements.push(text);
    const before = Date.now();
    await lock.acquire();
    await transport.connection.flush();

    const announcements: string[] = [];
    connection.subscribe(`${subject}.claim`, {
      callback: (_, received) => void announcements.push(received.string()),
    });
    for (const competitor of [
      `a predecessor (took over at ${before})`,
      'a predecessor on an earlier release',
      `a successor (took over at ${Date.now() + 1})`,
    ])
      connection.publish(`${subject}.claim`, `held since 0 by ${competitor}`);
    await waitUntil(() => replacements.length > 0);
    await transport.close();
    await connection.drain();
    expect(replacements).toEqual([expect.stringContaining('was replaced by a successor, because')]);
    expect(announcements.at(-1)).toMatch(/^held since 0 by process .* \(took over at \d+\)$/);
  });

  /** Starts a node that records the messages it receives. */
  function run(url: string, cluster = 'cut') {
    const received: string[] = [];
    const log: string[] = [];
    const machine = setup({ schemas: defineProtocol({ ping: message() }) }).createMachine({
      on: { ping: { actions: () => received.push('ping') } },
    });
    const definition = toNodeDefinition(machine)!;
    const starting = startBackend(raftKind, {
      definition,
      program: definition.create({}),
      options: { id: 'n0', nodes: ['n0'], nats: url, cluster, log: (text) => log.push(text) },
      formatOption: String,
    });
    const ended = starting.then((service) => service.ended);
    const waitForLog = (text: string) => waitUntil(() => log.join().includes(text), text);
    const waitUntilReady = () => waitForLog('is ready');
    return {
      received,
      ended,
      waitUntilReady,
      waitForLog,
      end: async () => void shutDown([(await starting).shutdown]),
    };
  }

  test('the holder receives messages while it waits for other nodes to report', async () => {
    const sender = await NatsTransport.connect(server.url, 'slow', 'n1', () => {});
    // The node waits for as long as this subscriber exists, because it never replies.
    sender.connection.subscribe('maelstate.slow.all.report', { max: 3 });
    await sender.connection.flush();
    const node = run(server.url, 'slow');
    while (typeof (await requestNodeLock(sender.connection, 'maelstate.slow.n0')) !== 'object');
    sender.send({ src: 'n0', dest: 'n0', body: { type: 'ping' } });
    await node.waitUntilReady();
    await waitUntil(() => node.received.length > 0);
    await node.end();
    expect(await node.ended).toBeUndefined();
    await sender.close();
  });

  test('a process that was replaced during a partition exits without receiving messages', async () => {
    const link = new TcpProxy(server.url);
    await link.open();
    const replaced = run(link.url);
    await replaced.waitUntilReady();
    link.cut();
    const successor = run(server.url);
    await successor.waitUntilReady();
    await link.open();
    const sender = await NatsTransport.connect(server.url, 'cut', 'n1', () => {});
    const body = { type: 'ping' };
    const timer = setInterval(() => sender.send({ src: 'n0', dest: 'n0', body }), 1);
    const failure = await replaced.ended;
    clearInterval(timer);
    expect(failure).toMatch(/^Node maelstate\.cut\.n0 is already running in process \d+ on /);
    expect(replaced.received).toEqual([]);
    expect(successor.received.length).toBeGreaterThan(0);
    successor.end();
    expect(await successor.ended).toBeUndefined();
    await sender.close();
    link.cut();
  });

  test('the earlier of two holders survives when a partition between NATS servers heals', async () => {
    const ports = await Promise.all([findFreePort(), findFreePort()]);
    const route = new TcpProxy(`nats://127.0.0.1:${ports[0]}`);
    await route.open();
    route.cut();
    const startServer = (port = 0) => {
      const cluster = ['--cluster_name', 'c', '--cluster', `nats://127.0.0.1:${port}`];
      const routes = ['--no_advertise', '--routes', route.url];
      return NatsServer.start('--name', `at-${port}`, ...cluster, ...routes);
    };
    const firstServer = await startServer(ports[0]);
    const first = run(firstServer.url);
    await first.waitUntilReady();
    const secondServer = await startServer(ports[1]);
    const second = run(secondServer.url);
    await second.waitUntilReady();
    await route.open();
    expect(await second.ended).toMatch(
      /n0 is already running in process \d+ on .* partition between NATS servers/,
    );
    await first.waitForLog('which is exiting');
    await first.end();
    expect(await first.ended).toBeUndefined();
    route.cut();
    await Promise.all([firstServer.stop(), secondServer.stop()]);
  });
});
