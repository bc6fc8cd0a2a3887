import { runInNewContext } from 'node:vm';
import { expect, test } from '@jest/globals';
import { RaftLog } from '../../../../src/replication/raft/state/log.ts';

test.each([30, 31, 32, 50])('the log finds a base for compaction past index 2^%i', (bits) => {
  const log = RaftLog.after(2 ** bits, 1).append(Array.from({ length: 9 }, () => ({ term: 1 })));
  const find = () => log.findBaseForLength(log.last, log.measureRange(log.last - 3, log.last));
  // Jest can't interrupt an endless loop.
  expect(runInNewContext('find()', { find }, { timeout: 5000 })).toBe(2 ** bits + 6);
});
