import { expect, test } from '@jest/globals';
import type { Body } from 'maelstate';
import { createActor, SimulatedClock } from 'xstate';
import linKv from '../../../machines/lin-kv/lin-kv.ts';
import { createReplicator } from '../../../src/replication/raft/replicator.ts';
import { createInitialApplied } from '../../../src/replication/raft/state/applied.ts';
import { RaftLog } from '../../../src/replication/raft/state/log.ts';
import { defaultTunables } from '../../../src/replication/raft/tunables.ts';

/** Returns the state of a leader that has compacted all entries up to `index`. */
const leaderAt = (index: number) => ({
  log: RaftLog.after(index, 1),
  applied: { ...createInitialApplied(linKv.service), index, term: 1 },
  commitIndex: index,
  syncedIndex: index,
  round: 1,
  cluster: undefined,
});

const accepted = { success: true, matchIndex: 5 };
const rejected = { success: false, matchIndex: 0, received: 0 };

test.each([
  { sending: 'entries', earlier: [accepted], waitMs: 0, last: accepted },
  {
    sending: 'chunks',
    earlier: [rejected, rejected],
    waitMs: 0,
    last: { ...rejected, received: 9 },
  },
  { sending: 'a lost chunk', earlier: [rejected, rejected], waitMs: 100, last: rejected },
])('a replicator stops sending $sending after a compaction', ({ earlier, waitMs, last }) => {
  const clock = new SimulatedClock();
  const input = { leader: leaderAt(5), follower: 'n1', term: 1, hasDisk: false };
  const actor = createActor(createReplicator(linKv.service, defaultTunables), {
    input,
    clock,
  }).start();
  const response = { type: 'response', respondedRound: 1 } as const;
  for (const fields of earlier) actor.send({ ...response, ...fields, leader: leaderAt(5) });
  clock.increment(waitMs);
  const sent: Body[] = [];
  actor.on('send', ({ body }) => sent.push(body));
  actor.send({ ...response, ...last, leader: leaderAt(9) });
  expect(sent).toMatchObject([{ type: 'append_entries', prevLogIndex: 9, prevLogTerm: 1 }]);
});
