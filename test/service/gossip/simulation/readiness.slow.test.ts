import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Build, SMALL_BATCHES } from './sandbox.ts';
import type { ProcessOptions, SimulatedProcess } from './simulated-process.ts';
import { World } from './world.ts';

const build = new Build(undefined, SMALL_BATCHES);
let world: World;
beforeEach(() => void (world = new World(build)));
afterEach(() => world.end());

const IDS = ['n0', 'n1', 'n2'];
const KEY_COUNT = 200;

/** Returns what a process has when it first becomes ready, and whether it has warned. */
async function whenReady(process: SimulatedProcess) {
  await world.waitUntil(() => process.service);
  const hasData = (await process.readKeys()).length === KEY_COUNT;
  expect(await process.isReady()).toBe(true);
  return { hasData, hasWarned: process.grep(/without having caught up/).length > 0 };
}

const COMPLETE = { hasData: true, hasWarned: false };
const GAVE_UP = { hasData: false, hasWarned: true };

describe.each(['open', 'fixed'])('a new process with %s membership', (membership) => {
  let source: SimulatedProcess;

  function start(options?: ProcessOptions) {
    const serve = membership === 'open' ? {} : { id: IDS[world.processes.length]!, nodes: IDS };
    return world.start({ serve, ...options });
  }

  // Each transfer from the source takes about 4 seconds.
  beforeEach(async () => {
    source = start({ bytesPerMs: 50 });
    await world.scheduler.settle(source.started);
    for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 'x'.repeat(1000) });
    await world.run(30_000);
  });

  test("doesn't catch up with another new process while their source reconnects", async () => {
    const [first, second] = [start(), start()];
    await world.run(1000);
    source.cut();
    world.scheduler.after(5000, () => (source.isCut = false));
    expect([await whenReady(first), await whenReady(second)]).toEqual([COMPLETE, COMPLETE]);
  });

  test('logs that it is ready only when it has the data', async () => {
    const process = start();
    await world.waitUntil(() => process.grep(/ is ready$/).length);
    expect(await process.readKeys()).toHaveLength(KEY_COUNT);
  });

  test('catches up through a new hub whose clock is behind', async () => {
    const [first, second] = [start({ skewMs: -1e6 }), start()];
    expect([await whenReady(second), await whenReady(first)]).toEqual([COMPLETE, COMPLETE]);
  });

  test('finds a peer whose round trip exceeds the first timeout', async () => {
    expect(await whenReady(start({ latencyMs: 400 }))).toEqual(COMPLETE);
  });

  test('waits for a peer that is silent for longer than the start waits', async () => {
    source.pause();
    world.scheduler.after(12_000, () => source.resume());
    expect(await whenReady(start())).toEqual(COMPLETE);
  });

  test('finds its peer after it was paused for a long time', async () => {
    const process = start({ latencyMs: 10 });
    await world.waitUntil(() => world.nats.countSubscriptions(process) > 0);
    process.pause();
    await world.run(8000);
    process.resume();
    expect(await whenReady(process)).toEqual(COMPLETE);
  });

  test('gives up 10 seconds after its last source has died', async () => {
    const process = start();
    await world.run(1000);
    source.kill();
    const waitedMs = await world.waitUntil(() => process.grep(/without having/).length);
    expect(Math.round(waitedMs / 1000)).toBe(11);
    expect(await whenReady(process)).toEqual(GAVE_UP);
  });

  test('counts those seconds from zero after an outage', async () => {
    const process = start();
    await world.run(1000);
    source.kill();
    await world.run(8000);
    world.nats.fail('stopped');
    await world.run(60_000);
    world.nats.recover();
    expect(await world.waitUntil(() => process.grep(/without having/).length)).toBeGreaterThan(
      9500,
    );
  });

  test.each([undefined, '>', 'maelstate.default.>'])(
    'waits for a paused peer, and so does the next one, alongside a subscriber to %s',
    async (subject) => {
      if (subject) world.nats.addMonitor(subject);
      const first = start();
      await world.run(subject ? 100 : 1000);
      source.pause();
      const second = start();
      await world.run(90_000);
      expect([first.service, second.service]).toEqual([undefined, undefined]);
      expect(second.grep(/is waiting for a process/)).toHaveLength(1);
      source.resume();
      expect([await whenReady(second), await whenReady(first)]).toEqual([COMPLETE, COMPLETE]);
    },
  );

  test.each([undefined, '>'])(
    "doesn't wait for other new processes, or for a subscriber to %s",
    async (subject) => {
      source.kill();
      if (subject) world.nats.addMonitor(subject);
      const processes = [start(), start()];
      expect(await world.waitUntil(() => processes.every(({ service }) => service))).toBeLessThan(
        7000,
      );
    },
  );
});

test('a new process gets a status report that exceeds max_payload', async () => {
  world = new World(build, { maxPayload: 1024 });
  const nodes = Array.from({ length: 24 }, (_, index) => `${'replica-'.repeat(5)}${index}`);
  const source = await world.join({ serve: { id: nodes[0]!, nodes } });
  for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 1 });
  expect(JSON.stringify(await source.getStatus()).length).toBeGreaterThan(1024);
  expect(await whenReady(world.start({ serve: { id: nodes[1]!, nodes } }))).toEqual(COMPLETE);
});

test('a new process waits for a paused peer although NATS still has its own earlier connection', async () => {
  const source = await world.join({ serve: { id: 'n0', nodes: IDS } });
  for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 1 });
  const options = { serve: { id: 'n1', nodes: IDS } };
  const crashed = await world.join(options);
  world.nats.freeze(crashed); // NATS keeps the subscriptions of a host that has lost power.
  crashed.kill();
  source.pause();
  world.scheduler.after(60_000, () => source.resume());
  expect(await whenReady(world.start(options))).toEqual(COMPLETE);
});

describe('a new process beside a paused peer', () => {
  async function startBesidePausedPeer(jetstream: boolean) {
    world = new World(build, { jetstream: 'working' });
    const source = await world.join({ serve: { jetstream } });
    for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 1 });
    source.pause();
    world.scheduler.after(60_000, () => source.resume());
    return whenReady(world.start());
  }

  test('starts with the data of the stream', async () => {
    expect(await startBesidePausedPeer(true)).toEqual({ hasData: true, hasWarned: true });
  });

  test("doesn't rely on a stream that it has created itself", async () => {
    expect(await startBesidePausedPeer(false)).toEqual(COMPLETE);
  });
});

describe('a data directory', () => {
  let dataDir: string;
  beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'readiness-'))));
  afterEach(() => rmSync(dataDir, { recursive: true }));

  test("isn't data until a process has been ready with it", async () => {
    const source = await world.join({ serve: { id: 'n0', nodes: IDS }, bytesPerMs: 50 });
    for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 'x'.repeat(1000) });
    await world.run(30_000);
    const options = { serve: { id: 'n1', nodes: IDS, dataDir } };
    const killed = world.start(options);
    await world.run(2000);
    killed.kill();
    const second = world.start(options);
    expect(await whenReady(second)).toEqual(COMPLETE);
    second.kill();
    source.pause();
    expect(await whenReady(world.start(options))).toEqual(COMPLETE);
  });

  test.each([['auto'], [['new']]])(
    'with only the data of another ID fails the start, with nodes %j',
    async (nodes) => {
      const start = (id: string) =>
        world.join({ serve: { id, dataDir, ...(nodes !== 'auto' && { nodes: [id] }) } });
      const old = await start('old');
      await old.put({ key: 1 });
      await world.scheduler.settle(old.stop());
      for (const _ of [1, 2]) await expect(start('new')).rejects.toThrow('set the ID to "old"');
      renameSync(join(dataDir, 'old'), join(dataDir, 'new'));
      expect(await (await start('new')).readKeys()).toEqual(['key']);
    },
  );

  test('with the data of another ID is no obstacle if that ID is listed, or a peer has data', async () => {
    const old = await world.join({ serve: { id: 'n0', nodes: IDS, dataDir } });
    await old.put({ key: 1 });
    await world.scheduler.settle(old.stop());
    const listed = await world.join({ serve: { id: 'n1', nodes: IDS, dataDir } });
    await world.scheduler.settle(listed.stop());
    await (await world.join()).put({ other: 1 });
    expect(await (await world.join({ serve: { id: 'new', dataDir } })).readKeys()).toEqual([
      'other',
    ]);
  });
});

test('a node that every peer refuses fails its start, or rejects requests while that lasts', async () => {
  const stale = await world.join({ serve: { id: 'n2', nodes: IDS } });
  stale.cut();
  const peer = await world.join({ serve: { id: 'n0', nodes: ['n0', 'n1'] } });
  const options = { serve: { id: 'n3', nodes: ['n0', 'n3'] } };
  await expect(world.join(options)).rejects.toThrow('Messages from n3 are refused by n0');
  stale.isCut = false;
  await world.waitUntil(async () => !(await stale.isReady()));
  await expect(stale.put({ key: 1 })).rejects.toMatchObject({ code: 11 });
  await world.scheduler.settle(peer.stop());
  await world.waitUntil(() => stale.isReady());
  await stale.put({ key: 1 });
});

test.each([
  ['is missing', false],
  ['lacks the writes of an outage', true],
])('a new process waits for a reconnecting peer if the stream %s', async (_, jetstream) => {
  world = new World(build, { jetstream: 'working' });
  const source = await world.join({ serve: { jetstream } });
  source.cut();
  await world.run(2000);
  for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 1 });
  world.scheduler.after(300, () => (source.isCut = false));
  expect(await whenReady(world.start())).toEqual(COMPLETE);
});

describe.each(['open', 'fixed'])(
  'a process with %s membership that waits for JetStream',
  (membership) => {
    const getOptions = (id: string) => ({ serve: membership === 'open' ? {} : { id, nodes: IDS } });
    let source: SimulatedProcess;
    let process: SimulatedProcess;

    beforeEach(async () => {
      world = new World(build, { jetstream: 'working' });
      source = await world.join({ ...getOptions('n0'), bytesPerMs: 50 });
      for (let key = 0; key < KEY_COUNT; key++) await source.put({ [key]: 'x'.repeat(1000) });
      await world.run(30_000);
      world.nats.jetstream.mode = 'down';
      source.cut();
      process = world.start(getOptions('n1'));
      await world.run(30_000);
      source.isCut = false;
    });

    test('catches up with a ready peer that appears later', async () => {
      expect(process.service).toBeUndefined();
      expect(await whenReady(process)).toEqual(COMPLETE);
    });

    test('waits for JetStream again if that peer dies first', async () => {
      await world.run(2500);
      source.kill();
      await world.run(30_000);
      expect(await process.isReady()).toBe(false);
      world.nats.jetstream.mode = 'working';
      expect((await whenReady(process)).hasData).toBe(true);
    });
  },
);
