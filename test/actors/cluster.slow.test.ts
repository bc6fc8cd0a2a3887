import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import { waitUntil } from '../support/wait-until.ts';
import { openEventStream } from '../support/actors/event-source.ts';
import { PaymentProvider } from '../support/actors/payment-provider.ts';
import { describeOnNats, NatsServer } from '../support/nats/nats-server.ts';
import { ServiceProcess } from '../support/nats/service-process.ts';
import { runs } from '../support/runs.ts';
import { buildOnce } from '../support/nodes/build-once.ts';

const machine = buildOnce(join(import.meta.dirname, '../support/actors/paid-order.ts'));
const ids = ['n0', 'n1', 'n2'];
const ORDERS = runs(30, 1000);
const CLIENTS = 10;

describeOnNats('actors on a three-node cluster', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'paid-'));
  const nodes = new Map<string, ServiceProcess>();
  let server: NatsServer;
  let provider: PaymentProvider;
  beforeAll(async () => {
    server = await NatsServer.start();
    provider = await PaymentProvider.open();
    await Promise.all(ids.map(start));
  });
  afterAll(async () => {
    await Promise.all([...nodes.values()].map((node) => node.end()));
    await server.stop();
    provider.close();
    rmSync(dataDir, { recursive: true });
  });

  async function start(id: string): Promise<void> {
    const clusterArgs = [
      '--nats',
      server.url,
      '--cluster',
      'shop',
      '--nodes',
      ids.join(','),
      '--id',
      id,
    ];
    // A long election timeout avoids elections on a loaded host.
    const args = [
      ...clusterArgs,
      '--port',
      '0',
      '--data-dir',
      dataDir,
      '--election-timeout',
      '1000',
    ];
    const node = new ServiceProcess(machine, args, { PAYMENTS: provider.address });
    nodes.set(id, node);
    await node.waitForLog('is listening on http');
  }

  /** Sends a request to each node in turn until a node responds with status 200. */
  async function request(path: string, init: RequestInit = {}): Promise<{ value?: string }> {
    for (let attempt = 0; ; attempt++) {
      const { stderr } = nodes.get(ids[attempt % ids.length] as string) as ServiceProcess;
      const [address] = /http:\S+/.exec(stderr) ?? [];
      try {
        const signal = AbortSignal.timeout(3000);
        const response = await fetch(new URL(path, address), { ...init, signal });
        if (response.status === 200) return (await response.json()) as { value?: string };
      } catch {
        // The node is down or still restarting.
      }
      await delay(50);
    }
  }

  async function checkOut(orders: readonly string[]): Promise<void> {
    const waiting = [...orders];
    const next = async () => {
      for (let order; (order = waiting.shift()) !== undefined;) {
        const headers = { 'idempotency-key': 'checkout' };
        await request(order, { method: 'POST', headers, body: '{"type":"checkout"}' });
      }
    };
    await Promise.all(Array.from({ length: CLIENTS }, next));
  }

  test('every node streams and lists the changes that a NATS client makes to an order', async () => {
    const orders = await connect('order', { nats: server.url, cluster: 'shop' });
    const addresses = await Promise.all(ids.map((id) => nodes.get(id)?.address()));
    const watching = addresses.map((address) => openEventStream(new URL('order/watched', address)));
    const streams = (await Promise.all(watching)).map(async (events) => {
      const states: unknown[] = [];
      while (states.at(-1) !== 'paid') {
        const [{ data }] = await events.take(1);
        states.push(data.value);
      }
      return states;
    });
    await orders.send('watched', { type: 'checkout' });
    await orders.waitFor('watched', 'paid');
    expect(await Promise.all(streams)).toEqual(ids.map(() => ['paying', 'paid']));

    // Reads on every node reflect all acknowledged writes.
    const listed = { actors: [{ id: 'watched', value: 'paid', status: 'done' }] };
    for (const address of addresses) {
      const response = await fetch(new URL('order?state=paid', address));
      expect(await response.json()).toEqual(listed);
    }
    expect(await orders.end('watched')).toEqual({ isGone: true });
    for (const address of addresses) {
      expect(await fetch(new URL('order/watched', address))).toMatchObject({ status: 404 });
    }
    await orders.close();
  }, 60_000);

  test('every order is paid under one idempotency key when each node is killed during a charge', async () => {
    const orders = Array.from({ length: ORDERS }, (_, index) => `order/${index}`);
    for (const [index, id] of ids.entries()) {
      let releaseCharges = () => {};
      let onChargeStarted = () => {};
      const released = new Promise<void>((resolve) => (releaseCharges = resolve));
      const chargeStarted = new Promise<void>((resolve) => (onChargeStarted = resolve));
      provider.beforeResponse = () => {
        onChargeStarted();
        return released;
      };
      const checkedOut = checkOut(
        orders.filter((_, orderIndex) => orderIndex % ids.length === index),
      );
      await chargeStarted;
      await nodes.get(id)?.end('SIGKILL');
      await start(id);
      releaseCharges();
      await checkedOut;
    }
    for (const order of orders)
      await waitUntil(async () => (await request(order)).value === 'paid');
    const keys = orders.map((order) => provider.charges.get(order.slice('order/'.length))?.size);
    expect(keys).toEqual(orders.map(() => 1));
    expect(provider.duplicateCount).toBeGreaterThan(0); // a charge was interrupted and retried
  }, 600_000);
});
