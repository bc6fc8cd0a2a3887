import { describe, expect, it } from '@jest/globals';
import { RpcError } from 'maelstate';
import {
  type ClientSession,
  type ClientSessions,
  findCachedReply,
  emptyClientSessions,
  cacheReply,
} from '../../../src/replication/raft/state/sessions/client-sessions.ts';

describe('the client session cache', () => {
  const createRequest = (id: string, msgId: number, firstIncomplete = msgId) => ({
    id,
    msgId,
    firstIncomplete,
  });
  const getCachedReplies = (
    clients: ClientSessions,
    ...requests: ReturnType<typeof createRequest>[]
  ) =>
    requests.map((clientRequest) => {
      const reply = findCachedReply(clients, clientRequest, 0);
      return reply instanceof RpcError ? `${reply.code} ${reply.message}` : reply;
    });

  it('retains a reply until the client reports that it is no longer waiting', () => {
    const error = new RpcError('precondition-failed', 'not now');
    let clients = cacheReply(emptyClientSessions, createRequest('c1', 1), { count: 1 }, 0);
    clients = cacheReply(clients, createRequest('c1', 2, 1), error, 0);
    expect(
      getCachedReplies(
        clients,
        createRequest('c1', 1),
        createRequest('c1', 2, 1),
        createRequest('c1', 3, 1),
        createRequest('c2', 1),
      ),
    ).toEqual([{ count: 1 }, '22 not now', undefined, undefined]);
    clients = cacheReply(clients, createRequest('c1', 3, 2), {}, 0);
    expect(getCachedReplies(clients, createRequest('c1', 1))).toEqual([
      '0 Request 1 is stale: client c1 already reported that it is no longer waiting for the reply',
    ]);
  });

  it('rejects a request when the client has 10,000 outstanding requests', () => {
    let clients = emptyClientSessions;
    for (let number = 1; number <= 10_000; number++) {
      clients = cacheReply(clients, createRequest('c1', number, 1), {}, 0);
    }
    expect(
      getCachedReplies(clients, createRequest('c1', 10_001, 1), createRequest('c1', 10_001, 2)),
    ).toEqual([
      '0 Client c1 already has 10000 outstanding requests. Send fewer requests concurrently.',
      undefined,
    ]);
  });

  it('retains at least the 5,000 most recent clients and at most 10,000', () => {
    let clients = emptyClientSessions;
    for (let number = 1; number <= 20_000; number++) {
      clients = cacheReply(clients, createRequest(`c${number}`, 1), { number }, 0);
    }
    const { recent, earlier } = clients;
    expect(recent.size + earlier.size).toBeLessThanOrEqual(10_000);
    expect(getCachedReplies(clients, createRequest('c15001', 1), createRequest('c1', 1))).toEqual([
      { number: 15_001 },
      undefined,
    ]);
  });

  it('produces the same sessions for any batch size and leaves earlier versions unchanged', () => {
    const applyInBatches = (batchSize: number) => {
      let clients = emptyClientSessions;
      let before = { clients, text: JSON.stringify(clients) };
      let mutableSessions = new Set<ClientSession>();
      for (let number = 1; number <= 12_000; number++) {
        // A few clients send many requests, and the rest send one each.
        const id = `c${number % 3 === 0 ? number % 7 : number}`;
        clients = cacheReply(
          clients,
          createRequest(id, number, number - 50),
          { number },
          number,
          mutableSessions,
        );
        if (number % batchSize > 0) continue;
        mutableSessions = new Set();
        if (number % 3000 > 0) continue;
        expect(JSON.stringify(before.clients)).toBe(before.text);
        before = { clients, text: JSON.stringify(clients) };
      }
      return before.text;
    };
    expect(applyInBatches(60)).toBe(applyInBatches(1));
  });

  it('reports an unknown outcome for a retry whose session may have been evicted', () => {
    const first = createRequest('c0', 1);
    let clients = cacheReply(emptyClientSessions, first, {}, 1_000_000);
    const createRetry = (msgId: number, repeatedAfterMs?: number) => {
      return { ...createRequest('c0', msgId), repeatedAfterMs };
    };
    const replyTo = (now: number, ...args: Parameters<typeof createRetry>) =>
      findCachedReply(clients, createRetry(...args), now) as RpcError | undefined;
    for (let number = 1; number <= 20_000; number++) {
      clients = cacheReply(clients, createRequest(`c${number}`, 1), {}, 1_000_000 + number / 10);
    }
    expect(replyTo(1_003_000, 1, 3000)?.message).toMatch(
      'may have been evicted since it first sent request 1, so the outcome is unknown',
    );
    expect(replyTo(1_003_000, 2)).toBeUndefined();
    // No session was evicted after the first attempt.
    expect(replyTo(1_020_000, 2, 3000)).toBeUndefined();
    // A new session for a later request doesn't reveal the outcome of the earlier request.
    clients = cacheReply(clients, createRetry(2), {}, 1_002_500);
    expect(replyTo(1_003_000, 2, 100)).toEqual({});
    expect(replyTo(1_003_000, 1, 3000)?.isDefinite).toBe(false);
  });
});
