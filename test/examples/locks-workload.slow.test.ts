import { expect, test } from '@jest/globals';
import { defineReplicated, lastWriterWins, request, RpcError, Type } from 'maelstate/gossip';
import { simulate } from 'maelstate/testing';
import workload from './job-locks/workload.ts';
import locks from '../../machines/locks/locks.ts';

const Lock = { lock: Type.String(), owner: Type.String() };
const rejection = { reply: new RpcError('precondition-failed', 'not now') };

/**
 * An eventually consistent lock service. Each node decides from its local state, so two owners can
 * hold one lock.
 */
const gossipLocks = defineReplicated({
  name: 'gossip-locks',
  requests: { acquire: request(Lock), release: request(Lock) },
  value: lastWriterWins<string>(),
  answer: {
    acquire: (holders, { lock, owner }) =>
      (holders[lock] || owner) === owner ? { change: { [lock]: owner }, reply: {} } : rejection,
    release: (holders, { lock, owner }) =>
      holders[lock] === owner ? { change: { [lock]: '' }, reply: {} } : rejection,
  },
});

test.each([
  ['the locks workload accepts Raft-based locks under partitions', locks, true],
  ['the locks workload rejects gossip-based locks under partitions', gossipLocks, false],
])('%s', async (_, node, isValid) => {
  const options = { node, workload, nodeCount: 3, timeLimit: 10, rate: 50, seed: 1 };
  const { valid, summary } = await simulate({ ...options, nemesis: ['partition'] });
  expect([valid, summary]).toEqual([isValid, summary]);
});
