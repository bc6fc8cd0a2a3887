import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, expect, test } from '@jest/globals';
import { connect } from 'maelstate/client';
import type order from '../../examples/marketplace/order.ts';
import type warehouse from '../../examples/marketplace/warehouse.ts';
import { findFreePort } from '../../support/free-port.ts';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { runs } from '../../support/runs.ts';
import { waitUntil } from '../../support/wait-until.ts';

const root = join(import.meta.dirname, '../../..');
const ids = ['n0', 'n1', 'n2'];
const KILLS = runs(3, 30);
const ORDERS = runs(60, 500);

describeOnNats('three machines on three nodes', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'market-'));
  const nodes = new Map<string, ChildProcess>();
  let server: NatsServer | undefined;
  afterAll(async () => {
    for (const node of nodes.values()) node.kill('SIGKILL');
    await server?.stop();
    rmSync(dataDir, { recursive: true });
  });

  async function start(id: string): Promise<void> {
    const file = join(root, 'test/support/actors/market-node.ts');
    const args = ['--import', join(root, 'dist/typescript.js'), file];
    const variables = {
      PORT: String(await findFreePort()),
      DATA_DIR: dataDir,
      NATS: server?.url,
      ID: id,
    };
    const node = spawn(process.execPath, args, {
      env: { ...process.env, ...variables },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    nodes.set(id, node);
    let stderr = '';
    node.stderr.setEncoding('utf8').on('data', (text) => (stderr += text));
    await waitUntil(() => {
      if (node.exitCode !== null) throw new Error(stderr);
      return stderr.split(/ is (?:listening on|ready)/).length > 3;
    }, 'the three services are ready');
  }

  test(`each order is delivered exactly once across ${KILLS} node kills`, async () => {
    server = await NatsServer.start();
    await Promise.all(ids.map(start));
    const nats = server.url;
    const options = (name: string) => ({
      nats,
      cluster: `default-${name}`,
      totalTimeoutMs: 60_000,
    });
    const orders = await connect<typeof order>('order', options('order'));
    const warehouses = await connect<typeof warehouse>('warehouse', options('warehouse'));
    await warehouses.start('berlin', { stock: ORDERS });
    const orderIds = Array.from({ length: ORDERS }, (_, number) => String(number));
    const buying = (async () => {
      for (const id of orderIds) {
        await orders.send(id, { type: 'buy', city: 'berlin' });
        await delay(50);
      }
    })();
    for (let kills = 0; kills < KILLS; kills++) {
      await delay(Math.random() * 1000);
      const id = ids[kills % ids.length] as string;
      const node = nodes.get(id) as ChildProcess;
      node.kill('SIGKILL');
      await once(node, 'exit');
      await start(id);
    }
    await buying;
    for (const id of orderIds) await orders.waitFor(id, 'delivered');
    const { context } = await warehouses.get('berlin');
    expect(context.collected.toSorted()).toEqual(orderIds.toSorted());
    expect(context.reserved).toEqual([]);
    await Promise.all([orders.close(), warehouses.close()]);
  }, 600_000);
});
