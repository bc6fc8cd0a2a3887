import { expect, jest, test } from '@jest/globals';
import { headers as createHeaders } from '@nats-io/transport-node';
import {
  mergeMapState,
  parseStreamedState,
} from '../../../src/replication/gossip/crdts/map-state.ts';
import { covers } from '../../../src/replication/gossip/crdts/replicated-log.ts';
import {
  lastWriterWins,
  type MapLog,
  raiseToClock,
} from '../../../src/replication/gossip/crdts/replicated-values.ts';
import { createLogExport } from '../../../src/replication/gossip/storage/log-export.ts';
import { FullError, JetStream } from '../../../src/service/gossip/stream/jetstream.ts';
import { StreamReader } from '../../../src/service/gossip/stream/stream-reader.ts';
import { StreamWriter } from '../../../src/service/gossip/stream/stream-writer.ts';
import { runs } from '../../support/runs.ts';
import { createRandom } from './simulation/random.ts';
import { SimulatedJetStream } from './simulation/simulated-jetstream.ts';
import { encodeCopy, getCopySubject } from '../../../src/service/gossip/stream/format.ts';

const map = lastWriterWins<string>();

/** Returns the node, reader, and writer of a new process. */
function connect(server: SimulatedJetStream, request: Function, maxPayload = 1600) {
  const connection = { request, info: { jetstream: true, max_payload: maxPayload } };
  const wire = { cluster: 'test', connection, createHeaders, partitions: {} } as any;
  const stream = new JetStream(wire);
  const node = {
    log: map.nothing as MapLog,
    owner: { kind: 'map', valueType: 'map' },
    logExport: createLogExport(map),
    getLog: () => node.log,
    isShuttingDown: () => false,
    hasOldPeer: (): boolean => false,
    merge: ({ state, ranges }: any) =>
      void (node.log = state
        ? mergeMapState(node.log, parseStreamedState(state)!)
        : node.log.merge(ranges)),
  };
  const reader = new StreamReader(stream, node);
  /** Publishes a copy, and calls `pause` between its pieces. Returns whether the stream has all. */
  async function post(range: any, pause = async () => {}) {
    const { name, chunks } = encodeCopy(node.owner, range, wire);
    let isStored = true;
    for (const chunk of chunks) {
      const [header, data] =
        'header' in chunk ? [`Maelstate-Part: ${chunk.header}`, chunk.data] : ['', chunk];
      const subject = getCopySubject('test', 'stored', name);
      if ('error' in (server.handle(subject, header, Buffer.from(data)) as object))
        isStored = false;
      await pause();
    }
    return isStored;
  }
  return { node, reader, post, writer: new StreamWriter(stream, node, reader) };
}

/** Runs processes that append, post, compact, delete, and fail, with their requests in a random order. */
async function run(seed: number, acceptsEveryCheckpoint = false, isLargeMap = false) {
  const random = createRandom(seed);
  const server = Object.assign(new SimulatedJetStream('working'), { acceptsEveryCheckpoint });
  server.messages = [];
  if (isLargeMap) server.capacity = random.int(400_000, 2_000_000);
  const seen = { additions: 0, full: 0 };
  async function pause() {
    for (let turns = random.int(0, random.chance(0.05) ? 3000 : 20); turns > 0; turns--)
      await undefined;
  }

  function createProcess(failureRate: number) {
    async function request(subject: string, data: Buffer, { headers }: any) {
      const handle = () => server.handle(subject, String(headers ?? ''), Buffer.from(data));
      const response = pause().then(handle);
      // A request that times out can still take effect later.
      if (random.chance(failureRate)) throw new Error('timeout');
      const body = await response.finally(pause);
      if (subject.endsWith('.checkpoint') && data.includes('additions')) seen.additions++;
      return { json: () => body };
    }
    return connect(server, request, isLargeMap ? 40_000 : 1600);
  }

  /** Each write has its own key, and every fourth one also deletes the previous key of its origin. */
  const stored: Record<string, number> = {};
  async function verify(): Promise<void> {
    const [required, { node, reader }] = [{ ...stored }, createProcess(0)];
    await reader.read();
    if (!covers(node.log, required)) throw new Error('A new process lacks stored entries');
    const expected = Object.entries(node.log.version()).flatMap(([origin, count]) =>
      Array.from({ length: count }, (_, index) => index + 1)
        .filter((number) => number % 4 !== 3 || number === count)
        .map((number) => `${origin}/${number}`),
    );
    expect(Object.keys(node.log.values.toObject()).toSorted()).toEqual(expected.toSorted());
  }

  async function work(name: string): Promise<void> {
    for (let life = 0; life < 3; life++) {
      const [{ node, reader, writer, post }, origin] = [createProcess(1 / 100), `${name}:${life}`];
      for (let upTo = 1; upTo <= 8; upTo++) {
        const length = random.chance(isLargeMap ? 0.4 : 0.07) ? (isLargeMap ? 30_000 : 1200) : 20;
        const change = { [`${origin}/${upTo}`]: 'x'.repeat(length) };
        if (upTo % 4 === 0) change[`${origin}/${upTo - 1}`] = undefined!;
        const range = { origin, upTo, values: [map.entryOf(node.log, change, origin)!] };
        node.log = node.log.merge([range]);
        if (random.chance(0.1)) node.log = node.log.dropThrough(node.log.version());
        if (reader.view && random.chance(0.5)) {
          if ((await post(range)) && (stored[origin] ?? 0) === upTo - 1) stored[origin] = upTo;
          continue;
        }
        try {
          if (!reader.view || random.chance(0.3)) await reader.read();
          await writer.append();
          stored[origin] = upTo;
          if (random.chance(0.3)) await writer.compact(() => true);
          await writer.purgeReplaced();
          await writer.reserve();
        } catch (error) {
          if (error instanceof FullError) seen.full++;
          else if ((error as Error).message !== 'timeout') throw error;
        }
        if (random.chance(0.25)) await verify();
      }
    }
  }
  await Promise.all(['a', 'b', 'c'].map(work));
  await verify();
  return { ...seen, rejected: server.checkpoints.rejected };
}

const seeds = Array.from({ length: runs(10, 500) }, (_, index) => index + 1);

test('a stream keeps every stored entry while processes write checkpoints concurrently and fail', async () => {
  let rejected = 0;
  for (const seed of seeds) rejected += (await run(seed)).rejected;
  expect(rejected).toBeGreaterThan(seeds.length);
});

test('a stream keeps every stored entry while it fills up with large values', async () => {
  const results = [];
  for (const seed of seeds) results.push(await run(seed, false, true));
  expect(results.some(({ additions }) => additions > 0)).toBe(true);
  expect(results.some(({ full }) => full > 0)).toBe(true);
});

test('a stream loses entries if the server accepts every checkpoint', async () => {
  const runAll = async () => {
    for (let seed = 1; seed <= 100; seed++) await run(seed, true);
  };
  await expect(runAll()).rejects.toThrow(/lacks stored entries|is damaged/);
});

test("a stream doesn't grow if each write needs a checkpoint", async () => {
  const server = new SimulatedJetStream('working');
  server.messages = [];
  const { node, reader, writer } = connect(server, async (subject: string, data: Buffer) => {
    const body = server.handle(subject, '', Buffer.from(data));
    return { json: () => body };
  });
  await reader.read();
  for (let upTo = 1; upTo <= 20; upTo++) {
    const entry = map.entryOf(node.log, { key: 'x'.repeat(24_000) }, 'a:0')!;
    node.log = node.log.merge([{ origin: 'a:0', upTo, values: [entry] }]);
    await writer.append();
  }
  expect(server.messages.length).toBeLessThan(40);
});

test("a map's checkpoint is due after 15,000 entries, even if the writer hasn't read them back", async () => {
  const server = new SimulatedJetStream('working');
  server.messages = [];
  const request = async (subject: string, data: Buffer) => {
    const body = server.handle(subject, '', Buffer.from(data));
    return { json: () => body };
  };
  const { node, reader, writer, post } = connect(server, request, 1e6);
  await reader.read();
  async function write(count: number) {
    const entry = map.entryOf(node.log, { key: 'value' }, 'a:0')!;
    const range = { origin: 'a:0', upTo: node.log.size + count, values: Array(count).fill(entry) };
    node.log = node.log.merge([range]);
    await post(range);
    await writer.append();
    return writer.isCheckpointDue(true);
  }
  expect([await write(15_000), await write(1)]).toEqual([false, true]);
  await writer.compact(() => true);
  expect(await write(1)).toBe(false);
});

function startServer() {
  const server = new SimulatedJetStream('working');
  server.messages = [];
  const request = async (subject: string, data: Buffer, { headers }: any) => {
    const body = server.handle(subject, String(headers ?? ''), Buffer.from(data));
    return { json: () => body };
  };
  return { server, request };
}

test('checkpoints between the pieces of a large write replace none of them', async () => {
  const { server, request } = startServer();
  const [{ post }, hub, heir] = [1, 2, 3].map(() => connect(server, request));
  const values = [map.entryOf(map.nothing, { key: 'x'.repeat(3000) }, 'a:0')!];
  await post({ origin: 'a:0', upTo: 1, values }, async () => {
    for (const _ of [1, 2]) await hub.writer.compact(() => hub.node.log.size === 0);
    await hub.writer.purgeReplaced();
  });
  await heir.reader.read();
  expect([server.checkpoints.accepted, heir.node.log.size]).toEqual([6, 1]);
});

test('an old value gets one erasure, even if checkpoints without filler have replaced it', async () => {
  const { server, request } = startServer();
  const { node, reader, writer } = connect(server, request, 1e6);
  const entry = map.entryOf(raiseToClock(node.log, Date.now), { key: 'secret' }, 'a:0')!;
  node.log = node.log.merge([{ origin: 'a:0', upTo: 1, values: [entry] }]);
  await reader.read();
  await writer.append();
  const countFiller = () =>
    server.messages!.filter(({ subject }) => subject.endsWith('filler')).length;
  await writer.compact(() => true);
  await writer.purgeReplaced();
  expect([countFiller(), writer.isCheckpointDue(true)]).toEqual([0, false]);

  expect(reader.view!.staleAt).toBeLessThanOrEqual(Date.now());
  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  expect(writer.isCheckpointDue(true)).toBe(true);
  // A stop interrupts the filler, and leaves the erasure due.
  node.isShuttingDown = () => countFiller() === 2;
  await writer.compact(() => !node.isShuttingDown());
  expect([countFiller(), writer.isCheckpointDue(true)]).toEqual([2, true]);

  node.isShuttingDown = () => false;
  await writer.compact(() => true);
  clock.mockRestore();
  expect([countFiller(), reader.view!.staleAt]).toEqual([19, Infinity]);
  await writer.purgeReplaced();
  expect(countFiller()).toBe(0);
});

/** Returns a hub that writes like a service: it publishes each change, and then syncs the stream. */
async function startHub(capacity: number) {
  const { server, request } = startServer();
  server.capacity = capacity;
  const hooks = { onRequest(_subject: string) {} };
  const send = (subject: string, data: Buffer, options: object) => {
    hooks.onRequest(subject);
    return request(subject, data, options);
  };
  const { node, reader, writer, post } = connect(server, send, 200_000);
  async function change(values: Record<string, string | undefined>) {
    const entry = map.entryOf(raiseToClock(node.log, Date.now), values as any, 'a:0')!;
    const range = { origin: 'a:0', upTo: node.log.count('a:0') + 1, values: [entry] };
    node.log = node.log.merge([range]);
    await post(range);
  }
  /** Returns whether the stream has every entry. */
  async function sync() {
    try {
      await reader.read();
      await writer.append();
      if (writer.isCheckpointDue(true)) await writer.compact(() => true);
    } catch (error) {
      if (!(error instanceof FullError)) throw error;
    }
    await writer.purgeReplaced();
    await writer.reserve();
    return writer.countMissing() === 0;
  }
  async function listStoredKeys() {
    const heir = connect(server, request, 200_000);
    await heir.reader.read();
    return Object.keys(heir.node.log.values.toObject());
  }
  await sync();
  return { server, node, hooks, change, sync, listStoredKeys };
}

test.each([
  { kept: 0, isBurst: true },
  { kept: 0, isBurst: false },
  { kept: 30, isBurst: false },
])('a full stream recovers when its data has shrunk: %j', async ({ kept, isBurst }) => {
  const { change, sync, listStoredKeys } = await startHub(5e6);
  for (let index = 0; index < 120; index++) {
    await change({ [index]: 'x'.repeat(50_000) });
    if (!isBurst) await sync();
  }
  expect(await sync()).toBe(false);
  for (let index = kept; index < 120; index++) await change({ [index]: undefined });
  expect(await sync()).toBe(true);
  expect(await listStoredKeys()).toHaveLength(kept);
});

test("a full stream recovers although a killed writer's parts have taken its reserve", async () => {
  const { server, change, sync, listStoredKeys } = await startHub(1e6);
  const reserve = server.messages!.filter(({ subject }) => subject.endsWith('reserve'));
  for (const part of reserve.slice(1)) part.subject = 'maelstate.test.all.stored.parts.killed';
  while (server.bytes <= server.capacity) await change({ key: 'x'.repeat(10_000) });
  await change({ key: 'x'.repeat(40_000), last: 'x' });
  expect([await sync(), await sync(), await sync()]).toEqual([false, false, true]);
  expect(await listStoredKeys()).toEqual(['key', 'last']);
});

test.each([false, true])(
  'a large value causes a checkpoint only beside an old peer: %s',
  async (isOld) => {
    const { server, node, hooks, change, sync, listStoredKeys } = await startHub(Infinity);
    await change({ base: 'x'.repeat(2e6) });
    await sync();
    node.hasOldPeer = () => isOld;
    let parts = 0;
    hooks.onRequest = (subject) => void (parts += Number(subject.includes('.parts.')));
    await change({ large: 'x'.repeat(150_000) });
    await change({ later: 'x' });
    await sync();
    expect(parts).toBe(isOld ? 23 : 2);
    server.messages = server.messages!.filter(({ subject }) => !subject.includes('.copies.'));
    expect(await listStoredKeys()).toEqual(['base', 'large', 'later']);

    node.hasOldPeer = () => true;
    await sync();
    expect(
      server.messages!.findLast(({ subject }) => subject.endsWith('checkpoint'))!.data.toString(),
    ).toContain('"format":2');
  },
);
