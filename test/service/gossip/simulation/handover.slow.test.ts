import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { Build, SMALL_BATCHES, WITHOUT_COPIES } from './sandbox.ts';
import type { ProcessOptions, SimulatedProcess } from './simulated-process.ts';
import { World } from './world.ts';

// The backlog of copies has its real size, which these narrow links would need minutes for.
const build = new Build(undefined, [...SMALL_BATCHES, WITHOUT_COPIES]);
let world: World;
beforeEach(() => void (world = new World(build)));
afterEach(() => world.end());

const IDS = ['n0', 'n1', 'n2'];

/** Stops processes at the same time, and returns how many seconds that took. */
async function stop(...processes: SimulatedProcess[]): Promise<number> {
  const startedAt = world.scheduler.time;
  await world.scheduler.settle(Promise.all(processes.map((process) => process.stop())));
  return (world.scheduler.time - startedAt) / 1000;
}

async function writeKeys(process: SimulatedProcess, count: number): Promise<void> {
  for (let key = 0; key < count; key++) await process.put({ [key]: 'x'.repeat(1000) });
}

function cutFor(process: SimulatedProcess, ms: number): void {
  process.cut();
  world.scheduler.after(ms, () => (process.isCut = false));
}

describe.each(['open', 'fixed'])('a process with %s membership that stops', (membership) => {
  async function startCluster(size: number, options?: ProcessOptions) {
    for (const id of IDS.slice(0, size))
      await world.join({ ...options, serve: membership === 'open' ? {} : { id, nodes: IDS } });
    await world.run(10_000);
    return world.processes as [SimulatedProcess, SimulatedProcess, SimulatedProcess];
  }

  test.each(['hub', 'follower'])(
    'waits as long as its backlog is arriving, as a %s',
    async (role) => {
      const [first, second] = await startCluster(2, { bytesPerMs: 20 });
      const [leaver, peer] = role === 'hub' ? [first, second] : [second, first];
      await writeKeys(leaver, 200);
      expect(await stop(leaver)).toBeGreaterThan(8);
      expect(await peer.readKeys()).toHaveLength(200);
    },
  );

  test('waits as long as the state of its map is arriving', async () => {
    const [peer, leaver] = await startCluster(2, { bytesPerMs: 20, heapBytes: 8.5e7 });
    peer.cut();
    await writeKeys(leaver, 200);
    for (const length of [...Array(200).fill(9000), 1])
      await leaver.put({ 0: '\u0100'.repeat(length) });
    await world.run(10_000);
    let hasSentState = false;
    world.nats.onPublish = (_, data) => (hasSentState ||= data.includes('"mapState"'));
    peer.isCut = false;
    expect([(await stop(leaver)) > 8, hasSentState]).toEqual([true, true]);
    expect(await peer.readKeys()).toHaveLength(200);
  });

  test('waits as long as one large value is being uploaded', async () => {
    const [peer, leaver] = await startCluster(2);
    leaver.bytesPerMs = 1500;
    await leaver.put({ large: 'x'.repeat(6e6) });
    expect(await stop(leaver)).toBeGreaterThan(3.5);
    expect([await peer.readKeys(), leaver.loss]).toEqual([['large'], undefined]);
  });

  test('fails 30 seconds after its handover last advanced', async () => {
    const [peer, leaver] = await startCluster(2, { bytesPerMs: 20 });
    await writeKeys(leaver, 200);
    world.scheduler.after(5000, () => peer.pause());
    expect(Math.round(await stop(leaver))).toBe(35);
    expect(leaver.loss).toMatch(/No peer has confirmed \d+ writes .* no progress for 30 seconds/);
  });

  // A frozen connection holds a fixed ID for longer than a stop waits.
  const faults = membership === 'open' ? ['clogged', 'frozen'] : ['clogged'];
  test.each(faults)('replaces a connection that is %s', async (fault) => {
    const [peer, leaver] = await startCluster(2, { bytesPerMs: 20 });
    if (fault === 'frozen') world.nats.freeze(leaver);
    else {
      const { node } = await leaver.getStatus();
      world.nats.redeliver(`maelstate.default.${node}.copies`, Buffer.from('{}'.padEnd(1e6)));
    }
    await leaver.put({ last: 1 });
    await stop(leaver);
    expect([await peer.readKeys(), leaver.loss]).toEqual([['last'], undefined]);
  });

  test('fails if NATS hangs', async () => {
    const [, leaver] = await startCluster(2);
    world.nats.fail('hung');
    await leaver.put({ last: 1 });
    expect(await stop(leaver)).toBeLessThan(31);
    expect(leaver.loss).toContain('No peer has confirmed 1 write ');
  });

  test('waits for a paused peer, and passes its writes to a new process', async () => {
    const [paused, leaver] = await startCluster(2);
    paused.pause();
    await leaver.put({ last: 1 });
    const stopping = stop(leaver);
    world.scheduler.after(15_000, () =>
      world.start({ serve: membership === 'open' ? {} : { id: 'n2', nodes: IDS } }),
    );
    expect([(await stopping) > 15, leaver.loss]).toEqual([true, undefined]);
    expect(await world.processes[2]!.readKeys()).toEqual(['last']);
  });

  test.each([undefined, '>'])(
    'succeeds together with the other last process, alongside a subscriber to %s',
    async (subject) => {
      const [first, second, dead] = await startCluster(3);
      if (subject) world.nats.addMonitor(subject);
      dead.kill();
      await first.put({ last: 1 });
      expect(await stop(first, second)).toBeLessThan(10);
      expect([first.loss, second.loss]).toEqual([undefined, undefined]);
    },
  );

  test('waits for its only peer to reconnect', async () => {
    const [peer, leaver] = await startCluster(2);
    cutFor(peer, membership === 'open' ? 2000 : 700);
    await leaver.put({ last: 1 });
    await stop(leaver);
    expect([await peer.readKeys(), leaver.loss]).toEqual([['last'], undefined]);
  });

  test('waits for a peer to reconnect if the other peer stops too', async () => {
    const [first, second, survivor] = await startCluster(3);
    cutFor(survivor, 700);
    await first.put({ last: 1 });
    await stop(first, second);
    expect(await survivor.readKeys()).toEqual(['last']);
  });

  test("doesn't wait for a dead peer if another peer stays", async () => {
    const [first, second, dead] = await startCluster(3);
    dead.kill();
    await first.put({ last: 1 });
    expect(await stop(first)).toBeLessThan(0.5);
    expect(await second.readKeys()).toEqual(['last']);
  });
});

test('a process that stops waits for a peer that it forgot during a partition', async () => {
  const [peer, leaver] = [await world.join(), await world.join()];
  cutFor(peer, 31_000);
  await world.run(30_000);
  expect(leaver.grep(/was forgotten/)).toHaveLength(1);
  await leaver.put({ last: 1 });
  await stop(leaver);
  expect(await peer.readKeys()).toEqual(['last']);
});

test('the last process stops immediately if its peers have announced their departure', async () => {
  const [first, last] = [await world.join(), await world.join()];
  await first.put({ key: 1 });
  await stop(first);
  await world.run(10);
  expect(await stop(last)).toBeLessThan(0.1);
});

describe.each([
  ['the only node of a fixed list', { serve: { nodes: ['n0'] } }],
  ['the only open node', {}],
])('%s, when it stops during an outage of NATS,', (_, options) => {
  async function stopDuringOutage(outageMs: number, signal?: AbortSignal) {
    world = new World(build, { jetstream: 'working' });
    const leaver = await world.join(options);
    cutFor(leaver, outageMs);
    await world.run(50);
    await leaver.put({ key: 1 });
    const stopped = leaver.stop(signal);
    await world.run(50);
    expect(leaver.grep(/No peer has confirmed 1 write .* waits/)).toHaveLength(1);
    await world.scheduler.settle(stopped);
    return { keys: await (await world.join(options)).readKeys(), loss: leaver.loss };
  }

  test('stores its writes if NATS returns', async () => {
    expect(await stopDuringOutage(25_000)).toEqual({ keys: ['key'], loss: undefined });
  });

  test('fails otherwise', async () => {
    const loss = expect.stringContaining('no progress for 30 seconds');
    expect(await stopDuringOutage(35_000)).toEqual({ keys: [], loss });
  });

  test('fails early if its signal aborts', async () => {
    const loss = expect.stringContaining('signal');
    expect(await stopDuringOutage(2000, AbortSignal.abort())).toEqual({ keys: [], loss });
  });
});

test.each(['down', 'full'] as const)(
  "processes that stop together while JetStream is %s don't rely on each other",
  async (mode) => {
    world = new World(build, { jetstream: 'working' });
    const processes = [await world.join(), await world.join()];
    world.nats.jetstream.mode = mode;
    await processes[0]!.put({ key: 1 });
    await world.run(1000);
    await stop(...processes);
    expect(processes.map(({ loss }) => typeof loss)).toEqual(['string', 'string']);
  },
);
