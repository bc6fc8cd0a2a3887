import { describe, expect, it } from '@jest/globals';
import fc from '../../support/fast-check.ts';
import { diskModes } from '../../../src/harness/cluster/disks/disk-mode.ts';
import { SimulatedDisk } from '../../../src/harness/cluster/disks/simulated-disk.ts';
import { Random } from '../../../src/harness/cluster/time/random.ts';
import { SimulatedClock } from '../../../src/harness/cluster/time/simulated-clock.ts';
import { Committer } from '../../../src/node/storage/committer.ts';
import { runs } from '../../support/runs.ts';

/** A random sequence of appends, snapshots, clock advances, and crashes. */
const diskEvents = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('append' as const), count: fc.integer({ min: 1, max: 4 }) }),
    fc.record({ kind: fc.constant('pass' as const), ms: fc.integer({ min: 0, max: 6 }) }),
    fc.constant({ kind: 'snapshot' as const }),
    fc.constant({ kind: 'kill' as const }),
  ),
  { maxLength: 40 },
);

/**
 * Appends consecutive integers and checks the recovered data after each crash. Returns the first
 * violation, or `undefined`.
 */
function findBug(
  mode: (typeof diskModes)[number],
  seed: number,
  events: readonly { kind: string; count?: number; ms?: number }[],
  acknowledgesEarly = false,
): string | undefined {
  const clock = new SimulatedClock();
  const disk = new SimulatedDisk('n0', { mode, clock, random: Random.fromSeed(seed) });
  let appended: number[] = [];
  let acknowledgedCount = 0;
  const start = () => {
    const store = disk.createStore();
    const { snapshot, records } = store.open('n0');
    const found = [...((snapshot ?? []) as number[]), ...(records as number[])];
    const isPrefix = found.every((value, index) => value === appended[index]);
    const problem =
      (!isPrefix && `recovered ${found}, but ${appended} was written`) ||
      (found.length < acknowledgedCount &&
        `recovered ${found}, but ${acknowledgedCount} records were acknowledged`);
    appended = found;
    const before = found.length;
    acknowledgedCount = before;
    const committer = new Committer({
      store,
      soon: (callback) => clock.setTimeout(callback, 0),
      onSynced: (upTo) => (acknowledgedCount = before + upTo),
      onFailed: () => {},
    });
    return { committer, problem: problem || undefined };
  };
  let { committer, problem } = start();
  for (const { kind, count = 0, ms = 0 } of [...events, { kind: 'kill' }]) {
    if (kind === 'pass') clock.advance(ms);
    if (kind === 'append') {
      const records = Array.from({ length: count }, (_, index) => appended.length + index);
      appended = [...appended, ...records];
      committer.write({ type: 'disk.append', records });
      if (acknowledgesEarly) acknowledgedCount = appended.length;
    }
    if (kind === 'snapshot') committer.write({ type: 'disk.snapshot', snapshot: appended });
    if (kind === 'kill') {
      disk.crash();
      ({ committer, problem } = start());
    }
    if (problem) return problem;
  }
  return undefined;
}

describe('a committer on a simulated disk', () => {
  it.each(diskModes)('recovers every acknowledged record without gaps in disk mode %s', (mode) => {
    fc.assert(
      fc.property(diskEvents, fc.nat(), (events, seed) => {
        expect(findBug(mode, seed, events)).toBeUndefined();
      }),
      { numRuns: runs(200) },
    );
  });

  it('fails the property if records are acknowledged before they are synced', () => {
    const earlyAckProperty = fc.property(
      diskEvents,
      fc.nat(),
      (events, seed) => findBug('torn', seed, events, true) === undefined,
    );
    expect(fc.check(earlyAckProperty).failed).toBe(true);
  });
});
