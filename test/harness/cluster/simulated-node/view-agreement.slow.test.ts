import { describe, expect, it } from '@jest/globals';
import {
  defineNode,
  defineProtocol,
  Json,
  message,
  type NodeView,
  reply,
  request,
  RpcError,
  type View,
} from 'maelstate';
import {
  type AnyStateMachine,
  assign,
  emit,
  enqueueActions,
  fromPromise,
  sendTo,
  setup,
} from 'xstate';
import simpleGossip from '../../../../machines/simple-gossip/simple-gossip.ts';
import type { Fault } from '../../../../src/harness/faults/fault.ts';
import { runSimulation } from '../../../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { play, verify } from '../../../../src/testing.ts';

const protocol = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  topology: request({ topology: Json }),
  broadcast: request({ message: Json }),
  read: request({}, { messages: Json }),
  ping: message(),
  pong: message(),
});
const answer = reply(({ event }: any) => ({ echo: event.body.echo }));
const sendToPeer = (type: string) =>
  emit(({ context }: any) => ({
    type: 'send',
    dest: context.nodeId === 'n0' ? 'n1' : 'n0',
    body: { type },
  }));

const counter = setup({}).createMachine({
  context: { count: 0 },
  on: { add: { actions: assign({ count: ({ context, event }) => context.count + event['by'] }) } },
});

/** The places in which a node can keep a number. */
const counters: Record<string, { add(by: number): unknown; read(context: any): number }> = {
  assign: {
    add: (by) => assign({ count: ({ context }: any) => context.count + by }),
    read: (context) => context.count,
  },
  'an update in place': {
    add:
      (by) =>
      ({ context }: any) =>
        void (context.box.count += by),
    read: (context) => context.box.count,
  },
  'a child actor': {
    add: (by) => sendTo('counter', { type: 'add', by }),
    read: (context) => context.child.getSnapshot().context.count,
  },
};

const createMachine = (config: object) =>
  setup({ schemas: protocol, actors: { counter } } as never).createMachine({
    context: ({ input, spawn }: any) => ({
      ...input,
      count: 0,
      box: { count: 0 },
      child: spawn('counter', { id: 'counter' }),
    }),
    ...config,
  } as never) as unknown as AnyStateMachine;

interface Subject {
  machine: AnyStateMachine;
  view: View<any>;
  workload?: 'echo' | 'broadcast';
  stores?: boolean;
  faults?: Fault[];
}

/** Each tool runs two nodes, and returns the violation that it reports. */
const tools = {
  async simulator({ machine, view, workload = 'echo', stores = false, faults = [] }: Subject) {
    const { results } = await runSimulation({
      program: { ...defineNode({ machine, stores } as never).create({}), view },
      options: completeOptions({
        workload,
        nodeCount: 2,
        timeLimit: 4,
        rate: 10,
        seed: 1,
        schedule: faults,
        ...(stores && { disk: 'lose-unsynced' }),
      }),
    });
    const found = results.findings.filter(({ type }) => type === 'broken rule');
    if (found.length === 0 && workload === 'echo') expect(results['valid?']).toBe(true);
    return found.map(({ name }) => name).join();
  },
  async stepper({ machine, view, workload = 'echo', stores = false, faults = [] }: Subject) {
    const restart = faults.some(({ kind }) => kind === 'kill') ? 'kill n0\nrestart n0\n' : '';
    const requests = workload === 'echo' ? 'ask n0 echo 1\nask n1 echo 2\n' : '';
    const choices = `start 2\n${restart}${requests}deliver`;
    const node = defineNode({ machine, stores } as never);
    return (await play({ node, view, workload, choices })).join();
  },
  async verify({ machine, view, workload = 'echo', stores = false, faults = [] }: Subject) {
    const { complete, problem, reason } = await verify({
      node: defineNode({ machine, stores } as never),
      view,
      workload,
      nodeCount: 2,
      operations: workload === 'echo' ? 2 : 0,
      kills: faults.filter(({ kind }) => kind === 'kill').length,
    });
    return complete ? '' : (problem ?? `UNKNOWN: ${reason}`);
  },
};

const environments: Record<string, Pick<Subject, 'stores' | 'faults'> & { logLength?: number }> = {
  'no faults': {},
  'a long log': { logLength: 200 },
  'a disk': { stores: true },
  'a restart': { faults: [{ kind: 'kill', from: 1, to: 2, nodes: ['n0'] }] },
  'a pause': { faults: [{ kind: 'pause', from: 1, to: 3, nodes: ['n0'] }] },
};

class PrivateCounter {
  #count = 0;
  add(): void {
    this.#count++;
  }
  toJSON(): number {
    return this.#count;
  }
}

/** Objects that hold a number and are updated in place. */
const boxes: Record<string, { create(): any; add(box: any): unknown; read(box: any): number }> = {
  'an array': { create: () => [], add: (box) => box.push({}), read: (box) => box.length },
  'a typed array': {
    create: () => new Uint32Array(1),
    add: (box) => box[0]++,
    read: (box) => box[0],
  },
  'a map': { create: () => new Map(), add: (box) => box.set(box.size, 0), read: (box) => box.size },
  'a private field': {
    create: () => new PrivateCounter(),
    add: (box) => box.add(),
    read: (box) => box.toJSON(),
  },
};

const onlyIncrements: View<never>['transitionInvariant'] = (before, after) =>
  after.term === before.term! + 1 ? undefined : 'skipped a number';

describe.each(Object.entries(tools))('the %s', (_, findViolation) => {
  describe.each(Object.entries(counters))('with a number in %s', (_name, { add, read }) => {
    describe.each(Object.entries(environments))('and %s', (_title, { logLength = 0, ...rest }) => {
      const log = Array.from({ length: logLength }, () => ({
        text: 'x',
        term: 1,
        isCommitted: true,
      }));
      const node = ({ context }: any) => ({ term: read(context), log, waits: false });
      /** A request adds 1, and the peer's reply adds `by` in a later step. */
      const createAdder = (by: number) =>
        createMachine({
          on: {
            echo: { actions: [sendToPeer('ping'), add(1), answer] },
            ping: { actions: sendToPeer('pong') },
            pong: { actions: add(by) },
          },
        });

      it('accepts steps that each add 1', async () => {
        const view = { node, transitionInvariant: onlyIncrements };
        expect(await findViolation({ machine: createAdder(1), view, ...rest })).toBe('');
      });

      it('reports a step that adds 2', async () => {
        const view = { node, transitionInvariant: onlyIncrements };
        expect(await findViolation({ machine: createAdder(2), view, ...rest })).toContain(
          'skipped a number',
        );
      });

      it('reports a violation that the next step ends', async () => {
        const invariant: View<never>['invariant'] = (nodes) =>
          nodes.some(({ term }) => term! > 0) ? 'a positive number' : undefined;
        const subject = { machine: createAdder(-1), view: { node, invariant }, ...rest };
        expect(await findViolation(subject)).toContain('a positive number');
      });
    });

    it('never sees a token twice when the sender gives it up after sending it', async () => {
      const getTokens = (context: any) => read(context) + Number(context.nodeId === 'n0');
      const handOver = enqueueActions(({ context, enqueue }: any) => {
        if (getTokens(context) === 0) return;
        enqueue(sendToPeer('ping'));
        enqueue(add(-1));
      });
      const machine = createMachine({
        on: { echo: { actions: [handOver, answer] }, ping: { actions: add(1) } },
      });
      const view: View<any> = {
        node: ({ context }) => ({ isLeader: getTokens(context) > 0, waits: false }),
        invariant: (nodes) => (nodes.every(({ isLeader }) => isLeader) ? 'two tokens' : undefined),
      };
      expect(await findViolation({ machine, view })).toBe('');
    });
  });

  const echo = createMachine({ on: { echo: { actions: answer } } });
  const idle = () => ({ waits: false });

  it.each(['no faults', 'a disk'])('reports a violation at startup, with %s', async (name) => {
    const view = { node: idle, invariant: () => 'always' };
    expect(await findViolation({ machine: echo, view, ...environments[name] })).toContain('always');
  });

  it.each(['a disk', 'a restart'])('passes the started nodes in order, with %s', async (name) => {
    const seen = new Set<string>();
    const invariant: View<never>['invariant'] = (nodes) =>
      void seen.add(nodes.map(({ id }) => id).join());
    const subject = { machine: echo, view: { node: idle, invariant }, ...environments[name] };
    expect(await findViolation(subject)).toBe('');
    expect([...seen][0]).toBe('n0,n1');
    expect(seen).not.toContain('n1,n0');
  });

  it.each([
    ['Date.now()', () => Date.now()],
    ['performance.now()', () => performance.now()],
  ])("gives %s in view.node the node's time", async (_name, now) => {
    const machine = createMachine({
      on: { echo: { actions: [assign({ at: () => now() }), answer] } },
    });
    const view: View<any> = {
      node: ({ context }) => ({ isLeader: context.at === now(), waits: false }),
      invariant: (nodes) => (nodes.some(({ isLeader }) => isLeader) ? 'same time' : undefined),
    };
    expect(await findViolation({ machine, view })).toContain('same time');
  });

  it.each([
    ['read the clock', () => (Date.now() < 0 ? 'never' : undefined)],
    ['returned []', () => []],
    ['returned a promise', async () => undefined],
  ])('rejects an invariant that %s', async (text, invariant) => {
    const view = { node: idle, invariant } as View<never>;
    await expect(findViolation({ machine: echo, view })).rejects.toThrow(`view.invariant ${text}`);
  });

  describe.each(Object.entries(boxes))('with %s in the summary', (name, { create, add, read }) => {
    const machine = createMachine({
      context: () => ({ box: create() }),
      on: { echo: { actions: [({ context }: any) => add(context.box), answer] } },
    });
    const node = ({ context }: any) => ({ values: [context.box], waits: false });
    const count = ({ values }: NodeView) => read(values![0]);

    it('checks the invariant after an update in place', async () => {
      const invariant: View<never>['invariant'] = (nodes) =>
        nodes.every((summary) => count(summary) > 0) ? 'both counted' : undefined;
      expect(await findViolation({ machine, view: { node, invariant } })).toContain('both counted');
    });

    if (name === 'a private field') return; // Such an object can't be restored.
    it('passes the earlier contents to the transition invariant', async () => {
      const transitionInvariant = (before: NodeView, after: NodeView) =>
        count(after) === count(before) + 1 ? 'added 1' : undefined;
      const view = { node, transitionInvariant };
      expect(await findViolation({ machine, view })).toContain('added 1');
    });
  });

  it('passes a constant of the module itself to the invariant', async () => {
    const COMMIT = { decision: 'commit' };
    const machine = createMachine({
      on: { echo: { actions: [assign({ decided: () => [COMMIT] }), answer] } },
    });
    const view: View<any> = {
      node: ({ context }) => ({ values: context.decided ?? [], waits: false }),
      invariant: (nodes) =>
        nodes.every(({ values }) => values!.includes(COMMIT)) ? 'both committed' : undefined,
    };
    expect(await findViolation({ machine, view })).toContain('both committed');
  });

  describe.each(['no faults', 'a disk', 'a restart'])('before the topology, with %s', (name) => {
    const ping = emit(({ context }: any) => ({
      type: 'send',
      dest: context.nodeIds,
      body: { type: 'ping' },
    }));
    const setPeers = assign({
      peers: ({ context, event }: any) => event.body.topology[context.nodeId],
    });
    const machine = createMachine({
      entry: ping,
      on: {
        topology: { actions: [setPeers, reply()] },
        // The node stores nothing, so it must not acknowledge a value.
        broadcast: { actions: reply(() => new RpcError(11, 'busy')) },
        read: { actions: reply(() => ({ messages: [] })) },
        ping: {},
      },
    });
    const subject = { machine, workload: 'broadcast', ...environments[name] } as const;
    const hasPeer = ({ values }: NodeView) => (values!.length > 0 ? undefined : 'no peer');

    it.each<[string, View<any>['node']]>([
      ['view.node', ({ context }) => ({ values: [...context.peers], waits: false })],
      ['the invariants', ({ context }) => ({ values: context.peers, waits: false })],
    ])('ignores an error in %s', async (_name, node) => {
      const view: View<any> = {
        node,
        invariant: (nodes) => nodes.map(hasPeer).find(Boolean),
        transitionInvariant: hasPeer,
      };
      expect(await findViolation({ ...subject, view })).toBe('');
    });

    it('reports an error that remains after the setup', async () => {
      const view: View<any> = { node: ({ context }) => context.no.such, invariant: () => {} };
      await expect(findViolation({ ...subject, view })).rejects.toThrow('view.node threw');
    });
  });

  it('does not treat an equal Set, Map, Date, or NaN as a change', async () => {
    const values = () => [new Set([{}]), new Map([[1, [2]]]), new Date(0), NaN] as never;
    const view = {
      node: () => ({ values: values(), waits: false }),
      transitionInvariant: () => 'changed',
    };
    expect(await findViolation({ machine: echo, view })).toBe('');
  });
});

it.each(['simulator', 'stepper'] as const)(
  'the %s keeps the identity of an entry that moves within the summary',
  async (tool) => {
    const prepend = assign({
      entries: ({ context: { entries = [] } }: any) => [{ index: entries.length }, ...entries],
    });
    const machine = createMachine({
      on: { echo: { actions: [prepend, sendToPeer('ping'), answer] }, ping: { actions: prepend } },
    });
    const view: View<any> = {
      node: ({ context }) => ({ values: context.entries ?? [], waits: false }),
      transitionInvariant: (before, after) =>
        before.values!.every((entry) => after.values!.includes(entry)) ? undefined : 'forgot',
    };
    expect(await tools[tool]({ machine, view })).toBe('');
  },
);

it.each(['ordered', 'unordered', 'stubborn'] as const)(
  'verify checks a disk sync that leaves the node unchanged, on %s links',
  async (links) => {
    const machine = createMachine({
      initial: 'writing',
      states: {
        writing: {
          entry: emit({ type: 'disk.snapshot', snapshot: 1 }),
          on: { 'disk.synced': 'idle' },
        },
        idle: {
          always: { guard: ({ context }: any) => context.nodeId === 'n0', target: 'waiting' },
          on: { ping: 'writing' },
        },
        waiting: { after: { 100: { target: 'owner', actions: sendToPeer('ping') } } },
        owner: {},
      },
      on: { echo: { actions: answer } },
    });
    const view: View<any> = {
      node: ({ value }) => ({ role: String(value), waits: false }),
      invariant: ([n0, n1]) =>
        n0?.role === 'owner' && n1?.role === 'writing' ? 'wrote without the lock' : undefined,
    };
    const node = defineNode({ machine, stores: true } as never);
    const bounds = { nodeCount: 2, operations: 0, links };
    const { problem } = await verify({ node, view, workload: 'echo', ...bounds });
    expect(problem).toBe('wrote without the lock');
  },
);

it('verify ignores a clock that a view reads only for display', async () => {
  const node = createMachine({
    initial: 'on',
    states: { on: { after: { 100: { target: 'on', reenter: true } } } },
    on: { echo: { actions: answer } },
  });
  const bounds = { node, workload: 'echo', nodeCount: 1, operations: 1, timers: 2 };
  const view = { node: () => ({ note: `as of ${Date.now()}` }) };
  expect(await verify({ ...bounds, view })).toEqual(await verify(bounds));
});

it("the simulator reports an invariant's error if a node has no worker", async () => {
  const view: View<any> = {
    node: ({ context }) => ({ values: context.messages }),
    invariant: (nodes) => {
      if (nodes.some(({ values = [] }) => values.length > 1)) throw new Error('too many values');
      return undefined;
    },
  };
  const program = { ...defineNode({ machine: simpleGossip } as never).create({}), view };
  const options = completeOptions({
    workload: 'broadcast',
    nodeCount: 3,
    concurrency: 2,
    timeLimit: 3,
    seed: 1,
  });
  await expect(runSimulation({ program, options })).rejects.toThrow('too many values');
});

it('the simulator sees a lease expire on a node that takes no step', async () => {
  const lease = assign({ until: () => Date.now() + 500 });
  const machine = createMachine({
    initial: 'waiting',
    states: { waiting: { after: { turn: { actions: lease } } } },
    on: { echo: { actions: answer } },
  }).provide({ delays: { turn: ({ context }: any) => (context.nodeId === 'n0' ? 100 : 601) } });
  const view: View<any> = {
    node: ({ context }) => ({ isLeader: Date.now() < context.until }),
    invariant: (nodes) =>
      nodes.filter(({ isLeader }) => isLeader).length > 1 ? 'two leases' : undefined,
  };
  expect(await tools.simulator({ machine, view })).toBe('');
});

it('the simulator checks the state that a promise leads to before the next message', async () => {
  const machine = createMachine({
    initial: 'idle',
    states: {
      idle: { on: { echo: { target: 'working', actions: answer } } },
      working: { invoke: { src: fromPromise(async () => {}), onDone: 'bad' } },
      bad: { entry: sendToPeer('ping'), on: { pong: 'idle' } },
    },
    on: { ping: { actions: sendToPeer('pong') } },
  });
  const view: View<any> = {
    node: ({ value }) => ({ role: String(value) }),
    invariant: (nodes) => (nodes.some(({ role }) => role === 'bad') ? 'bad state' : undefined),
  };
  expect(await tools.simulator({ machine, view })).toBe('bad state');
});
