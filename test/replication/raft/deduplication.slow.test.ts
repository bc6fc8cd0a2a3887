import { describe, expect, it } from '@jest/globals';
import { Json, request, RpcError } from 'maelstate';
import { defineService } from '../../../src/replication/raft/define-service.ts';
import { createRaftMachine } from '../../../src/replication/raft/machine.ts';
import {
  type ClientSession,
  type ClientSessions,
  findCachedReply,
  emptyClientSessions,
  cacheReply,
} from '../../../src/replication/raft/state/client-sessions.ts';
import { handleClientRequest } from '../../../src/replication/raft/steps/requests.ts';
import { createStepActionFactory } from '../../../src/replication/raft/steps/step.ts';
import { defaultTunables } from '../../../src/replication/raft/tunables.ts';
import type { NodeProgram } from '../../../src/node/api/define-node.ts';
import { parseNodeArguments } from '../../../src/node/runtime/options/command-line.ts';
import fc from '../../support/fast-check.ts';
import { advanceAll, RaftScenario } from '../../support/raft/raft-scenario.ts';
import { runs } from '../../support/runs.ts';

/** Appends every written value, so a write that is applied twice appears twice. */
const notes = defineService({
  name: 'notes',
  requests: { write: request({ key: Json, value: Json }, { value: Json }) },
  initial: [] as Json[],
  apply: {
    write: (values, { value }) => ({ state: [...values, value], reply: { value } }),
  },
});

const ids = ['n0', 'n1', 'n2'];
const node = fc.constantFrom(...ids);
const step = fc.oneof(
  { weight: 5, arbitrary: fc.tuple(node, node).map(([from, to]) => `deliver ${from} ${to}`) },
  { weight: 3, arbitrary: node.map((id) => `sync ${id}`) },
  { weight: 1, arbitrary: node.map((id) => `restart ${id}`) },
  { weight: 2, arbitrary: node.map((id) => `pass ${id} 300`) },
  { weight: 2, arbitrary: node.map((id) => `once ${id} write`) },
  { weight: 3, arbitrary: node.map((id) => `again ${id}`) },
  { weight: 1, arbitrary: fc.constantFrom('drop', 'settle', 'settle') },
);
const walk = fc.array(step, { maxLength: 80, size: 'max' });
const recovery = [...advanceAll(2100), ...advanceAll(2100), ...advanceAll(300), ...advanceAll(300)];

/**
 * Runs the steps and returns the values that were applied twice, or acknowledged but not applied,
 * and the nodes that stopped.
 */
function findViolations(
  program: NodeProgram,
  steps: string[],
  acknowledged = new Set<number>(),
): unknown[] {
  const scenario = new RaftScenario(program);
  let requestCount = 0;
  const stops: string[] = [];
  for (const text of ['start 3 disks', 'pass n0 50', 'settle', ...steps, ...recovery]) {
    if (text.startsWith('once')) requestCount++;
    const lines = scenario.step(text.startsWith('once') ? `${text} 1 ${requestCount}` : text);
    for (const line of lines) {
      const value = /c1 write_ok value (\d+)/.exec(line)?.[1];
      if (line.includes(' stops: ')) stops.push(line);
      if (value) acknowledged.add(Number(value));
    }
  }
  const state = scenario.stateOf('n0')?.applied.state as number[];
  const duplicates = state.filter((value, index) => state.indexOf(value) !== index);
  return [...stops, ...duplicates, ...[...acknowledged].filter((value) => !state.includes(value))];
}

describe('a retried request', () => {
  it('is applied exactly once, regardless of which nodes receive it or restart', () => {
    const numRuns = runs(12, 2000);
    const program = parseNodeArguments(notes, ['--kept-entries', '2']);
    let acknowledgedCount = 0;
    const property = fc.property(walk, (steps) => {
      const acknowledged = new Set<number>();
      expect(findViolations(program, steps, acknowledged)).toEqual([]);
      acknowledgedCount += acknowledged.size;
    });
    fc.assert(property, { numRuns });
    expect(acknowledgedCount).toBeGreaterThan(numRuns);
  }, 300_000);

  it('is applied twice when deduplication is disabled', () => {
    const withoutDeduplication = createStepActionFactory({
      service: notes.service,
      tunables: defaultTunables,
    })((currentStep, { body, ...others }: any) => {
      handleClientRequest(currentStep, {
        ...others,
        body: { ...body, first_incomplete: undefined },
      });
    });
    const machine = createRaftMachine(notes.service).provide({
      actions: { handleClientRequest: withoutDeduplication },
    });
    const program = { ...parseNodeArguments(notes, []), machine };
    const walks = fc.sample(walk, { numRuns: 25, seed: 1 });
    expect(walks.some((steps) => findViolations(program, steps).length > 0)).toBe(true);
  });
});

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
