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
import { JetStream } from '../../../src/service/gossip/stream/jetstream.ts';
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
  const wire = { cluster: 'test', connection, createHeaders } as any;
  const stream = new JetStream(wire);
  const node = {
    log: map.nothing as MapLog,
    owner: { kind: 'map', valueType: 'map' },
    logExport: createLogExport(map),
    getLog: () => node.log,
    isShuttingDown: () => false,
    merge: ({ state, ranges }: any) =>
      void (node.log = state
        ? mergeMapState(node.log, parseStreamedState(state)!)
        : node.log.merge(ranges)),
  };
  const reader = new StreamReader(stream, node);
  /** Publishes a copy, and calls `pause` between its pieces. */
  async function post(range: any, pause = async () => {}) {
    const { name, chunks } = encodeCopy(node.owner, range, wire);
    for (const chunk of chunks) {
      const [header, data] =
        'header' in chunk ? [`Maelstate-Part: ${chunk.header}`, chunk.data] : ['', chunk];
      server.handle(getCopySubject('test', 'stored', name), header, Buffer.from(data));
      await pause();
    }
  }
  return { node, reader, post, writer: new StreamWriter(stream, node, reader) };
}

/** Runs processes that append, post, compact, delete, and fail, with their requests in a random order. */
async function run(seed: number, acceptsEveryCheckpoint = false) {
  const random = createRandom(seed);
  const server = Object.assign(new SimulatedJetStream('working'), { acceptsEveryCheckpoint });
  server.messages = [];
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
      return { json: () => body };
    }
    return connect(server, request);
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
        const isLarge = random.chance(0.07);
        const change = { [`${origin}/${upTo}`]: 'x'.repeat(isLarge ? 1200 : 20) };
        if (upTo % 4 === 0) change[`${origin}/${upTo - 1}`] = undefined!;
        const range = { origin, upTo, values: [map.entryOf(node.log, change, origin)!] };
        node.log = node.log.merge([range]);
        if (random.chance(0.1)) node.log = node.log.dropThrough(node.log.version());
        if (reader.view && random.chance(0.5)) {
          await post(range);
          if ((stored[origin] ?? 0) === upTo - 1) stored[origin] = upTo;
          continue;
        }
        try {
          if (!reader.view || random.chance(0.3)) await reader.read();
          await writer.append();
          stored[origin] = upTo;
          if (random.chance(0.3)) await writer.compact(() => true);
          await writer.purgeReplaced();
        } catch (error) {
          if ((error as Error).message !== 'timeout') throw error;
        }
        if (random.chance(0.25)) await verify();
      }
    }
  }
  await Promise.all(['a', 'b', 'c'].map(work));
  await verify();
  return server.checkpoints.rejected;
}

const seeds = Array.from({ length: runs(10, 500) }, (_, index) => index + 1);

test('a stream keeps every stored entry while processes write checkpoints concurrently and fail', async () => {
  let rejected = 0;
  for (const seed of seeds) rejected += await run(seed);
  expect(rejected).toBeGreaterThan(seeds.length);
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
