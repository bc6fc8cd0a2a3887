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
    expect([await peer.readKeys(), leaver.grep(/No peer/)]).toEqual([['large'], []]);
  });

  test('gives up 3 seconds after its handover last advanced', async () => {
    const [peer, leaver] = await startCluster(2, { bytesPerMs: 20 });
    await writeKeys(leaver, 200);
    world.scheduler.after(5000, () => peer.pause());
    expect(Math.round(await stop(leaver))).toBe(8);
    expect(leaver.grep(/No peer has confirmed/)).toHaveLength(1);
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
    expect([await peer.readKeys(), leaver.grep(/No peer/)]).toEqual([['last'], []]);
  });

  test('reconnects only once if NATS hangs', async () => {
    const [, leaver] = await startCluster(2);
    world.nats.fail('hung');
    await leaver.put({ last: 1 });
    expect(await stop(leaver)).toBeLessThan(7.5);
    expect(leaver.grep(/No peer has confirmed/)).toHaveLength(1);
  });

  test('waits for its only peer to reconnect', async () => {
    const [peer, leaver] = await startCluster(2);
    cutFor(peer, membership === 'open' ? 2000 : 700);
    await leaver.put({ last: 1 });
    await stop(leaver);
    expect([await peer.readKeys(), leaver.grep(/No peer/)]).toEqual([['last'], []]);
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

describe('the only node of a fixed list that stops during an outage of NATS', () => {
  const options = { serve: { nodes: ['n0'] } };
  async function stopDuringOutage(outageMs: number) {
    world = new World(build, { jetstream: 'working' });
    const leaver = await world.join(options);
    cutFor(leaver, outageMs);
    await world.run(50);
    await leaver.put({ key: 1 });
    expect(await stop(leaver)).toBeLessThan(4);
    const keys = await (await world.join(options)).readKeys();
    return { keys, hasWarned: leaver.grep(/No peer has confirmed.* are lost/).length > 0 };
  }

  test('stores its writes if NATS returns', async () => {
    expect(await stopDuringOutage(1000)).toEqual({ keys: ['key'], hasWarned: false });
  });

  test('warns otherwise', async () => {
    expect(await stopDuringOutage(60_000)).toEqual({ keys: [], hasWarned: true });
  });
});
