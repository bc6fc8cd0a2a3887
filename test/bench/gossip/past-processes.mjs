// `npm run bench -- past-processes` compares writes after 3,000 past processes with writes after three.
// Requires nats-server.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { sharedCounters, sharedMap } from 'maelstate/gossip';
import { serve } from 'maelstate/service';
import { alternate, formatRatio, median, printTable } from '../support/compare.mjs';
import { startNats } from '../support/nats-server.mjs';

const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 5);
const WRITES = 2000;
const [FEW, MANY] = [3, 3000];

/** Each past process has written the key that the benchmark writes. */
const services = {
  set: { define: sharedMap, kind: 'shared-map', getWrite: () => ['key', 1] },
  add: {
    define: sharedCounters,
    kind: 'shared-counters',
    getWrite: (origin) => [['key', `${origin}/0`], 1],
  },
};

const folder = mkdtempSync(join(tmpdir(), 'past-processes-'));
const server = await startNats(folder);
const connection = await connect({ servers: server.url });

/** Starts a hub and a follower, from a stream to which `count` other processes have written. */
async function startCluster(method, count) {
  const { define, kind, getWrite } = services[method];
  const cluster = `${method}${count}`;
  const start = () => serve(define(), { nats: server.url, cluster, nodes: 'auto', log() {} });
  await (await start()).close();
  const ranges = Array.from({ length: count }, (_, index) => {
    const origin = `past${index}:1:1`;
    return { origin, upTo: 1, values: [{ time: 1, by: origin, writes: [getWrite(origin)] }] };
  });
  const batch = { format: 2, kind, valueType: 'map', at: Date.now(), ranges };
  await connection.request(`maelstate.${cluster}.all.stored.entries`, JSON.stringify(batch));
  return { hub: await start(), follower: await start() };
}

/** Returns the CPU time of both processes per write, in milliseconds. */
async function measure(service, method) {
  const start = process.cpuUsage();
  for (let index = 0; index < WRITES; index++) await service[method]('key', index);
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000 / WRITES;
}

try {
  const rows = [['', `after ${FEW}`, `after ${MANY}`, 'ratio']];
  for (const method of Object.keys(services)) {
    const [few, many] = [await startCluster(method, FEW), await startCluster(method, MANY)];
    for (const role of ['hub', 'follower']) {
      const times = await alternate(
        { few: () => measure(few[role], method), many: () => measure(many[role], method) },
        ROUNDS,
      );
      const medians = [times.few, times.many].map((each) => `${median(each).toFixed(3)} ms`);
      rows.push([`${method} on a ${role}`, ...medians, formatRatio(times.many, times.few)]);
    }
    await Promise.all([few, many].flatMap(Object.values).map((service) => service.close()));
  }
  printTable(rows);
} finally {
  await connection.close();
  server.child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
