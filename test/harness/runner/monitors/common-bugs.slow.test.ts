import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from '@jest/globals';
import { getOrAdd } from '../../../../src/harness/utils/get-or-add.ts';
import { SimulatedClock } from '../../../../src/harness/cluster/time/simulated-clock.ts';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { explainRun } from '../../../../src/harness/report/explain-run.ts';
import { RunWriter } from '../../../../src/harness/results/run-writer.ts';
import { isLikelyCause } from '../../../../src/harness/checkers/finding-types.ts';
import {
  formatWithCause,
  summarizeResults,
} from '../../../../src/harness/results/summary/run-verdict.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { type TestOutcome, TestRun } from '../../../../src/harness/runner/test-run.ts';
import type { Body } from '../../../../src/node/wire/message.ts';
import { type Handler, type Self, ThreadHost } from '../../../support/plain/thread-host.ts';

const root = mkdtempSync(join(tmpdir(), 'mistakes-'));
afterAll(() => rmSync(root, { recursive: true }));

interface RunOptions {
  hasThreads?: boolean;
  latency?: number;
  rate?: number;
  timeLimit?: number;
  schedule?: Fault[];
}

/**
 * Runs a simulated test of nodes that use `handle`, and returns the line that follows the verdict.
 */
async function getExplanation(
  workload: string,
  handle: Handler,
  { hasThreads = true, ...more }: RunOptions = {},
): Promise<string> {
  const options = completeOptions({
    workload,
    nodeCount: 2,
    concurrency: 8,
    timeLimit: 8,
    quietTime: 1,
    rate: 40,
    latency: 1,
    seed: 1,
    ...more,
  });
  const run = { options, isSimulated: true, node: { bin: 'node', args: [] } };
  const store = new RunWriter(root, run, () => '');
  const clock = new SimulatedClock();
  const host = new ThreadHost({ clock, handle, hasThreads });
  const outcomes: TestOutcome[] = [];
  new TestRun(options, { clock, host, journals: [store] }, (end) => outcomes.push(end)).start();
  while (outcomes.length === 0) clock.step();
  const { results } = explainRun(await store.close(outcomes[0] as TestOutcome), [], 'maelstrom');
  const { text, finding } = summarizeResults(results, 'maelstrom');
  expect(isLikelyCause({ type: finding ?? '' })).toBe(false);
  const [first] = results.findings;
  return first && isLikelyCause(first)
    ? formatWithCause(first, first.sentence ?? first.problem)
    : text;
}

type HandlerSteps = ReturnType<Handler>;

/**
 * Sends a request to lin-kv and returns the reply, or `undefined` after the optional timeout of
 * `ms` milliseconds.
 */
function* callLinKv(body: Body, ms?: number): Generator<never, Body | undefined, Body | undefined> {
  return yield { ask: 'lin-kv', body, ...(ms !== undefined && { ms }) } as never;
}

function* readTotal(ms?: number) {
  const response = yield* callLinKv({ type: 'read', key: 'total' }, ms);
  return Number(response?.value ?? 0);
}

/**
 * Creates the handler for a counter stored in lin-kv, with the given add and read implementations.
 */
const counter = (
  add: (now: number, sum: number) => Generator<never, unknown, Body | undefined>,
  read: (self: Self) => Generator<never, number, Body | undefined> = () => readTotal(),
): Handler =>
  function* handle(self, { type, delta }): HandlerSteps {
    if (type === 'read') return self.reply({ type: 'read_ok', value: yield* read(self) });
    const now = yield* readTotal();
    yield* add(now, now + Number(delta));
    self.reply({ type: 'add_ok' });
  };

const cas = (from: number, to: number): Body => {
  return { type: 'cas', key: 'total', from, to, create_if_not_exists: true };
};

function* casUntilDone(now: number, sum: number, ms?: number) {
  for (let from = now; ; from = yield* readTotal()) {
    const response = yield* callLinKv(cas(from, from + sum - now), ms);
    if (response?.type === 'cas_ok') return;
  }
}

/**
 * Creates a broadcast handler with one callback for each new value and one that runs before each
 * read.
 */
const broadcast = (
  storeValue: (self: Self, value: number) => HandlerSteps,
  beforeRead: (self: Self) => HandlerSteps = function* none() {},
): Handler =>
  function* handle(self, body): HandlerSteps {
    if (body.type === 'read') {
      yield* beforeRead(self);
      self.reply({ type: 'read_ok', messages: [...self.values] });
    } else {
      if (body.type !== 'topology') yield* storeValue(self, body.message as number);
      self.reply({ type: `${body.type}_ok` });
    }
  };

function* forwardAndWait({ peers, values }: Self, value: number): HandlerSteps {
  if (values.includes(value)) return;
  values.push(value);
  for (const peer of peers) yield { ask: peer, body: { type: 'broadcast', message: value } };
}

let latestReply: Self['reply'] = () => {};
const cache = new Map<string, number>();
const logs = new Map<string, unknown[]>();
let [reads, idCounter] = [0, 0];
const sumNumbers = (numbers: readonly number[]) => numbers.reduce((sum, addend) => sum + addend, 0);

it.each<[bug: string, workload: string, handle: Handler, says: RegExp, more?: RunOptions]>([
  [
    'stores the current request in a global variable',
    'lin-kv',
    function* handle({ reply }, body) {
      latestReply = reply;
      const response = yield* callLinKv(body);
      latestReply(response as Body);
    },
    /^n\d replied .* from c\d+( with .*)?, and did not reply in time to .*\. Check whether it stores the request in a variable/,
  ],
  [
    'queries the next node before it replies',
    'broadcast',
    broadcast(forwardAndWait, function* beforeRead({ peers: [next = ''] }) {
      yield { ask: next, body: { type: 'read' } };
    }),
    /^Request cycle: n\d waits for n\d and n\d waits for n\d\. Each node sent \{"type":"read"\} and got no reply/,
    { latency: 5 },
  ],
  [
    'stops reading messages while it waits',
    'broadcast',
    broadcast(forwardAndWait),
    /^n\d has sent no replies since .* n\d sent .* to n\d, .*\. A node must keep reading messages/,
    { hasThreads: false },
  ],
  [
    'replies after the client timeout',
    'broadcast',
    broadcast(function* storeValue({ values }, value) {
      yield { sleepMs: 6000 };
      values.push(value);
    }),
    /^n\d replied to .*but not to \d+ broadcast requests? before the client timeout\. n\d took 6\.0 s to reply .*, but clients time out after 5 s/,
  ],
  [
    'forgets values',
    'broadcast',
    broadcast(function* storeValue(self, value) {
      yield* forwardAndWait(self, value);
      if (value > 20) self.values.splice(self.values.indexOf(value - 20), 1);
    }),
    /^\d+ values were lost: .* n0 returned value 0 at 3\.27 s, but its reads from 3\.35 s on did not include the value\. In between, it received 4 "broadcast" messages /,
  ],
  [
    'serves reads from a local cache',
    'lin-kv',
    function* handle({ id, reply }, { type, key, value, from, to }) {
      const cacheKey = `${id} ${key as string}`;
      if (type === 'read' && cache.has(cacheKey)) {
        return reply({ type: 'read_ok', value: cache.get(cacheKey) });
      }
      const response = (yield* callLinKv({ type, key, value, from, to })) as Body;
      if (response.type === 'read_ok') cache.set(cacheKey, response.value as number);
      if (response.type === 'write_ok') cache.set(cacheKey, value as number);
      const { in_reply_to: _, ...fields } = response;
      reply(fields as Body);
    },
    /^n\d replied .*"read_ok".* from memory, without reading lin-kv after another node wrote to it$/,
  ],
  [
    'returns values as strings',
    'g-set',
    function* handle({ values, reply, peers }, { type, element, copy }) {
      if (type === 'read') return reply({ type: 'read_ok', value: values.map(String) });
      values.push((element ?? copy) as number);
      if (type === 'add')
        for (const peer of peers) yield { ask: peer, body: { type: 'copy', copy: element }, ms: 0 };
      reply({ type: `${type}_ok` });
    },
    /^\d+ values were lost: .*\. Value 0 is missing, and a read has the string "0"$/,
  ],
  [
    'ignores a failed cas',
    'g-counter',
    counter((now, sum) => callLinKv(cas(now, sum))),
    /^lin-kv rejected .*"cas".* n\d still replied "add_ok" to its client\. When a cas fails, read the key again and retry$/,
  ],
  [
    'overwrites concurrent writes',
    'g-counter',
    counter((_, sum) => callLinKv({ type: 'write', key: 'total', value: sum })),
    /^Nodes overwrote values that had changed since they read them\. Use cas instead of write/,
  ],
  [
    'repeats an add after a timeout',
    'g-counter',
    counter((now, sum) => casUntilDone(now, sum, 1000)),
    /^n\d raised key .* by \d+ in total with cas, but its clients asked it to add only \d+\. Did the node retry after a timeout\?/,
    {
      schedule: [
        { kind: 'service-slow', from: 1, to: 3, services: ['lin-kv'], delayMs: 600 } as Fault,
      ],
    },
  ],
  [
    'caches the first value that it reads',
    'g-counter',
    counter(casUntilDone, function* read({ id }) {
      const value = cache.get(id) ?? (yield* readTotal());
      cache.set(id, value);
      return value;
    }),
    /^n\d replied .*"read_ok".* from memory, without reading lin-kv after another node wrote to it$/,
    { seed: 2 },
  ],
  [
    'assigns the same offsets as other nodes',
    'kafka',
    function* handle({ id, peers, reply }, { type, key, msg, offsets = {} }) {
      const getLog = (name: unknown) => getOrAdd(logs, `${id} ${name as string}`, () => []);
      if (type === 'copy') getLog(key).push(msg);
      else if (type === 'send') {
        reply({ type: 'send_ok', offset: getLog(key).push(msg) - 1 });
        for (const peer of peers) yield { ask: peer, body: { type: 'copy', key, msg }, ms: 0 };
      } else if (type === 'poll') {
        const msgs = Object.entries(offsets as Record<string, number>).map(([name, from]) => {
          const list = getLog(name).map((message, offset) => [offset, message]);
          return [name, list.slice(from)];
        });
        reply({ type: 'poll_ok', msgs: Object.fromEntries(msgs) });
      } else {
        reply({ type: `${type}_ok`, ...(type.startsWith('list') && { offsets: {} }) });
      }
    },
    /^(Offset \d+ of log \d+ was assigned to messages? .* by n\d|Message \d+ of log \d+ (appears at multiple offsets: |was acknowledged at offset))/,
    { latency: 100, timeLimit: 2 },
  ],
  [
    'skips the key of the last node',
    'g-counter',
    function* handle({ id, peers, values, reply }, { type, delta }) {
      if (type === 'add') {
        values.push(Number(delta));
        yield* callLinKv({ type: 'write', key: id, value: sumNumbers(values) });
        yield { sleepMs: 40 };
        return reply({ type: 'add_ok' });
      }
      // The node also stores a read counter, which must not be mistaken for part of the sum.
      yield* callLinKv({ type: 'write', key: `reads of ${id}`, value: (reads += 1) });
      let value = 0;
      for (const key of [id, ...peers].toSorted().slice(0, -1)) {
        value += Number((yield* callLinKv({ type: 'read', key }))?.value ?? 0);
      }
      reply({ type: 'read_ok', value });
    },
    /^n\d read key "n0" in lin-kv to compute its reply, but did not read key "n1" in lin-kv, which holds the rest of the sum$/,
  ],
  [
    'takes offsets from a shared counter but replicates messages late',
    'kafka',
    function* handle({ id, peers, reply }, { type, key, msg, offset, offsets = {} }) {
      const getLog = (name: unknown) => getOrAdd(logs, `drawn ${id} ${name as string}`, () => []);
      if (type === 'copy') getLog(key)[offset as number] = msg;
      else if (type === 'send') {
        for (let from = 0, done = false; !done;) {
          from = yield* readTotal();
          done = (yield* callLinKv(cas(from, from + 1)))?.type === 'cas_ok';
          if (done) getLog(key)[from] = msg;
          if (done) reply({ type: 'send_ok', offset: from });
          if (!done) continue;
          yield { sleepMs: 150 };
          for (const peer of peers) {
            yield { ask: peer, body: { type: 'copy', key, msg, offset: from }, ms: 0 };
          }
        }
      } else if (type === 'poll') {
        const msgs = Object.entries(offsets as Record<string, number>).map(([name, from]) => [
          name,
          getLog(name).flatMap((message, index) => (index >= from ? [[index, message]] : [])),
        ]);
        reply({ type: 'poll_ok', msgs: Object.fromEntries(msgs) });
      } else {
        reply({ type: `${type}_ok`, ...(type.startsWith('list') && { offsets: {} }) });
      }
    },
    /^Messages? .* of log \d+ (was|were) (skipped|acknowledged)/,
    { rate: 200 },
  ],
  [
    'uses the time as an ID during a partition',
    'unique-ids',
    function* handle({ reply }) {
      yield { sleepMs: 1 };
      reply({ type: 'generate_ok', id: Math.floor(idCounter++ / 3) });
    },
    /^3 requests returned the same ID: 0$/,
    { schedule: [{ kind: 'partition', from: 0, to: 8, shape: 'one', cuts: { n0: ['n1'] } }] },
  ],
])(
  'the first finding explains the failure of a node that %s (%s)',
  async (_, workload, handle, expected, more = {}) => {
    expect(await getExplanation(workload, handle, more)).toMatch(expected);
  },
);

/** Stores all keys in one value of lin-kv, which it reads and then overwrites. */
const overwritesDatabase: Handler = function* handle({ reply }, { txn }) {
  const stored = yield* callLinKv({ type: 'read', key: 'db' });
  const writes = [...((stored?.value ?? []) as [unknown, unknown][])];
  const results = (txn as [string, unknown, unknown][]).map(([f, key, value]) => {
    if (f !== 'r') writes.push([key, value]);
    // No read returns a write, so the test fails whether or not an overwrite loses anything.
    return [f, key, value];
  });
  yield* callLinKv({ type: 'write', key: 'db', value: writes });
  reply({ type: 'txn_ok', txn: results });
};

it.each([
  ['txn-list-append', true],
  ['txn-rw-register', false],
])('an overwrite is a cause only if clients never overwrite values: %s', async (name, isCause) => {
  const text = await getExplanation(name, overwritesDatabase, { timeLimit: 2, rate: 200 });
  expect(text).toMatch(isCause ? /^Nodes overwrote values/ : /transaction/i);
  expect(text.startsWith('Nodes overwrote values')).toBe(isCause);
  expect(text).not.toMatch(/serializable/);
});
