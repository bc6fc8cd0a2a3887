import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { describeOnNats, NatsServer } from '../../support/nats/nats-server.ts';
import { ServiceProcess } from '../../support/nats/service-process.ts';
import { buildOnce } from '../../support/nodes/build-once.ts';
import { createCliRunner } from '../../support/processes/cli-runner.ts';
import { some } from '../../support/runs.ts';
import { waitUntil } from '../../support/wait-until.ts';

const cli = createCliRunner();
const bin = buildOnce(join(import.meta.dirname, '../../support/gossip/documents.ts'));

describeOnNats('a gossip service with a 100 MB heap', () => {
  let server: NatsServer;
  let nodes: ServiceProcess[] = [];
  const stopAll = () => Promise.all(nodes.map((node) => node.end())).then(() => {});
  beforeAll(async () => void (server = await NatsServer.start()));
  afterEach(stopAll);
  afterAll(() => server.stop());

  const rows = [
    { type: 'map', nodeCount: 1, filler: 'x', length: 200_000 },
    // Escapes double the reply's length, so the heap has no room for it as one string.
    { type: 'map', nodeCount: 1, filler: '"', length: 150_000 },
    { type: 'set', nodeCount: 3, filler: 'x', length: 200_000 },
    { type: 'map', nodeCount: 3, filler: '€', length: 20_000 },
    { type: 'set', nodeCount: 1, filler: '€', length: 20_000 },
    { type: 'map', nodeCount: 1, filler: 'x', length: 10 },
    { type: 'map', nodeCount: 1, filler: 'x', length: 20, keys: 1000 },
    { type: 'map', nodeCount: 3, filler: 'x', length: 200_000 },
  ];
  test.each(some(rows, 2))(
    'rejects changes at its limit, and serves all data after a restart: %j',
    async ({ type, nodeCount, filler, length, keys = 1 }) => {
      const name = `${type}-${nodeCount}-${length}`;
      const ids = Array.from({ length: nodeCount }, (_, index) => `n${index}`);
      const args = ['--port', '0', '--data-dir', join(cli.folder, name), '--nodes', ids.join()];
      if (nodeCount > 1) args.push('--nats', server.url, '--cluster', name);
      const env = { NODE_OPTIONS: '--max-old-space-size=100', DATA_TYPE: type, KEYS: String(keys) };
      const startAll = () => {
        nodes = ids.map((id) => new ServiceProcess(bin, [...args, '--id', id], env));
        return Promise.all(nodes.map((node) => node.address()));
      };
      const post = async (address: string, request: string, body = {}): Promise<any> => {
        const init = { method: 'POST', body: JSON.stringify(body) };
        return (await fetch(`${address}/${request}`, init)).json();
      };

      const acknowledged: number[] = [];
      let lastId = 0;
      const fill = async (address: string) => {
        for (;;) {
          const id = ++lastId;
          const { code } = await post(address, 'add', { text: `${id} `.padEnd(length, filler) });
          if (code !== undefined) return code;
          acknowledged.push(id);
        }
      };
      const writers = (await startAll()).flatMap((address) => Array(8).fill(address));
      expect(new Set(await Promise.all(writers.map(fill)))).toEqual(new Set([14]));
      expect(acknowledged.length).toBeGreaterThan(60);
      await nodes[0]!.waitForLog(/has reached its memory limit.*max-old-space-size/);
      // In a cluster, one batch from a peer can cross both thresholds.
      if (nodeCount === 1) await nodes[0]!.waitForLog(/is close to[^]*has reached/);

      await stopAll();
      for (const address of await startAll()) {
        const countEntries = async () =>
          ((await (await fetch(`${address}/status`)).json()) as any).gossip.entries;
        await waitUntil(async () => (await countEntries()) >= acknowledged.length);
        const { texts } = await post(address, 'read');
        const stored = texts.map((text: string) => Number.parseInt(text));
        expect(stored.toSorted().join()).toBe(acknowledged.toSorted().join());
        expect(await post(address, 'add', { text: '0' })).toMatchObject({ code: 14 });
      }
    },
    600_000,
  );
});
