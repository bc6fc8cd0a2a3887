import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { createLinKv } from '../../../../src/harness/cluster/services/lin-kv.ts';
import { createLinTso } from '../../../../src/harness/cluster/services/lin-tso.ts';
import { createLwwKv } from '../../../../src/harness/cluster/services/lww-kv.ts';
import { createSeqKv } from '../../../../src/harness/cluster/services/seq-kv.ts';
import type { MaelstromServiceFactory } from '../../../../src/harness/cluster/services/service.ts';
import { Random } from '../../../../src/harness/cluster/time/random.ts';
import type { Body } from '../../../../src/node/wire/message.ts';
import { runs } from '../../../support/runs.ts';

const read = (key: unknown): Body => ({ type: 'read', key });
const write = (key: unknown, value: unknown): Body => ({ type: 'write', key, value });
const cas = (key: unknown, from: unknown, to: unknown, creates?: boolean): Body => ({
  type: 'cas',
  key,
  from,
  to,
  ...(creates !== undefined && { create_if_not_exists: creates }),
});
const missingKeyError = { type: 'error', code: 20, text: 'key does not exist' };

/** Creates a service and returns a function that sends it a request and returns the reply. */
function createClient(create: MaelstromServiceFactory, seed = 1) {
  const service = create(Random.fromSeed(seed));
  return (body: Body, src = 'n0') => service.serve(src, body);
}

describe('lin-kv', () => {
  it('compares keys and values structurally', () => {
    const serve = createClient(createLinKv);
    serve(write({ a: 1, b: [2] }, { x: 1, y: 2 }));
    expect(serve(read({ b: [2], a: 1 }))).toMatchObject({ type: 'read_ok' });
    expect(serve(cas({ a: 1, b: [2] }, { y: 2, x: 1 }, 0))).toEqual({ type: 'cas_ok' });
    serve(write(1, 'number'));
    expect(serve(read('1'))).toEqual(missingKeyError);
  });

  it('does not reply to unsupported request types', () => {
    for (const create of [createLinKv, createSeqKv, createLwwKv]) {
      const serve = createClient(create);
      const unsupported = [{ type: 'ts' }, { type: 'hello' }, {} as Body];
      expect(unsupported.map((body) => serve(body))).toEqual(unsupported.map(() => undefined));
    }
    expect(createClient(createLinTso)(read(1))).toBeUndefined();
  });
});

it.each([
  ['lin-kv', createLinKv],
  ['seq-kv', createSeqKv],
])('%s treats a missing field as null', (_name, create) => {
  const serve = createClient(create);
  const creating = { type: 'cas', key: 'v', to: 0, create_if_not_exists: 1 };
  expect(serve(creating)).toEqual({ type: 'cas_ok' });
  expect(serve({ type: 'cas', key: 'v', to: 1 })).toMatchObject({ code: 22 });
  expect(serve({ type: 'write' })).toEqual({ type: 'write_ok' });
  expect(serve(read(null))).toEqual({ type: 'read_ok', value: null });
});

it('seq-kv returns the latest values to a node after that node writes', () => {
  const service = createSeqKv(Random.fromSeed(1));
  for (let value = 1; value <= 20; value++) service.serve('n1', write('x', value));
  const isStale = () => (service.serve('n0', read('x')) as Body).value !== 20;
  // Reads only move forward, so this stops at the first stale one.
  expect(Array.from({ length: 100 }).some(isStale)).toBe(true);
  service.serve('n0', write('mine', 'new'));
  expect(isStale()).toBe(false);
});

it('lww-kv warns once per node that relies on create_if_not_exists', () => {
  const service = createLwwKv(Random.fromSeed(1));
  for (const src of ['n0', 'n0', 'n1']) service.serve(src, cas('x', 0, 1, true));
  service.serve('n2', cas('x', 0, 1));
  expect(service.hint?.count).toBe(2);
});

describe('lin-tso', () => {
  it('returns consecutive timestamps from 0, regardless of the caller', () => {
    const serve = createClient(createLinTso);
    const stamps = ['n0', 'n1', 'n0'].map((src) => serve({ type: 'ts' }, src));
    expect(stamps).toEqual([0, 1, 2].map((ts) => ({ type: 'ts_ok', ts })));
  });
});

// These reference implementations follow Maelstrom literally: seq-kv keeps complete states in a
// ring buffer, and lww-kv merges complete replicas.

type State = Record<string, unknown>;

/**
 * Applies a request and returns the new state and the reply, which is a type, an error code, or the
 * value that was read.
 */
function apply(state: State, { type, key, value, from, to, create_if_not_exists: creates }: Body) {
  const name = key as string;
  const has = Object.hasOwn(state, name);
  if (type === 'write') return { reply: 'write_ok', state: { ...state, [name]: value } };
  if (type === 'read') return { reply: has ? state[name] : 20, state };
  if (!has && !creates) return { reply: 20, state };
  if (has && state[name] !== from) return { reply: 22, state };
  return { reply: 'cas_ok', state: { ...state, [name]: to } };
}

const isSameState = (a: State, b: State) =>
  Object.keys(a).length === Object.keys(b).length && Object.keys(a).every((k) => a[k] === b[k]);

function naiveLin() {
  let state: State = {};
  return (_src: string, body: Body) => {
    const result = apply(state, body);
    state = result.state;
    return result.reply;
  };
}

function naiveSeq(random: Random) {
  const ring: State[] = Array.from({ length: 32 }, () => ({}));
  const lastSeenVersion: Record<string, number> = {};
  let newest = 0;
  return (src: string, body: Body) => {
    const version =
      (lastSeenVersion[src] ?? 0) + random.index(newest - (lastSeenVersion[src] ?? 0) + 1);
    const tentative = apply(ring[version % 32] as State, body);
    if (isSameState(tentative.state, ring[version % 32] as State)) {
      lastSeenVersion[src] = version;
      return tentative.reply;
    }
    const result = apply(ring[newest % 32] as State, body);
    if (!isSameState(result.state, ring[newest % 32] as State)) ring[++newest % 32] = result.state;
    lastSeenVersion[src] = newest;
    return result.reply;
  };
}

function naiveLww(random: Random) {
  type Entries = Record<string, { stamp: number; value: unknown }>;
  const replicas = [0, 1].map(() => ({ clock: 0, entries: {} as Entries }));
  return (_src: string, body: Body) => {
    const [from, into] = [random.pick(replicas), random.pick(replicas)];
    into.clock = Math.max(from.clock, into.clock);
    for (const [key, entry] of Object.entries(from.entries)) {
      if (entry.stamp >= (into.entries[key]?.stamp ?? -1)) into.entries[key] = entry;
    }
    const server = random.pick(replicas);
    const values = Object.fromEntries(
      Object.entries(server.entries).map(([key, { value }]) => [key, value]),
    );
    const { reply, state } = apply(values, { ...body, create_if_not_exists: false });
    const key = body.key as string;
    if (reply === 'write_ok' || reply === 'cas_ok') {
      server.entries[key] = { stamp: server.clock++, value: state[key] };
    }
    return reply;
  };
}

const requests = fc.array(
  fc.record({
    src: fc.constantFrom('n0', 'n1', 'n2'),
    body: fc.oneof(
      fc.constantFrom('x', 'y').map(read),
      fc.tuple(fc.constantFrom('x', 'y'), fc.nat(3)).map(([key, value]) => write(key, value)),
      fc
        .tuple(fc.constantFrom('x', 'y'), fc.nat(3), fc.nat(3), fc.boolean())
        .map(([key, from, to, creates]) => cas(key, from, to, creates)),
    ),
  }),
  { maxLength: 300, size: 'max' },
);
const summarizeReply = (reply: Body | undefined) =>
  reply?.type === 'read_ok' ? reply.value : (reply?.code ?? reply?.type);

describe.each([
  ['lin-kv', createLinKv, naiveLin],
  ['seq-kv', createSeqKv, naiveSeq],
  ['lww-kv', createLwwKv, naiveLww],
] as const)('%s', (_name, create, naive) => {
  it('matches the reference implementation for any sequence of requests', () => {
    fc.assert(
      fc.property(requests, fc.nat(), (calls, seed) => {
        const service = create(Random.fromSeed(seed));
        const reference = naive(Random.fromSeed(seed));
        for (const { src, body } of calls) {
          expect(summarizeReply(service.serve(src, body))).toBe(reference(src, body));
        }
      }),
      { numRuns: runs(30) },
    );
  });
});
