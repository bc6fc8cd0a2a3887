import fs from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { emit, fromCallback, fromPromise, setup, spawnChild } from 'xstate';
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

it('a node with its own module can have any object in a literal context', async () => {
  expect(await getProblems(load(() => ({ context: { query: new URLSearchParams() } })))).toEqual(
    [],
  );
});

it('nodes that share a module can have a RegExp in a literal context', async () => {
  const { another: _, ...program } = load(() => ({ context: { pattern: /a/g } }));
  expect(await getProblems(program)).toEqual([]);
});

it('a module that cannot be loaded twice makes the verdict unknown', async () => {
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
    'unknown',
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

  it.each([true, false])(
    'stops sharing in a run that is no sample if a variable changes: %s',
    async (changes) => {
      const seen = new Map<string, number>();
      const note = ({ context }: any) => void (changes && seen.set(context.nodeId, 1));
      const getCode = () => ({ text: String(note), isMinified: false });
      const program = { ...load(() => ({ actions: note })), getCode };
      const series = Object.assign(new SimulationSeries(), { runCount: 8 });
      await series.run({ options, program });
      expect(series.needsIsolation).toBe(changes);
    },
  );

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
