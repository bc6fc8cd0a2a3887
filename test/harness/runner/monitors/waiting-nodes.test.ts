import { describe, expect, it } from '@jest/globals';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { SimulatedClock } from '../../../../src/harness/cluster/time/simulated-clock.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { type TestOutcome, TestRun } from '../../../../src/harness/runner/test-run.ts';
import type { Body } from '../../../../src/node/wire/message.ts';
import {
  type Handler,
  type Self,
  ThreadHost,
  type Wait,
} from '../../../support/plain/thread-host.ts';

type HandlerSteps = Generator<Wait, void, Body | undefined>;

/** Describes a node that forwards each value to its peers. */
interface NodeVariant {
  hasThreads?: boolean;
  spins?: boolean;
  faults?: Fault[];
  /** Runs when a client adds a value, before the node replies. */
  add?: (self: Self, value: number) => HandlerSteps;
  /** Runs when a peer forwards a value. */
  told?: (self: Self, value: number, from: string) => HandlerSteps;
  /** Whether the node replies to a client that adds a value. */
  replies?: boolean;
  /** The type of peer message that the node handles. */
  knows?: string;
  /** Whether the node replies to the client before it forwards the value. */
  repliesFirst?: boolean;
  repliesToOthers?: boolean;
}

const createRequest = (dest: string, value: number, ms?: number): Wait => {
  return { ask: dest, body: { type: 'tell', value }, ...(ms !== undefined && { ms }) };
};
function* forwardToPeers({ peers }: Self, value: number, ms?: number): HandlerSteps {
  for (const peer of peers) yield createRequest(peer, value, ms);
}
function* forwardWithLock(self: Self, value: number): HandlerSteps {
  yield { lock: true };
  yield* forwardToPeers(self, value);
  yield { lock: false };
}
function* forwardUntilAcknowledged({ peers }: Self, value: number): HandlerSteps {
  for (const peer of peers) while (!(yield createRequest(peer, value, 1000)));
}
function* doNothing(): HandlerSteps {}

/** For each workload, the request field that holds the added value and the body of a read reply. */
const workloads = {
  broadcast: { value: 'message', read: (values: number[]) => ({ messages: [...values] }) },
  'g-counter': {
    value: 'delta',
    read: (values: number[]) => ({ value: values.reduce((sum, addend) => sum + addend, 0) }),
  },
};

function createHandler(workload: keyof typeof workloads, variant: NodeVariant): Handler {
  const { value: name, read } = workloads[workload];
  const { add = forwardToPeers, told = doNothing, replies = true, knows = 'tell' } = variant;
  const { repliesFirst = false, repliesToOthers = true } = variant;
  return function* handle(self, body) {
    const { type } = body;
    if (type === 'topology') self.reply({ type: 'topology_ok' });
    else if (type === 'read') self.reply({ type: 'read_ok', ...read(self.values) });
    else if (name in body) {
      self.values.push(body[name] as number);
      if (repliesFirst) self.reply({ type: `${type}_ok` });
      yield* add(self, body[name] as number);
      if (replies && !repliesFirst) self.reply({ type: `${type}_ok` });
    } else if (type === knows) {
      self.values.push(body.value as number);
      yield* told(self, body.value as number, body.src as string);
      if (repliesToOthers) self.reply({ type: 'tell_ok' });
    }
  };
}

function runTest(
  workload: keyof typeof workloads,
  variant: NodeVariant,
  changes: object = {},
): TestOutcome {
  const clock = new SimulatedClock();
  const { hasThreads = true, spins = false, faults = [] } = variant;
  const host = new ThreadHost({
    clock,
    handle: createHandler(workload, variant),
    hasThreads,
    spins,
  });
  const options = completeOptions({
    workload,
    nodeCount: 2,
    timeLimit: 12,
    quietTime: 1,
    rate: 10,
    latency: 10,
    seed: 1,
    schedule: faults,
    ...changes,
  });
  const outcomes: TestOutcome[] = [];
  new TestRun(options, { clock, host, journals: [] }, (end) => outcomes.push(end)).start();
  while (outcomes.length === 0) clock.step();
  return outcomes[0] as TestOutcome;
}

function findCauses(
  workload: keyof typeof workloads,
  variant: NodeVariant,
  changes = {},
): string[] {
  return runTest(workload, variant, changes)
    .results.findings.filter(({ type }) => ['silent', 'unserved', 'no answer'].includes(type))
    .flatMap(({ evidence }) => evidence.flatMap(({ why = [] }) => why));
}

it('warns about a reply after the client timeout, because Maelstrom then disconnects the node', () => {
  const getLateReplyWarnings = (ms: number) => {
    const { results } = runTest('broadcast', {
      add: function* sleep() {
        yield { sleepMs: ms };
      },
    });
    return (results.summary ?? []).flatMap(([name, text]) => (name === 'late reply' ? [text] : []));
  };
  expect(getLateReplyWarnings(6000)).toEqual([
    expect.stringMatching(
      /^n\d sent the reply .*broadcast_ok.* to c\d+ .* Maelstrom ignores all later output from n\d/,
    ),
  ]);
  expect(getLateReplyWarnings(4000)).toEqual([]);
});

const partition = (to: number): Fault[] => [
  { kind: 'partition', from: 0, to, shape: 'one', cuts: { n0: ['n1'], n1: ['n0'] } },
];
const sendRequestBack: NodeVariant['told'] = function* sendRequestBack({ peers }, value) {
  yield createRequest(peers[0] as string, value);
};
const sleeps = (sleepMs: number) =>
  function* sleep(): HandlerSteps {
    yield { sleepMs };
  };

const stuck = /^n\d has sent no replies since \d\.\d s/;
const unserved = /^n\d replied to \d+ read requests?, but not to \d \w+/;
const requestPattern = /sent \{"type":"tell","value":\d,"msg_id":\d+\} to n\d/;

/**
 * Node variants and the patterns that their diagnosis must match. Correct variants have no patterns
 * and must produce no diagnosis.
 */
const cases: [what: string, manner: NodeVariant, ...says: RegExp[]][] = [
  ['forward values correctly', {}],
  ['are slow', { add: sleeps(1000) }],
  ['retry during a partition', { add: forwardUntilAcknowledged, faults: partition(6) }],
  [
    'stop reading while they wait',
    { hasThreads: false },
    stuck,
    requestPattern,
    /keeps? reading messages/,
  ],
  [
    'stop reading while they wait, and retry',
    { hasThreads: false, add: forwardUntilAcknowledged },
    stuck,
    requestPattern,
    /keeps? reading messages/,
  ],
  [
    'hold a lock while they wait',
    { add: forwardWithLock, told: forwardWithLock },
    unserved,
    requestPattern,
    /, but n\d got no reply to its own request to n\d\. .* waits for a lock/,
  ],
  [
    'send a request back before they reply',
    { told: sendRequestBack },
    unserved,
    requestPattern,
    /, but n\d got no reply to its own request to n\d\. Check whether n\d sends its own request/,
  ],
  [
    'wait forever for a lost message',
    { faults: partition(12) },
    unserved,
    requestPattern,
    /was lost \(n\d → n\d was partitioned\)\. Check that n\d times out or retries, and that it answers the client/,
  ],
  [
    'do not handle the request type',
    { knows: 'tel' },
    unserved,
    requestPattern,
    /Check that n\d handles "tell"/,
  ],
  ['omit a reply', { replies: false }, unserved, /\. Check that its \w+ handler sends a reply$/],
  [
    'sleep',
    { hasThreads: false, add: sleeps(60_000) },
    stuck,
    /next message it received was .*(message|delta).* from c\d\. Check whether the handler sleeps/,
  ],
  [
    'run an infinite loop',
    { hasThreads: false, add: sleeps(60_000), spins: true },
    stuck,
    /next message it received was .*(message|delta).* from c\d\. .* Check for an infinite loop/,
  ],
];

describe.each(['broadcast', 'g-counter'] as const)(
  'the diagnosis of stalled %s nodes',
  (workload) => {
    it.each(cases)('is correct for nodes that %s', (_, variant, ...patterns) => {
      const causes = findCauses(workload, variant);
      expect(causes).toHaveLength(patterns.length > 0 ? 2 : 0);
      for (const cause of causes) for (const pattern of patterns) expect(cause).toMatch(pattern);
    });
  },
);

function* forwardWithLockAndTimeout(self: Self, value: number): HandlerSteps {
  yield { lock: true };
  yield { sleepMs: 300 };
  yield* forwardToPeers(self, value, 1000);
  yield { lock: false };
}
function* awaitLock(): HandlerSteps {
  yield { lock: true };
  yield { lock: false };
}
const forwardWithTimeout: NodeVariant['add'] = (self, value) => forwardToPeers(self, value, 1000);
/** Sends requests with a msg_id but does not wait for the replies. */
const forwardWithoutWaiting: NodeVariant['add'] = (self, value) => forwardToPeers(self, value, 0);
function* retryUniqueRequest(
  { peers, values: { length: nth } }: Self,
  value: number,
): HandlerSteps {
  const body = { type: 'tell', value, nth };
  for (const peer of peers) while (!(yield { ask: peer, body, ms: 1000 }));
}
function* resendAllValues(self: Self): HandlerSteps {
  if (self.values.length > 1) return; // The first handler already runs the loop.
  for (;;) {
    for (const value of self.values) yield* forwardToPeers(self, value, 0);
    yield { sleepMs: 1000 };
  }
}
const neverRepliedPattern =
  /^n\d sent .*"tell".* to n\d, but n\d never replied\. Check that n\d handles "tell" and sends a reply$/;
const silent = { repliesToOthers: false };

describe.each(['broadcast', 'g-counter'] as const)(
  'the diagnosis of unanswered requests between %s nodes',
  (workload) => {
    it.each<[what: string, manner: NodeVariant, ...says: RegExp[]]>([
      [
        'time out because each holds a lock',
        { add: forwardWithLockAndTimeout, told: awaitLock },
        /waits for a lock/,
      ],
      [
        'wait for a reply that is never sent',
        { ...silent, add: forwardWithTimeout },
        neverRepliedPattern,
      ],
      [
        'retry until they receive a reply',
        { ...silent, repliesFirst: true, add: retryUniqueRequest },
        neverRepliedPattern,
      ],
      ['expect no reply', { ...silent, add: forwardWithoutWaiting }],
      [
        'expect no reply and periodically resend all values',
        { ...silent, repliesFirst: true, add: resendAllValues },
      ],
      [
        'retry requests to a partitioned peer',
        { repliesFirst: true, add: forwardUntilAcknowledged, faults: partition(12) },
      ],
    ])('is correct for nodes that %s', (_, variant, ...patterns) => {
      const causes = findCauses(workload, variant);
      expect(causes).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
    });
  },
);

describe('the diagnosis of nodes with a backlog, which never wait for a peer', () => {
  /** Each value causes `copies` requests to each peer, and each of those takes `ms`. */
  const explain = (copies: number, ms: number, seed: number) => {
    const variant: NodeVariant = {
      hasThreads: false,
      repliesFirst: true,
      *add(self, value) {
        for (let i = 0; i < copies; i++) yield* forwardToPeers(self, value, 0);
      },
      told: sleeps(ms),
    };
    return findCauses('broadcast', variant, { nodeCount: 3, concurrency: '3n', seed });
  };

  it('blames no wait, whatever the length of the backlog', () => {
    const causes = [15, 60, 200].flatMap((ms) =>
      [400, 1500, 4000].flatMap((loadMs, seed) => explain(Math.ceil(loadMs / ms), ms, seed)),
    );
    expect(causes.filter((cause) => !/still replying to earlier requests/.test(cause))).toEqual([]);
    expect(causes.length).toBeGreaterThan(0);
  });
});

it('does not deny a late reply that follows a slow request to a peer', () => {
  const [cause] = findCauses('broadcast', {
    told: function* sleep() {
      yield { sleepMs: 6000 };
    },
  });
  expect(cause).toMatch(/but not to .* before the client timeout\. n\d sent /);
});
