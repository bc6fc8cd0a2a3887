import { describe, expect, it } from '@jest/globals';
import { type Fault, simulate, type SimulatedTest } from 'maelstate/testing';
import linKv from '../../../../machines/lin-kv/lin-kv.ts';
import listAppend from '../../../../machines/txn-list-append/txn-list-append.ts';
import {
  createCounterNode,
  createFixedLeaderNode,
  createHubWriteNode,
  createResendingNode,
  createSetNode,
  toStar,
} from '../../../support/nodes/lasting-nodes.ts';

const toIds = (digits: string) => [...digits].map((digit) => `n${digit}`);
const kill = (nodes: string, from = 2, to = 9999): Fault => ({
  kind: 'kill',
  from,
  to,
  nodes: toIds(nodes),
});
const pause = (nodes: string): Fault => ({ kind: 'pause', from: 2, to: 9999, nodes: toIds(nodes) });

/** `01-34` cuts n0 and n1 from n3 and n4. `0>1` drops only the messages from n0 to n1. */
function cut(text: string): Fault {
  const cuts: Record<string, string[]> = {};
  const [left, right] = text.split(/[->]/).map(toIds);
  for (const id of right!) cuts[id] = left!;
  if (text.includes('-')) for (const id of left!) cuts[id] = right!;
  return {
    kind: text.includes('-') ? 'partition' : 'one-way',
    from: 2,
    to: 9999,
    shape: 'custom',
    cuts,
  };
}

const tree: Record<string, string> = { n0: '12', n1: '034', n2: '0', n3: '1', n4: '1' };
const nodes = {
  star: ['broadcast', createSetNode({ to: toStar })],
  tree: ['broadcast', createSetNode({ to: ({ me }) => toIds(tree[me]!) })],
  gossip: ['broadcast', createSetNode()],
  direct: ['broadcast', createSetNode({ relays: false })],
  silent: ['broadcast', createSetNode({ to: () => [] })],
  evicting: ['broadcast', createSetNode({ relays: false, evicts: true })],
  'hub writes': ['broadcast', createHubWriteNode()],
  resending: ['broadcast', createResendingNode()],
  counter: ['g-counter', createCounterNode()],
  'pn-counter': ['pn-counter', createCounterNode()],
  'direct counter': ['g-counter', createCounterNode({ relays: false })],
  'evicting counter': ['g-counter', createCounterNode({ relays: false, evicts: true })],
  'fixed leader': ['lin-kv', createFixedLeaderNode('n0')],
  leaderless: ['lin-kv', createFixedLeaderNode('none')],
  raft: ['lin-kv', linKv],
} as const;

function run(name: keyof typeof nodes, schedule: Fault[], test: Partial<SimulatedTest> = {}) {
  const [workload, node] = nodes[name];
  return simulate({
    node,
    workload,
    schedule,
    noHeal: true,
    timeLimit: 6,
    quietTime: 4,
    rate: 20,
    seed: 1,
    ...test,
  });
}

/** The verdict, the strict verdict, and the type of the finding that decides them. */
const passes = [true, true, undefined];
const untested = [true, 'unknown', 'untested'];
const neverServes = ['unknown', 'unknown', 'no success'];
const showsNothing = ['unknown', 'unknown', 'untested'];
const diverges = [false, false, 'not converged'];

describe('a test with noHeal', () => {
  it.each<[keyof typeof nodes, string, Fault[], unknown[], Partial<SimulatedTest>?]>([
    ['star', 'its hub dies', [kill('0')], diverges],
    ['star', 'its hub stays paused', [pause('0')], diverges],
    ['star', 'its hub stops receiving', [cut('1234>0')], diverges],
    ['star', 'a leaf dies', [kill('3')], passes],
    ['star', 'its hub returns', [kill('0', 2, 4)], untested],
    ['star', 'an overlapping kill restarts its hub', [kill('0', 1, 3), kill('0')], untested],
    ['tree', 'an inner link is cut', [cut('0-1')], diverges],
    ['tree', 'a leaf is isolated', [cut('4-0123')], passes],
    ['direct', 'there is a bridge', [cut('01-34')], diverges],
    ['gossip', 'there is a bridge', [cut('01-34')], passes],
    ['gossip', 'it is split and a node dies', [cut('01-234'), kill('4', 5)], passes],
    ['gossip', 'one side hears the other', [cut('01>234')], passes],
    ['gossip', 'every node dies', [kill('01234')], untested],
    ['silent', 'its only peer dies', [kill('0')], untested, { nodeCount: 2 }],
    ['evicting', 'a node dies', [kill('0', 4)], diverges],
    ['hub writes', 'its hub dies', [kill('0')], untested],
    ['hub writes', 'a leaf dies', [kill('3')], passes],
    ['resending', 'a peer dies', [kill('0')], passes, { nodeCount: 3, quietTime: 1 }],
    ['resending', 'a peer stops sending', [cut('0>12')], passes, { nodeCount: 3, quietTime: 1 }],
    ['counter', 'it is split', [cut('01-234')], passes],
    ['pn-counter', 'it is split', [cut('01-234')], passes],
    ['direct counter', 'there is a bridge', [cut('01-34')], diverges],
    ['evicting counter', 'a node dies', [kill('0', 5.5)], diverges],
    ['fixed leader', 'it dies', [kill('0', 5)], [false, false, 'no progress'], { rate: 200 }],
    ['fixed leader', 'a follower dies', [kill('2', 5)], passes, { rate: 200 }],
    ['leaderless', 'a node dies', [kill('2')], neverServes],
    ['leaderless', 'most nodes die', [kill('012')], showsNothing],
    ['raft', 'two of five nodes die', [kill('01')], passes],
    ['raft', 'its quorum dies early', [kill('01', 1)], untested, { nodeCount: 3, rate: 5 }],
    ['raft', 'its quorum dies at once', [kill('01', 0)], showsNothing, { nodeCount: 3 }],
    ['raft', 'a node dies before it bootstraps', [kill('0', 0)], neverServes, { latency: 50 }],
    [
      'raft',
      'its majority forgot its data',
      [kill('12', 2, 3), kill('0', 2)],
      untested,
      { nodeCount: 3 },
    ],
  ])('knows the verdict of %s when %s', async (...[name, , schedule, expected, test]) => {
    const { results } = await run(name, schedule, test);
    const strict = results['strictly-valid?'];
    const decisive = results.findings.findLast(
      (finding) => strict !== true && finding.strict === strict,
    );
    expect([results['valid?'], strict, decisive?.type]).toEqual(expected);
  });

  it('says what lasted and which nodes were compared', async () => {
    const { results } = await run('gossip', [pause('0'), cut('1-234'), cut('2>3')]);
    expect(results.summary?.slice(0, 2)).toEqual([
      [
        'lasted',
        'n0 stayed paused; n1 stayed cut off from n2, n3 and n4; messages from n2 to n3 stayed blocked',
      ],
      ['compared', 'n2, n3 and n4 (connected to no other node: n1)'],
    ]);
    expect(results.workload).toMatchObject({ components: [['n1'], ['n2', 'n3', 'n4']] });
  });

  it.each([
    [[cut('0-4')], 'the link between n0 and n4 stayed cut', 'All 5 nodes'],
    [
      [cut('01-3'), pause('4')],
      'n4 stayed paused; the links between {n0, n1} and n3 stayed cut',
      'n0, n1, n2 and n3',
    ],
  ])('does not call nodes cut off if they stay connected: %#', async (faults, lasted, subject) => {
    const { results } = await run('gossip', faults);
    expect(results.summary?.[0]).toEqual(['lasted', lasted]);
    expect(results.success).toBe(
      `${subject} were connected at the end, and their final reads agree`,
    );
  });

  it.each([
    ['tree', true],
    ['total', false],
  ] as const)('names the %s topology only if it has no working path', async (topology, isNamed) => {
    const { summary } = await run('tree', [cut('0-1')], { topology });
    expect(summary.includes('--topology total')).toBe(isNamed);
  });

  it('does not blame the topology if the nodes ignore it, and names the quiet time', async () => {
    const { summary } = await run('direct', [cut('0-1')], { topology: 'line' });
    expect(summary).not.toContain('--topology');
    expect(summary).toContain('--quiet-time');
  });

  it('says that a node in the finding had restarted', async () => {
    const { summary } = await run('star', [kill('1', 1, 3), kill('0')]);
    expect(summary).toContain('n1 had restarted without a disk');
  });

  it('appends no element that a list of operations already appended', async () => {
    const operations = [0, 1, 2].map((key) => ({
      time: 1e9,
      worker: 1,
      f: 'txn',
      value: [
        ['append', key, 1],
        ['r', key, null],
      ],
    }));
    const test = { operations, schedule: [kill('0')], noHeal: true, timeLimit: 3, quietTime: 2 };
    const { history } = await simulate({ node: listAppend, workload: 'txn-list-append', ...test });
    const appends = history
      .flatMap(({ type, value }) => (type === 'invoke' ? (value as unknown[][]) : []))
      .filter(([kind]) => kind === 'append');
    expect(appends.length).toBeGreaterThan(operations.length);
    expect(new Set(appends.map(String)).size).toBe(appends.length);
  });

  it.each<[Partial<SimulatedTest>, RegExp]>([
    [{ workload: 'kafka' }, /no rule for the kafka workload/],
    [{ schedule: undefined, nemesis: ['loss'] } as never, /needs a fault that can last/],
    [{ concurrency: 2 }, /a client for every node/],
    [{ killWhen: 'replicated' }, /--kill-when replicated/],
    [{ settings: { maxStaleness: 500 } }, /--max-staleness/],
  ])('is refused with %j', async (test, message) => {
    await expect(run('gossip', [kill('0')], test)).rejects.toThrow(message);
  });
});

it('without noHeal, a fault ends at the time limit, and the summary shows that end', async () => {
  const { valid, summary } = await run('star', [pause('0')], { noHeal: false });
  expect(valid).toBe(true);
  expect(summary).toMatch(/2\.0 – +6\.0 s +pause/);
  expect(summary).toContain('add --no-heal');
});
