import { expect, it } from '@jest/globals';
import {
  defineNode,
  defineProtocol,
  Json,
  message,
  reply,
  replyTo,
  request,
  RpcError,
  type View,
} from 'maelstate';
import { type AnyStateMachine, assign, emit, setup } from 'xstate';
import { DEFAULT_BOUNDS } from '../../../../src/harness/model-checker/bounds.ts';
import { INITIAL_MODE, prepareSearch } from '../../../../src/harness/model-checker/prepare.ts';
import { findWorkload } from '../../../../src/harness/workloads/find-workload.ts';
import { play, verify } from '../../../../src/testing.ts';
import { modelCheckMachine } from '../model-check-machine.ts';

const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  generate: request({}, { id: Json }),
  read: request({ key: Json }, { value: Json }),
  write: request({ key: Json, value: Json }),
  cas: request({ key: Json, from: Json, to: Json }),
  ping: message(),
  pong: message(),
});

const createMachine = (config: object) =>
  setup({ schemas: protocol } as never).createMachine({
    context: ({ input }: any) => ({ ...input }),
    ...config,
  } as never) as unknown as AnyStateMachine;

const answer = reply(({ event }: any) => ({ echo: event.body.echo }));
const hold = assign({ request: ({ event }: any) => event });
const answerHeld = replyTo(
  ({ context }: any) => context.request,
  ({ context }: any) => ({ echo: context.request.body.echo }),
);
const sendToPeers = (type: string) =>
  emit(({ context: { nodeId, nodeIds } }: any) => ({
    type: 'send',
    dest: nodeIds.filter((id: string) => id !== nodeId),
    body: { type },
  }));
const echoNode = createMachine({ on: { echo: { actions: answer } } });
const oneRequest = { nodeCount: 1, operations: 1 };

it('verify returns UNKNOWN with a reason if no operation ever succeeds', async () => {
  const result = await verify({ node: createMachine({}), workload: 'unique-ids', ...oneRequest });
  expect(result).toMatchObject({
    complete: false,
    reason: expect.stringMatching(/^no client operation succeeded.* no transition for "generate"/),
  });
  expect(result.problem).toBeUndefined();
});

it.each([
  ['write 0 1', 11, 'no write succeeded in any execution'],
  ['cas 0 1 2', 11, 'no write succeeded in any execution'],
  ['cas 0 1 2', 20, undefined],
])(
  'verify needs a successful write unless its condition is unmet: %s, error %i',
  async (write, code, doubt) => {
    const reject = { actions: reply(() => new RpcError(code, 'no')) };
    const read = { actions: reply(() => ({ value: null })) };
    const node = createMachine({ on: { read, write: reject, cas: reject } });
    const result = await modelCheckMachine(node, 'lin-kv', {
      nodeCount: 1,
      operations: [write, 'read 0'],
    });
    expect([result.end, result.doubt?.split('.')[0]]).toEqual([
      doubt ? 'doubtful' : 'complete',
      doubt,
    ]);
  },
);

it('verify counts a read of a missing key as a success', async () => {
  const read = { actions: reply(() => new RpcError(20, 'no such key')) };
  const node = createMachine({ on: { read } });
  const result = await modelCheckMachine(node, 'lin-kv', { nodeCount: 1, operations: ['read 0'] });
  expect([result.end, result.doubt]).toEqual(['complete', undefined]);
});

it('a goal is not reached while settled returns undefined', async () => {
  const view: View<any> = {
    node: () => ({}),
    settled: (nodes) => nodes.find(({ isLeader }) => isLeader) as never,
  };
  const { problem } = await modelCheckMachine(echoNode, 'echo', oneRequest, view);
  expect(problem).toContain('remains unsettled');
  expect(await play({ node: echoNode, view, workload: 'echo', choices: 'start 1' })).toEqual([
    problem,
  ]);
});

it('verify explains a violation that has only a type', async () => {
  const node = createMachine({ on: { echo: { actions: reply(() => new RpcError(11, 'no')) } } });
  const { problem } = await modelCheckMachine(node, 'echo', oneRequest);
  expect(problem).toBe('A node replied with an error (refused)');
});

it('verify returns UNKNOWN for a waiting node whose state never repeats', async () => {
  const count = assign({ ticks: ({ context }: any) => (context.ticks ?? 0) + 1 });
  const node = createMachine({
    initial: 'on',
    states: { on: { after: { 100: { target: 'on', reenter: true, actions: count } } } },
  });
  const view: View<any> = { node: ({ context }) => ({ waits: !(context.ticks > 1e6) }) };
  const result = await modelCheckMachine(
    node,
    'echo',
    { nodeCount: 1, operations: 0, timers: 0 },
    view,
  );
  expect(result).toMatchObject({
    end: 'doubtful',
    doubt: expect.stringContaining('no state repeats'),
  });
});

it('verify lists its checks, and the restarts and syncs that it does not explore', async () => {
  const node = defineNode({ machine: echoNode, stores: true });
  const { checks, reductions } = await modelCheckMachine(node, 'echo', { ...oneRequest, kills: 1 });
  expect(checks).toEqual([
    'setup of 1 node',
    'no invariants',
    'replies to 1 operation (1 can succeed)',
  ]);
  expect(reductions.join()).toMatch(/quick restarts.*during a sync/);
});

it.each([3000, 3_600_000])('a node that waits %i ms for the clock is not stuck', async (ms) => {
  const setDeadline = assign({ until: () => Date.now() + ms });
  const isDue = ({ context }: any) => Date.now() >= context.until;
  const poll = [
    { guard: isDue, target: 'idle', actions: answerHeld },
    { target: 'holding', reenter: true },
  ];
  const node = createMachine({
    initial: 'idle',
    states: {
      idle: { on: { echo: { target: 'holding', actions: [hold, setDeadline] } } },
      holding: { after: { 100: poll } },
    },
  });
  expect((await modelCheckMachine(node, 'echo', { ...oneRequest, timers: 1 })).end).toBe(
    'complete',
  );
  expect(await play({ node, workload: 'echo', choices: 'start 1\nask n0 echo 7' })).toEqual([]);
});

it('waits: false does not excuse a waiting client', async () => {
  const node = createMachine({ on: { echo: { actions: hold } } });
  const result = await modelCheckMachine(node, 'echo', oneRequest, {
    node: () => ({ waits: false }),
  });
  expect(result.problem).toContain('clients are waiting for n0');
});

it('a replay uses the client IDs and message IDs of the search', async () => {
  const isRetry = ({ context, event }: any) => context.lastId === event.body.msg_id;
  const remember = assign({ lastId: ({ event }: any) => event.body.msg_id });
  const node = createMachine({
    on: { echo: [{ guard: isRetry, actions: () => {} }, { actions: [remember, answer] }] },
  });
  const result = await modelCheckMachine(node, 'echo', { nodeCount: 1 });
  expect(result.problem).toContain('clients are waiting for n0');
  expect(result.choices![0]).toBe('start 1 new-clients');
  expect(await play({ node, workload: 'echo', choices: result.choices!.join('\n') })).toEqual([
    result.problem,
  ]);
});

it('a plain scenario reuses the client of a node, and numbers all requests with one counter', async () => {
  const seen: string[] = [];
  const record = ({ event }: any) => void seen.push(`${event.src} ${event.body.msg_id}`);
  const node = createMachine({ on: { echo: { actions: [record, answer] } } });
  await play({
    node,
    workload: 'echo',
    choices: 'start 2\nask n1 echo 1\nask n0 echo 2\nask n1 echo 3',
  });
  expect([...new Set(seen)]).toEqual(['c1 3', 'c2 4', 'c1 5']);
});

it('play reports an endless wait that needs a returning client', async () => {
  const isKnown = ({ context, event }: any) => context.request?.src === event.src;
  const node = createMachine({
    initial: 'on',
    states: { on: { after: { 100: { target: 'on', reenter: true } } } },
    on: { echo: [{ guard: isKnown, actions: () => {} }, { actions: [hold, answer] }] },
  });
  expect(
    await play({ node, workload: 'echo', choices: 'start 1\nask n0 echo 1\nask n0 echo 2' }),
  ).toEqual([expect.stringContaining('clients wait for n0')]);
});

it('a bug that needs a long outage replays for a node that reads only its incarnation', async () => {
  const createId = reply(({ context }: any) => ({ id: context.incarnation % 60_000 }));
  const count = assign({ incarnation: ({ context }: any) => context.incarnation + 1 });
  const node = createMachine({ on: { generate: { actions: [createId, count] } } });
  const { problem, choices } = await modelCheckMachine(node, 'unique-ids', {
    nodeCount: 1,
    kills: 1,
  });
  expect(choices).toContain('pass n0 3599990');
  expect(await play({ node, workload: 'unique-ids', choices: choices!.join('\n') })).toEqual([
    problem,
  ]);
});

it('verify checks invariants before the startup messages arrive', async () => {
  const isHigher = ({ context, event }: any) => event.src > context.nodeId;
  const node = createMachine({
    initial: 'leader',
    states: {
      leader: { entry: sendToPeers('ping'), on: { ping: { guard: isHigher, target: 'follower' } } },
      follower: {},
    },
  });
  const view: View<any> = {
    node: ({ value }) => ({ isLeader: value === 'leader', waits: false }),
    invariant: (nodes) =>
      nodes.filter(({ isLeader }) => isLeader).length > 1 ? 'two leaders' : undefined,
  };
  const result = await modelCheckMachine(node, 'echo', { operations: 0 }, view);
  expect(result).toMatchObject({ problem: 'two leaders', choices: ['start 3'] });
});

it('verify tells a shared object from two equal ones if a node updates in place', async () => {
  const share = assign({ draft: ({ context }: any) => context.committed });
  const edit = ({ context }: any) => void context.draft.push(1);
  const node = createMachine({
    context: () => ({ committed: [], draft: [] }),
    initial: 'open',
    states: { open: { after: { 100: { target: 'open', reenter: true, actions: share } } } },
    on: { echo: { actions: [edit, answer] } },
  });
  const view: View<any> = {
    node: ({ context }) => ({ values: context.committed }),
    transitionInvariant: (before, after) =>
      after.values!.length > before.values!.length ? 'skipped the commit' : undefined,
  };
  const result = await modelCheckMachine(node, 'echo', oneRequest, view);
  expect(result.problem).toBe('n0 skipped the commit');
});

it('play accepts an election that fails only while timers fire in lockstep', async () => {
  const node = createMachine({
    initial: 'follower',
    states: {
      follower: { after: { 100: 'candidate' }, on: { ping: { actions: sendToPeers('pong') } } },
      candidate: { entry: sendToPeers('ping'), after: { 100: 'follower' }, on: { pong: 'leader' } },
      leader: {},
    },
  });
  const view: View<any> = {
    node: ({ value }) => ({ isLeader: value === 'leader' }),
    settled: (nodes) => nodes.some(({ isLeader }) => isLeader),
  };
  expect(await play({ node, view, workload: 'echo', choices: 'start 2' })).toEqual([]);
  const choices = 'start 2\nkill n1 forever';
  expect(await play({ node, view, workload: 'echo', choices })).toEqual([
    'the cluster remains unsettled forever, even without further faults',
  ]);
});

it.each([true, false])('verify rejects an invariant that returns %s', async (result) => {
  const view = { node: () => ({}), invariant: () => result as never };
  await expect(modelCheckMachine(echoNode, 'echo', oneRequest, view)).rejects.toThrow(
    `view.invariant returned ${result}`,
  );
});

it('verify, like the simulator, checks a transition only if the view changes', async () => {
  const view = { node: () => ({ values: [] }), transitionInvariant: () => 'changed' };
  expect((await modelCheckMachine(echoNode, 'echo', oneRequest, view)).end).toBe('complete');
});

it('verify says that it does not support durable actors', () => {
  const program = { startSidecar: () => {} } as never;
  expect(() => prepareSearch(program, findWorkload('echo'), DEFAULT_BOUNDS, INITIAL_MODE)).toThrow(
    "doesn't support durable actors",
  );
});
