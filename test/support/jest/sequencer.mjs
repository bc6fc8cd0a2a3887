import { readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import Sequencer from '@jest/test-sequencer';

/** The assumed duration of a file that `timings.txt` doesn't list. */
const DEFAULT_MS = 10_000;

/** The duration of each slow test file in one run of `.ci/run`. */
const timings = readFileSync(join(import.meta.dirname, 'timings.txt'), 'utf8');
const recordedMs = new Map(
  [...timings.matchAll(/^(\d+) (.+)$/gm)].map(([, seconds, file]) => [file, 1000 * seconds]),
);

const getRecordedMs = ({ path, context }) =>
  recordedMs.get(relative(context.config.rootDir, path).replaceAll(sep, '/'));

/** A Jest sequencer that uses recorded durations, because a clean checkout has none in its cache. */
export default class TimedSequencer extends Sequencer {
  sort(tests) {
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the sequencer's method
    const sorted = super.sort(tests);
    for (const test of sorted) test.duration ??= getRecordedMs(test);
    return sorted;
  }

  /** Assigns each file, longest first, to the shard that has the least work. */
  shard(tests, { shardIndex, shardCount }) {
    const shards = Array.from({ length: shardCount }, () => ({ ms: 0, tests: [] }));
    const estimateMs = (test) => getRecordedMs(test) ?? DEFAULT_MS;
    const compare = (a, b) => estimateMs(b) - estimateMs(a) || (a.path < b.path ? -1 : 1);
    for (const test of tests.toSorted(compare)) {
      const shard = shards.reduce((least, other) => (other.ms < least.ms ? other : least));
      shard.ms += estimateMs(test);
      shard.tests.push(test);
    }
    return shards[shardIndex - 1].tests;
  }
}
