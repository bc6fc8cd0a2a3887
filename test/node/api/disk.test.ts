import { describe, expect, it } from '@jest/globals';
import { defineNode } from 'maelstate';
import { diskModes } from '../../../src/harness/cluster/disks/disk-mode.ts';
import { SimulatedDiskRegistry } from '../../../src/harness/cluster/disks/simulated-disk.ts';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { SimulatedClock } from '../../../src/harness/cluster/time/simulated-clock.ts';
import { NodeHost } from '../../../src/node/runtime/host/node-host.ts';
import { simulate } from 'maelstate/testing';
import durableSet, { earlyAckMachine } from '../../support/disk/durable-set.ts';

const testOptions = {
  workload: 'g-set',
  nodeCount: 1,
  concurrency: 5,
  timeLimit: 10,
  rate: 100,
  nemesis: ['kill', 'pause'] as const,
  nemesisInterval: 0.5,
};
const seeds = [1, 2];

/** Starts a node on a simulated disk and records its messages and exit reasons. */
function launch(clock: SimulatedClock, disks: SimulatedDiskRegistry, now: () => number) {
  const [sent, exitReasons]: [object[], unknown[]] = [[], []];
  const node = new NodeHost(durableSet.create({}), {
    clock,
    now,
    soon: (callback) => clock.setTimeout(callback, 0),
    log: () => {},
    send: ({ body }) => sent.push(body),
    generateSeed: () => 1,
    store: disks.getDisk('n0').createStore(),
    onEnd: (failure) => exitReasons.push(failure),
  });
  const deliver = (body: object) => node.receive({ src: 'c1', dest: 'n0', body });
  deliver({ type: 'init', msg_id: 1, node_id: 'n0', node_ids: ['n0'] });
  clock.advance(100);
  return { node, take: deliver, sent, ends: exitReasons };
}

describe('a node with persistent storage', () => {
  it.each(diskModes)('loses no acknowledged writes when killed in disk mode %s', async (disk) => {
    for (const seed of seeds) {
      const { valid, summary, messages } = await simulate({
        node: durableSet,
        ...testOptions,
        disk,
        seed,
      });
      expect([seed, valid, summary]).toEqual([seed, true, summary]);
      const rerun = await simulate({ node: durableSet, ...testOptions, disk, seed });
      expect(rerun.messages).toEqual(messages);
    }
  });

  it('fails the check if it acknowledges writes before they are durable', async () => {
    const node = defineNode({ machine: earlyAckMachine, stores: true });
    const losesWrites = async (disk: (typeof diskModes)[number]) => {
      for (let seed = 0; seed < 10; seed++) {
        if ((await simulate({ node, ...testOptions, disk, seed })).valid === false) return true;
      }
      return false;
    };
    expect(await losesWrites('lose-unsynced')).toBe(true);
    expect(await losesWrites('torn')).toBe(true);
  });

  it('increments its incarnation on each start even if the clock has not advanced', () => {
    const clock = new SimulatedClock();
    const disks = new SimulatedDiskRegistry({ mode: 'keep', clock, random: Random.fromSeed(1) });
    const incarnations = [1, 2, 3].map(() => {
      const { node } = launch(clock, disks, () => 5000);
      const incarnation = node.actor?.getSnapshot().context.incarnation;
      node.stop();
      disks.getDisk('n0').crash();
      return incarnation;
    });
    expect(incarnations).toEqual([5000, 5001, 5002]);
  });

  it('does not start if it is stopped during its initial disk write', () => {
    const clock = new SimulatedClock();
    const disks = new SimulatedDiskRegistry({ mode: 'keep', clock, random: Random.fromSeed(1) });
    disks.getDisk('n0').slowDown(1000);
    const { node, sent } = launch(clock, disks, () => 5000);
    node.stop();
    clock.advance(2000);
    expect([node.actor, sent]).toEqual([undefined, []]);
  });

  it('replies late when the disk is slow, and returns an error and stops when the disk is full', () => {
    const clock = new SimulatedClock();
    const disks = new SimulatedDiskRegistry({ mode: 'keep', clock, random: Random.fromSeed(1) });
    const {
      take: deliver,
      sent,
      ends: exitReasons,
    } = launch(clock, disks, () => clock.now() / 1e6);
    disks.getDisk('n0').slowDown(1000);
    deliver({ type: 'add', msg_id: 2, element: 1 });
    clock.advance(900);
    expect(sent).toEqual([expect.objectContaining({ type: 'init_ok' })]);
    clock.advance(900);
    expect(sent).toHaveLength(2);
    disks.getDisk('n0').fill();
    deliver({ type: 'add', msg_id: 3, element: 2 });
    deliver({ type: 'read', msg_id: 4 });
    clock.advance(10);
    expect(sent.slice(1)).toMatchObject([
      { type: 'add_ok', in_reply_to: 2 },
      { type: 'read_ok', value: [1] },
      { type: 'error', code: 13, in_reply_to: 3 },
    ]);
    expect(exitReasons).toEqual(['the simulated disk is full']);
  });

  it('loses its data when killed without a disk', async () => {
    expect((await simulate({ node: durableSet, ...testOptions, seed: 1 })).valid).toBe(false);
  });
});
