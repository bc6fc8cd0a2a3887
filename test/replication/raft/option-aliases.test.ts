import { expect, it } from '@jest/globals';
import { request } from 'maelstate';
import { startNode } from 'maelstate/testing';
import { defineService } from '../../../src/replication/raft/define-service.ts';

it.each([
  { leaderWaitTimeoutMs: 2000, hidesRejection: () => true },
  { patienceMs: 2000, hidesRefusal: () => true },
])('a request without a leader times out after 2 seconds with %p', async (options) => {
  const service = defineService({
    requests: { write: request({}) },
    initial: 0,
    apply: { write: (state) => ({ state, reply: {} }) },
    ...options,
  });
  const node = startNode(service);
  const getReplies = () => node.sent.filter(({ dest }) => dest === 'c9');
  await node.tell({ type: 'write', msg_id: 1 }, 'c9');
  await node.pass(1900);
  expect(getReplies()).toEqual([]);
  await node.pass(700);
  expect(getReplies()).toMatchObject([{ body: { type: 'error', code: 0 } }]);
});
