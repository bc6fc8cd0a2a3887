import fs from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { assign, emit, fromCallback, fromPromise, setup, spawnChild } from 'xstate';
import { z } from 'zod';
import { shareProtocol } from '../../../../src/harness/cluster/simulated-node/share-protocol.ts';
import { Budget } from '../../../../src/harness/fuzzer/budget.ts';
import { shrink } from '../../../../src/harness/fuzzer/shrink.ts';
import { SimulationSeries } from '../../../../src/harness/fuzzer/simulation-series.ts';
import { runSimulation } from '../../../../src/harness/runner/simulate.ts';
import { completeOptions } from '../../../../src/harness/runner/test-options.ts';
import { defineProtocol, Json, message, reply, request, Type } from '../../../../src/index.ts';
import { type NodeProgram, toNodeDefinition } from '../../../../src/node/api/define-node.ts';

const schemas = defineProtocol({
  echo: request({ echo: Json }, { echo: Json }),
  note: message({ value: Json }),
});
const on = { echo: { actions: reply(({ event }) => ({ echo: event.body.echo })) }, note: {} };
const options = completeOptions({
  workload: 'echo',
  nodeCount: 3,
  timeLimit: 1,
  rate: 10,
  seed: 1,
});
const sendNote = (getValue: () => unknown) =>
  emit(() => ({ type: 'send', dest: 'n0', body: { type: 'note', value: getValue() } }));

/** Each call of `evaluate` stands for one evaluation of a module, whose `actions` run after 500 ms. */
function load(evaluate: () => { actions?: unknown; view?: any; context?: object }): NodeProgram {
  const { actions, view, context = ({ input }: any) => input } = evaluate();
  const machine = setup({ schemas }).createMachine({
    context,
    on,
    after: { 500: { actions } },
  } as never);
  return { ...toNodeDefinition(machine)!.create({}), view, another: () => load(evaluate) };
}

const getProblems = async (program: NodeProgram) =>
  (await runSimulation({ options, program })).results.findings.map(
    ({ name, type }) => name ?? type,
  );

/** Ways to record that a node leads, to show that in its view, and to count the leaders. */
const leaderRecords: Record<
  string,
  () => { lead(): unknown; show?(role: unknown): unknown; count(roles: unknown[]): number }
> = {
  'a class'() {
    class Leader {
      term = 1;
    }
    return {
      lead: () => new Leader(),
      count: (roles) => roles.filter((role) => role instanceof Leader).length,
    };
  },
  'a symbol'() {
    const leader = Symbol('leader');
    return { lead: () => leader, count: (roles) => roles.filter((role) => role === leader).length };
  },
  'a ghost variable'() {
    let leaders = 0;
    return { lead: () => ++leaders > 0, count: () => leaders };
  },
  'a module variable that view.node reads'() {
    let isLeader = false;
    return {
      lead: () => (isLeader = true),
      show: () => isLeader,
      count: (roles) => roles.filter(Boolean).length,
    };
  },
};

describe.each(Object.entries(leaderRecords))('an invariant that uses %s', (_, createRecord) => {
  it.each([
    [['n1'], []],
    [['n1', 'n2'], ['2 leaders']],
  ])('judges the leaders %j', async (leaders, problems) => {
    const program = load(() => {
      const { lead, show = (role) => role, count } = createRecord();
      const invariant = (nodes: { role: unknown }[]) => {
        const roles = nodes.map(({ role }) => role);
        return roles.some(Boolean) && count(roles) !== 1 ? `${count(roles)} leaders` : undefined;
      };
      return {
        actions: assign(({ context }) =>
          leaders.includes(context['nodeId']) ? { role: lead() } : {},
        ),
        view: { node: ({ context }: any) => ({ role: show(context.role) }), invariant },
      };
    });
    expect(await getProblems(program)).toEqual(problems);
  });
});

it('a node with its own module can have any object in a literal context', async () => {
  expect(await getProblems(load(() => ({ context: { query: new URLSearchParams() } })))).toEqual(
    [],
  );
});

it('nodes that share a module can have a RegExp in a literal context', async () => {
  const { another: _, ...program } = load(() => ({ context: { pattern: /a/g } }));
  expect(await getProblems(program)).toEqual([]);
});

it('a module that cannot be loaded twice gets a warning', async () => {
  const logs: string[] = [];
  const program: NodeProgram = {
    ...load(() => ({ view: { node: () => ({}), invariant: () => undefined } })),
    another: (onFailure) => void onFailure?.('it is locked'),
  };
  const { results } = await runSimulation({
    options,
    program,
    onLog: (_, text) => logs.push(text),
  });
  expect([results['valid?'], logs[0]]).toEqual([
    true,
    expect.stringContaining('share its variables, because it is locked'),
  ]);
});

describe('a series of simulations', () => {
  it('shares a stateless module, even if it draws a random number while it loads', async () => {
    let loads = 0;
    const program = load(() => {
      loads++;
      Math.random();
      return { actions: sendNote(() => Math.random()) };
    });
    const series = new SimulationSeries();
    for (let run = 0; run < 4; run++) await series.run({ options, program });
    loads = 0;
    await series.run({ options, program });
    expect([series.needsIsolation, loads]).toEqual([false, 0]);
  });

  it.each([
    ['each failure', [5, 6, 2, 3]],
    ['each kind', [5, 2]],
  ] as const)('that confirms %s isolates the seeds %j', async (confirms, expected) => {
    let loads = 0;
    const program = load(() => {
      loads++;
      return { actions: () => JSON.parse('invalid') };
    });
    // Runs 9 to 15 are not samples.
    const series = Object.assign(new SimulationSeries(), { confirms, runCount: 8 });
    const isolatedSeeds = [];
    for (const seed of [5, 6, 2, 3]) {
      loads = 0;
      await series.run({ options: { ...options, seed }, program });
      if (loads > 0) isolatedSeeds.push(seed);
    }
    expect(isolatedSeeds).toEqual(expected);
  });

  it('confirms every unknown run, because it can hide the only failure', async () => {
    let loads = 0;
    const program = load(() => {
      loads++;
      return {};
    });
    const series = Object.assign(new SimulationSeries(), {
      confirms: 'each kind',
      runCount: 8,
    } as const);
    for (const seed of [1, 2]) {
      loads = 0;
      const { results } = await series.run({
        options: completeOptions({
          workload: 'txn-list-append',
          timeLimit: 1,
          seed,
          operations: [],
        }),
        program,
      });
      expect([results['strictly-valid?'], loads > 0]).toEqual(['unknown', true]);
    }
  });

  it('stops sharing if a module variable changes only the messages between nodes', async () => {
    const program = load(() => {
      let count = 0;
      return { actions: sendNote(() => ++count) };
    });
    const series = new SimulationSeries();
    await series.run({ options, program });
    expect(series.needsIsolation).toBe(true);
  });
});

it.each([
  ['plain schemas', { values: Type.Array(Json) }, true],
  ['a refinement', { values: Type.Array(Type.Refine(Type.String(), () => true)) }, false],
  ['a Zod schema', z.object({}), false],
])('instances share a protocol only if it has no code: %s', (_, shape, isShared) => {
  const create = () => ({
    ...load(() => ({})),
    protocol: defineProtocol({ note: message(shape) }),
  });
  const original = create();
  expect(shareProtocol(create(), original).protocol === original.protocol).toBe(isShared);
});

it.each([
  ['a random constant', 'id', ['3 leaders'], 0],
  ['a counter', 'term', ['3 leaders'], 0],
])(
  'a ghost variable is not silently ignored if the view shows %s',
  async (_, key, problems, warnings) => {
    const program = load(() => {
      const constant = Math.random();
      let leaders = 0;
      const node = ({ context }: any) => ({
        role: context.role,
        [key]: key === 'id' ? constant : leaders,
      });
      return {
        actions: assign(({ context }) =>
          context['nodeIds'].length > 3 ? { role: ++leaders > 0 } : {},
        ),
        view: { node, invariant: () => (leaders === 3 ? '3 leaders' : undefined) },
      };
    });
    const logs: string[] = [];
    // The trial runs have only three nodes, so they see no leader.
    const { results } = await runSimulation({
      options: { ...options, nodeCount: 4 },
      program,
      onLog: (_node, text) => logs.push(text),
    });
    expect([results.findings.map(({ name }) => name), logs.length]).toEqual([problems, warnings]);
  },
);

it('warns about a violation that only sharing causes, and does not report it', async () => {
  const program = load(() => {
    let term = 0;
    const invariant = (nodes: any[]) =>
      nodes.some((node) => node.term > 3) ? 'too high' : undefined;
    return { actions: () => term++, view: { node: () => ({ term }), invariant } };
  });
  const logs: string[] = [];
  const { results } = await runSimulation({
    options: { ...options, nodeCount: 4 },
    program,
    onLog: (_node, text) => logs.push(text),
  });
  expect([results['valid?'], logs]).toEqual([true, [expect.stringContaining('another result')]]);
});

it('an invariant does not repeat side effects that the nodes read back', async () => {
  let writes = 0; // Stands for a global variable, which each node resets when it starts.
  const program = load(() => ({
    context: () => ({ writes: (writes = 0) }),
    actions: () => {
      if (++writes > options.nodeCount) throw new Error('too many writes');
    },
    view: { node: () => ({}), invariant: () => undefined },
  }));
  expect(await getProblems(program)).toEqual([]);
});

it('a spy on a file function keeps counting during a simulation', async () => {
  const { writevSync } = fs;
  const spy = Object.assign((): number => spy.calls++, { calls: 0 });
  fs.writevSync = spy;
  try {
    await getProblems(load(() => ({ actions: () => fs.writevSync(2, []) })));
    expect((fs.writevSync as typeof spy).calls).toBeGreaterThan(0);
  } finally {
    fs.writevSync = writevSync;
  }
});

it('instances do not share a protocol that has a different literal in each', () => {
  const [first, second] = [1, 2].map((id) => ({
    ...load(() => ({})),
    protocol: defineProtocol({ note: message({ id: Type.Literal(id) }) }),
  }));
  expect(shareProtocol(second!, first!).protocol).toBe(second!.protocol);
});

describe.each(['invariant', 'transitionInvariant'])(
  'with a module counter in the view, the %s',
  (kind) => {
    const tests = ['a class', 'a symbol'].flatMap((record) =>
      [undefined, 'leads'].flatMap((ifLeader) =>
        [undefined, 'has an unknown role'].map(
          (otherwise) => [record, ifLeader, otherwise] as const,
        ),
      ),
    );
    it.each(tests)(
      'recognizes %s, and returns %s instead of %s',
      async (record, ifLeader, otherwise) => {
        const program = load(() => {
          const { lead, count } = leaderRecords[record]!();
          let term = 0;
          const check = ({ held }: any) => held && (count([held]) ? ifLeader : otherwise);
          return {
            // The trial runs have no node n3.
            actions: assign(({ context }) => ({
              term: ++term,
              role: context['nodeId'] === 'n3' ? lead() : undefined,
            })),
            view: {
              node: ({ context }: any) => ({ term: context.term, held: context.role }),
              [kind]: (nodes: any, after: unknown) => check(after ?? nodes[3] ?? {}),
            },
          };
        });
        const { results } = await runSimulation({ options: { ...options, nodeCount: 4 }, program });
        expect(results.findings[0]?.name?.replace('n3 ', '')).toBe(ifLeader);
      },
    );
  },
);

it('a node with an invariant recovers its own log after a kill', async () => {
  const files: Record<string, number[]> = {};
  const program = load(() => {
    class Log extends Set {}
    return {
      context({ input: { nodeId } }: any) {
        if (Date.now() === (files['startedAt'] ??= [Date.now()])[0]) files[nodeId] = [];
        const log = new Log(files[nodeId]);
        if (log.size < files[nodeId]!.length) throw new Error('repeated entry');
        return { nodeId, log };
      },
      actions: ({ context }: any) => files[context.nodeId]!.push(Date.now()),
      view: {
        node: ({ context }: any) => ({ log: context.nodeId === 'n3' && context.log }),
        invariant: (nodes: any[]) =>
          nodes.every(({ log }) => !log || log instanceof Log) ? undefined : 'no log',
      },
    };
  });
  const logs: string[] = [];
  const { results } = await runSimulation({
    options: {
      ...options,
      nodeCount: 4,
      timeLimit: 4,
      schedule: [{ kind: 'kill', nodes: ['n1'], from: 1, to: 1.1 }],
    },
    program,
    onLog: (_, text) => logs.push(text),
  });
  expect([results['valid?'], logs]).toEqual([
    true,
    [expect.stringContaining('share its variables')],
  ]);
});

it('an invariant need not handle the restarts of a trial', async () => {
  const invariant = (nodes: any[]) => {
    if (nodes.length === 1) throw new Error('only one node is ever killed');
  };
  const { results } = await runSimulation({
    options: { ...options, schedule: [{ kind: 'kill', nodes: ['n1'], from: 0.2, to: 0.3 }] },
    program: load(() => ({ view: { node: () => ({}), invariant } })),
  });
  expect(results['valid?']).toBe(true);
});

it.each([[[]], [[{ kind: 'kill' as const, nodes: ['n1'], from: 0.8, to: 0.9 }]]])(
  'an invariant counts each write to a global variable once with the faults %j',
  async (schedule) => {
    const writes: Record<string, number> = {};
    const program = load(() => ({
      context: ({ input: { nodeId } }: any) => ({ nodeId, writes: (writes[nodeId] = 0) }),
      actions: assign(({ context }) => ({ writes: ++writes[context['nodeId']]! })),
      view: {
        node: ({ context }: any) => ({ writes: context.writes }),
        invariant: (nodes: any[]) => (nodes.some((node) => node.writes > 1) ? 'twice' : undefined),
      },
    }));
    const { results } = await runSimulation({ options: { ...options, schedule }, program });
    expect(results['valid?']).toBe(true);
  },
);

describe('real I/O', () => {
  const startIo = () => fs.promises.stat('.');

  it.each<[string, () => unknown]>([
    ['an interval', () => setInterval(startIo, 700).unref()],
    ['a nested timer', () => setTimeout(() => setTimeout(startIo, 400), 400)],
    ['a promise', () => new Promise((resolve) => setTimeout(resolve, 700)).then(startIo)],
  ])('in %s of the module is not blamed on an actor', async (_, start) => {
    let loads = 0;
    const program = load(() => {
      if (loads++ > 0) start(); // The first instance would start a real timer.
      return { actions: spawnChild(fromCallback(() => {})) };
    });
    expect(await getProblems(program)).toEqual([]);
  });

  it('in an actor of an isolated node fails the test', async () => {
    const program = load(() => ({ actions: spawnChild(fromPromise(startIo)) }));
    expect(await getProblems(program)).toEqual(['broken rule']);
  });
});

describe("an invariant that can't see the nodes' variables", () => {
  const view = { node: () => ({}), invariant: () => undefined };

  async function getVerdictAndLogs(program: NodeProgram) {
    const logs: string[] = [];
    const { results } = await runSimulation({
      options,
      program,
      onLog: (_, text) => logs.push(text),
    });
    return [results['valid?'], ...logs];
  }

  it('gets a warning if the nodes need isolation and a twin disturbs them', async () => {
    let globalCalls = 0;
    const program = load(() => {
      let calls = 0;
      const actions = () => {
        if (++globalCalls > options.nodeCount || ++calls > 1) throw new Error('too many calls');
      };
      return { context: () => ({ calls: (globalCalls = 0) }), actions, view };
    });
    expect(await getVerdictAndLogs(program)).toEqual([
      true,
      expect.stringMatching(/global variable.*can't see/),
    ]);
  });

  it.each([
    [
      'gets a warning if only the twin crashes',
      1,
      [true, expect.stringMatching(/can't see.*too many calls/)],
    ],
    ['gets no warning if the nodes crash too', 0, [false]],
  ])('%s', async (_, maxCalls, expected) => {
    const program = load(() => {
      let calls = 0;
      const actions = () => {
        if (++calls > maxCalls) throw new Error('too many calls');
      };
      return { actions, view };
    });
    const [verdict, ...logs] = await getVerdictAndLogs(program);
    expect([verdict, ...logs.filter((text) => /invariant/.test(String(text)))]).toEqual(expected);
  });
});

it('shrinking starts over if its result fails only in a shared module', async () => {
  const create = (): NodeProgram => {
    let starts = 0;
    const count = ({ context }: any) => {
      if (++context.requests === 5 || starts > 5) throw new Error('too many');
    };
    const machine = setup({ schemas }).createMachine({
      context: () => ({ requests: 0, start: ++starts }),
      on: { ...on, echo: { actions: [count, on.echo.actions] } },
    } as never);
    return { ...toNodeDefinition(machine)!.create({}), another: create };
  };
  const sizes: number[] = [];
  const result = await shrink(
    { options: { ...options, nodeCount: 1 }, program: create() },
    new Budget({ runs: 1000, seconds: 60 }),
    ({ operations }) => sizes.push(operations!.length),
  );
  expect(Math.min(...sizes)).toBeLessThan(5);
  expect(result.options.operations).toHaveLength(5);
});

it('shrinking reduces a failure that happens once in each module instance', async () => {
  const program = load(() => {
    let hasFailed = false;
    const actions = ({ context }: any) => {
      // The trial runs have only three nodes.
      if (context.nodeId !== 'n3' || hasFailed) return;
      hasFailed = true;
      throw new Error('first use');
    };
    return { actions };
  });
  const result = await shrink(
    { options: { ...options, nodeCount: 4 }, program },
    new Budget({ runs: 1000, seconds: 60 }),
  );
  expect(result.options.operations?.length).toBeLessThan(2);
});
