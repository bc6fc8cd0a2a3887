import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { runs } from '../../../support/runs.ts';
import { Build } from './sandbox.ts';
import { SERVER_FAULTS, type ServerFault } from './simulated-nats.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import { World } from './world.ts';

const build = new Build();
let world: World;
beforeEach(() => void (world = new World(build)));
afterEach(() => world.end());

const IDS = ['n0', 'n1', 'n2'];
const OUTAGE_MINUTES = runs(3, 60);

const CAUSES: Record<ServerFault, RegExp> = {
  stopped: /Disconnected from NATS \(127\.0\.0\.1:4222\)/,
  'stopped behind a proxy': /Disconnected from NATS \(127\.0\.0\.1:4222\)/,
  'stopped behind a silent proxy': /Disconnected from NATS \(127\.0\.0\.1:4222\)/,
  hung: /does not respond/,
  'wrong password': /Authorization Violation/,
  'subscriptions denied': /Permissions Violation for Subscription/,
  'publishing denied': /Permissions Violation for Publish/,
  'subscriptions limited': /maximum subscriptions exceeded/,
};

const hasKey = async (process: SimulatedProcess, key: string) =>
  (await process.readKeys()).includes(key);

describe.each(['open', 'fixed'])('a gossip cluster with %s membership', (membership) => {
  const getOptions = (id: string) => (membership === 'open' ? {} : { serve: { id, nodes: IDS } });

  async function startCluster(size = 3) {
    for (const id of IDS.slice(0, size)) await world.join(getOptions(id));
    await world.run(10_000);
    return world.processes as [SimulatedProcess, SimulatedProcess, SimulatedProcess];
  }

  test.each(SERVER_FAULTS)(
    'serves locally, logs the cause once, and leaks nothing: %s',
    async (fault) => {
      const processes = await startCluster();
      const countResources = () =>
        processes.flatMap((each) => [each.sockets.size, world.nats.countSubscriptions(each)]);
      const [resources, timerCount] = [countResources(), processes[0].timers.size];
      for (const { logs } of processes) logs.length = 0;
      world.nats.fail(fault);
      for (let minute = 0; minute < OUTAGE_MINUTES; minute++) {
        await world.run(60_000);
        for (const process of processes) {
          await process.put({ [`${process.name}/${minute}`]: 1 });
          expect(await hasKey(process, `${process.name}/${minute}`)).toBe(true);
          expect([await process.isReady(), await process.getMetric('nats_disconnected')]).toEqual([
            true,
            1,
          ]);
          expect(process.sockets.size).toBeLessThanOrEqual(1);
          expect(process.timers.size).toBeLessThanOrEqual(timerCount + 3);
        }
      }
      for (const process of processes) {
        expect(process.grep(CAUSES[fault])).toHaveLength(1);
        expect(process.grep(/NATS/).length).toBeLessThanOrEqual(2);
      }

      world.nats.recover();
      await world.run(10_000);
      for (const process of processes) {
        expect(await process.readKeys()).toHaveLength(3 * OUTAGE_MINUTES);
        expect([process.failure, await process.getMetric('nats_disconnected')]).toEqual([
          undefined,
          0,
        ]);
      }
      expect(countResources().filter((count, index) => count > resources[index]!)).toEqual([]);
    },
  );

  test.each(SERVER_FAULTS)(
    'hands over its writes if NATS returns during a stop: %s',
    async (fault) => {
      const [first, second] = await startCluster(2);
      world.nats.fail(fault);
      await world.waitUntil(() => second.getMetric('nats_disconnected'));
      await second.put({ last: 1 });
      world.scheduler.after(1000, () => world.nats.recover());
      await world.scheduler.settle(second.stop());
      expect([await hasKey(first, 'last'), second.loss]).toEqual([true, undefined]);
    },
  );

  test('hands over to a peer that reconnects later than two processes that stop', async () => {
    const [first, second, survivor] = await startCluster();
    world.nats.fail('stopped');
    survivor.cut();
    await first.put({ last: 1 });
    world.scheduler.after(200, () => world.nats.recover());
    world.scheduler.after(1200, () => (survivor.isCut = false));
    await world.scheduler.settle(Promise.all([first.stop(), second.stop()]));
    expect(await hasKey(survivor, 'last')).toBe(true);
  });

  test('fails its stop after 30 seconds if NATS stays down', async () => {
    const [first] = await startCluster(2);
    world.nats.fail('stopped');
    await first.put({ last: 1 });
    await world.scheduler.settle(first.stop(), 31_000);
    expect(first.loss).toContain('No peer has confirmed');
  });

  test("doesn't wait for NATS if a peer has confirmed every write", async () => {
    const [, leaver] = await startCluster(2);
    await leaver.put({ old: 1 });
    await world.run(3000);
    world.nats.fail('stopped');
    await world.run(100);
    await world.scheduler.settle(leaver.stop(), 4000);
    expect(leaver.loss).toBeUndefined();
  });

  test('replaces a dead connection whose buffer never drains, repeatedly', async () => {
    const [first, second] = await startCluster(2);
    for (const key of ['a', 'b', 'c']) {
      world.nats.freeze(first);
      await first.put({ [key]: 1 });
      expect(await world.waitUntil(() => hasKey(second, key))).toBeLessThan(15_000);
      await world.run(400_000);
    }
    expect([first.failure, first.sockets.size, first.grep(/does not respond\)/).length]).toEqual([
      undefined,
      1,
      3,
    ]);
  });

  test('catches up over a link on which a batch takes longer than the ping timeout', async () => {
    const [first] = await startCluster(1);
    for (let count = 0; count < 30; count++) await first.put({ [count]: 'x'.repeat(100_000) });
    const remote = world.start({ ...getOptions('n1'), bytesPerMs: 80 });
    await world.waitUntil(() => remote.isReady(), 600_000);
    expect(await remote.readKeys()).toHaveLength(30);
    expect(remote.grep(/does not respond\)/)).not.toEqual([]);
  });

  test.each([
    ['wrong password', /Authorization Violation/],
    ['subscriptions denied', /Permissions Violation/],
    ['publishing denied', /Permissions Violation/],
  ] as const)('fails its first start: %s', async (fault, message) => {
    world.nats.fail(fault);
    await expect(world.join(getOptions('n0'))).rejects.toThrow(message);
  });

  test('fails its first start if NATS rejects any subscription', async () => {
    const first = await world.join(getOptions('n0'));
    const needed = world.nats.countSubscriptions(first);
    await world.scheduler.settle(first.stop());
    world.nats.fail('subscriptions limited');
    for (let limit = 1; limit < needed; limit++) {
      world.nats.maxSubscriptions = limit;
      await expect(world.join(getOptions('n0'))).rejects.toThrow('Raise max_subscriptions');
      await world.run(1000);
    }
    world.nats.maxSubscriptions = needed;
    await world.join(getOptions('n0'));
  });

  test('stays in an outage while NATS rejects one subscription', async () => {
    const [first] = await startCluster(1);
    world.nats.maxSubscriptions = world.nats.countSubscriptions(first) - 1;
    world.nats.fail('subscriptions limited');
    await world.run(10_000);
    expect([first.failure, first.grep(/Reconnected/)]).toEqual([undefined, []]);
  });

  test('reconnects after its clock has stepped back, before or during an outage', async () => {
    const [first] = await startCluster(1);
    for (const fault of ['stopped', 'subscriptions limited'] as const) {
      const stepBack = () => (first.options.skewMs = (first.options.skewMs ?? 0) - 600_000);
      stepBack();
      world.nats.fail(fault);
      await world.run(2000);
      world.nats.fail('stopped');
      await world.run(2000);
      stepBack();
      world.nats.recover();
      await world.run(1000);
      expect(await first.getMetric('nats_disconnected')).toBe(0);
    }
  });

  test.each([0, 200, 400])(
    'finds its peer if it starts %i ms after NATS has returned',
    async (ms) => {
      const [first] = await startCluster(1);
      await first.put({ old: 1 });
      first.cut();
      await world.run(2000);
      world.scheduler.after(400, () => (first.isCut = false));
      await world.run(ms);
      const second = world.start(getOptions('n1'));
      await world.waitUntil(() => second.isReady());
      expect(await second.readKeys()).toEqual(['old']);
    },
  );

  test('finds its peer after both were denied their subscriptions', async () => {
    const [first] = await startCluster(1);
    await first.put({ old: 1 });
    world.nats.fail('subscriptions denied');
    const second = world.start(getOptions('n1'));
    await world.run(2700);
    world.nats.recover();
    await world.waitUntil(() => second.isReady());
    expect(await second.readKeys()).toEqual(['old']);
  });

  test('finds a peer whose attempt to connect hangs when NATS returns', async () => {
    const [first] = await startCluster(1);
    await first.put({ old: 1 });
    first.pause();
    world.nats.fail('stopped behind a silent proxy');
    const second = world.start(getOptions('n1'));
    await world.run(5200);
    first.resume();
    await world.run(100);
    world.nats.recover();
    await world.waitUntil(() => second.isReady());
    expect(await second.readKeys()).toEqual(['old']);
  });

  test.each(['stopped', 'stopped behind a proxy', 'hung'] as const)(
    'delays a start until it has the data: %s',
    async (fault) => {
      const [first] = await startCluster(1);
      await first.put({ old: 1 });
      world.nats.fail(fault);
      const second = world.start(getOptions('n1'));
      await world.run(60_000);
      world.nats.recover();
      await world.waitUntil(() => second.isReady());
      expect(await second.readKeys()).toEqual(['old']);
    },
  );
});

test('a node stops if another process has taken its fixed ID during an outage', async () => {
  const options = { serve: { id: 'n0', nodes: IDS } };
  const first = await world.join(options);
  first.cut();
  const second = await world.join(options);
  first.isCut = false;
  await world.run(5000);
  expect([first.failure, second.failure]).toEqual([
    expect.stringContaining('already running'),
    undefined,
  ]);
});

test("a node isn't replaced by its own messages from a connection that it has left", async () => {
  const process = await world.join({ serve: { id: 'n0', nodes: IDS } });
  const claims: [string, Buffer][] = [];
  world.nats.onPublish = (subject, data) =>
    subject.endsWith('.claim') && claims.push([subject, data]);
  world.nats.freeze(process);
  await world.run(20_000);
  expect(claims.join()).toContain('replaced by');
  for (const [subject, data] of claims.splice(0)) world.nats.redeliver(subject, data);
  await world.run(5000);
  expect([process.failure, process.grep(/Another process|also running/)]).toEqual([undefined, []]);
});

test('a process hears its peers if its subscriptions were denied only while it looked for them', async () => {
  world.nats.fail('subscriptions denied');
  world.scheduler.after(1000, () => world.nats.recover());
  const first = await world.join();
  const second = await world.join();
  await second.put({ flag: 1 });
  expect(await world.waitUntil(() => hasKey(first, 'flag'))).toBeLessThan(1000);
});

test("a process that is paused during its claim doesn't report a takeover", async () => {
  const process = world.start({ serve: { id: 'n0', nodes: IDS } });
  // A claim has a key, unlike a lookup.
  world.nats.onPublish = (subject, data) =>
    subject.endsWith('.claim') && data.length > 0 && process.pause();
  await world.run(3000);
  expect(process.heldTasks).toBeDefined();
  world.nats.onPublish = () => {};
  process.resume();
  await world.waitUntil(() => process.isReady());
  expect(process.grep(/taking over/)).toEqual([]);
});
