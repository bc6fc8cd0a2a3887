import { expect, test } from '@jest/globals';
import { type Json, seeded } from 'maelstate';
import linKv from '../../../../machines/lin-kv/lin-kv.ts';
import { RaftLog } from '../../../../src/replication/raft/state/log.ts';
import { recoverRaftState } from '../../../../src/replication/raft/state/persistent.ts';
import { createInitialRaftState } from '../../../../src/replication/raft/state/raft-state.ts';
import { writeAhead } from '../../../../src/replication/raft/steps/persistence.ts';

const { service } = linKv;
const input = { nodeId: 'n0', nodeIds: ['n0'], incarnation: 1, random: seeded(1), now: () => 0 };
const toEntries = (terms: number[]) => terms.map((term) => ({ term }));

test.each([
  { entries: 'stored entries', stored: [1, 2, 2] },
  { entries: 'new entries', stored: [1] },
  { entries: 'entries that replace others', stored: [1, 1, 1, 1, 1, 1] },
])('a step that appends and compacts $entries survives a crash', ({ stored }) => {
  let kept: { snapshot?: Json; records: Json[] } = {
    records: [{ after: 0, entries: toEntries(stored) }],
  };
  const state = createInitialRaftState({ ...input, kept }, service);
  const before = state.persistent;
  const log = RaftLog.empty.append(toEntries([1, 2, 2, 3, 4])).compactThrough(3);
  state.persistent = { ...before, log };
  state.applied = { ...state.applied, index: 3, term: 2 };
  for (const request of writeAhead(before, state, [], service, false).requests) {
    if (request.type === 'disk.append') kept.records.push(...request.records);
    // A summary is written in the background, so the crash loses it.
    else if (!request.isSummary) kept = { snapshot: request.snapshot, records: [] };
  }
  const recovered = recoverRaftState(kept, service).persistent.log;
  expect([3, 4, 5, 6].map((index) => recovered.termAt(index))).toEqual([2, 3, 4, undefined]);
});
