import { describe, expect, it } from '@jest/globals';
import { request, RpcError, Type, VersionedMap } from 'maelstate/raft';
import { seeded } from 'maelstate';
import { startNode } from 'maelstate/testing';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import {
  cacheReply,
  emptyClientSessions,
  findCachedReply,
} from '../../../src/replication/raft/state/sessions/client-sessions.ts';
import { createInitialRaftState } from '../../../src/replication/raft/state/raft-state.ts';
import { updateStateLimit } from '../../../src/replication/raft/steps/state-checks/state-limit.ts';
import { computeStateDiff } from '../../../src/replication/raft/state/size/state-summary.ts';
import { getRaftStatus } from '../../../src/replication/raft/status.ts';
import type { RaftStep } from '../../../src/replication/raft/steps/step.ts';

const KB = 0.001;

/** Stores strings by name, and counts attempts to remove a name that doesn't exist. */
const texts = defineService({
  name: 'texts',
  requests: {
    put: request({ name: Type.String(), text: Type.String() }),
    remove: request({ name: Type.String() }),
    count: request({}, { count: Type.Integer() }),
  },
  isRead: ({ type }) => type === 'count',
  initial: { texts: VersionedMap.of<string, string>(), missed: 0 },
  apply: {
    put: (state, { name, text }) => ({
      state: { ...state, texts: state.texts.set(name, text) },
      reply: {},
    }),
    remove: ({ texts: textsByName, missed }, { name }) => ({
      state: { texts: textsByName.delete(name), missed: missed + Number(!textsByName.has(name)) },
      reply: {},
    }),
    count: (state) => ({ state, reply: { count: state.texts.size } }),
  },
});

const text = 'x'.repeat(5000);

/** Writes until the node rejects a write, and returns the number of accepted writes. */
async function fill(node: ReturnType<typeof startNode>): Promise<number> {
  for (let count = 0; count < 100; count++) {
    const { type } = await node.ask({ type: 'put', name: `${count}`, text });
    if (type === 'error') return count;
  }
  throw new Error('The node accepted 100 writes without reaching its state limit');
}

describe('the state size limit', () => {
  it('rejects writes that grow the state past --max-state and accepts other requests', async () => {
    const node = startNode(texts, { nodeIds: ['n0'], options: { maxState: 100 * KB } });
    const count = await fill(node);
    expect(count).toBeGreaterThanOrEqual(20);
    expect(count).toBeLessThan(24);
    const status = () => getRaftStatus(node.snapshot as never);
    expect(status().full).toMatch(
      /limit of 0.1 MB .*\. n0 is rejecting writes that grow the state/,
    );
    const put = (name: string, value = text) => node.ask({ type: 'put', name, text: value });
    expect(await put('more', '')).toMatchObject({
      code: 14,
      text: expect.stringContaining('0.1 MB (--max-state)'),
    });
    expect(await put('0')).toMatchObject({ type: 'put_ok' });
    expect(await put('0', `${text}.`)).toMatchObject({ code: 14 });
    expect(await node.ask({ type: 'remove', name: 'nothing' })).toMatchObject({
      type: 'remove_ok',
    });
    expect(await node.ask({ type: 'count' })).toMatchObject({ count });

    for (let name = 0; name < 5; name++) await node.ask({ type: 'remove', name: `${name}` });
    expect(await put('more')).toMatchObject({ type: 'put_ok' });
  });

  it('applies to a retry, which gets the cached reply or an indefinite error', async () => {
    const node = startNode(texts, { nodeIds: ['n0'], options: { maxState: 100 * KB } });
    const first = { type: 'put', name: 'first', text, msg_id: 1, first_incomplete: 1 };
    await node.ask({ type: 'count' }); // Wait for the election.
    await node.tell(first, 'c2--generation-0');
    await node.ask({ type: 'remove', name: 'first' });
    const count = await fill(node);
    await node.tell({ ...first, repeated_after_ms: 1 }, 'c2--generation-0');
    expect(node.sent.map(({ body }) => body.type)).toEqual(['put_ok', 'put_ok']);
    expect(await node.ask({ type: 'put', name: 'new', text, repeated_after_ms: 0 })).toMatchObject({
      code: 0,
    });
    expect(await node.ask({ type: 'count' })).toMatchObject({ count });
  });

  it('does not let rejected requests cache long error messages', () => {
    const client = { id: 'c1', msgId: 1, firstIncomplete: 0 };
    const error = new RpcError('abort', 'x'.repeat(500_000));
    const sessions = cacheReply(emptyClientSessions, client, error, 0);
    expect(findCachedReply(sessions, client, 0)).toMatchObject({
      code: 14,
      message: `${'x'.repeat(1000)}…`,
    });
  });

  it('is lowered to fit the memory that a restart needs, even if values are currently shared', () => {
    const MB = 1e6;
    const computeLimitMb = (value: unknown, available: number, maxLength = 400 * MB) => {
      const memory = () => ({ used: 0, limit: available });
      const input = {
        nodeId: 'n0',
        nodeIds: ['n0'],
        incarnation: 1,
        random: seeded(1),
        now: () => 0,
      };
      const state = createInitialRaftState({ ...input, memory }, texts.service, maxLength);
      const step = { state, log: () => {} } as unknown as RaftStep;
      updateStateLimit(step, computeStateDiff(undefined, value));
      return state.size.limit / MB;
    };
    const createMap = (count: number, value: unknown) =>
      VersionedMap.of(Array.from({ length: count }, (_, key) => [`k${key}`, value]));
    // One third of the memory is reserved for the log. The rest holds the serialized and the parsed
    // state.
    expect(computeLimitMb(createMap(1000, 'x'.repeat(10_000)), 300 * MB)).toBeCloseTo(100, -1);
    expect(computeLimitMb(createMap(1000, 'ł'.repeat(10_000)), 300 * MB)).toBeCloseTo(50, -1);
    expect(computeLimitMb(createMap(200_000, 1), 300 * MB)).toBeLessThan(30);
    expect(computeLimitMb(createMap(1000, 'x'.repeat(10_000)), 3000 * MB)).toBe(400);
    expect(computeLimitMb(VersionedMap.of(), 300 * MB)).toBe(100);
  });
});
