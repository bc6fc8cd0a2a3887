import { beforeAll, describe, expect, it } from '@jest/globals';
import { assertEvent, assign } from 'xstate';
import { Budget } from '../../../src/harness/fuzzer/budget.ts';
import { type FailingTest } from '../../../src/harness/fuzzer/shrinking-test.ts';
import { recordOperationPlan, shrink } from '../../../src/harness/fuzzer/shrink.ts';
import { describeFault, type Fault, type FaultOfKind } from '../../../src/harness/faults/fault.ts';
import type { NamedMessage } from '../../../src/harness/faults/kinds/loss.ts';
import type { HistoryEvent } from '../../../src/harness/history/history.ts';
import { runSimulation } from '../../../src/harness/runner/simulate.ts';
import type { PlannedOperation, TestOptions } from '../../../src/harness/runner/test-options.ts';
import {
  createFaultOfEachKind,
  createMachineProgram,
  faultFreeTestOptions,
} from '../../support/simulated-test.ts';
import relaying from '../../../machines/how-to/relay.ts';
import { tickingMachine, tickingProgram } from '../../support/charts/ticking-machine.ts';

/**
 * A buggy node that echoes incorrectly while its predecessor reports fewer echoes than it did
 * before. The failure needs an echo, a kill of the node that handled it, and an echo on the next
 * node.
 */
const buggyMachine = tickingMachine.provide({
  actions: {
    takeTick: assign(({ context: { mostTold }, event }) => {
      assertEvent(event, 'tick');
      const reportedCount = event.body.heard.length;
      return { mostTold: Math.max(mostTold, reportedCount), isUpset: reportedCount < mostTold };
    }),
  },
});
const failing: FailingTest = {
  options: {
    ...faultFreeTestOptions,
    workload: 'echo',
    timeLimit: 6,
    schedule: createFaultOfEachKind(2, 5),
  },
  program: tickingProgram(buggyMachine),
};
const fails = async (options: TestOptions) =>
  (await runSimulation({ ...failing, options })).results['valid?'] === false;
const createLargeBudget = () => new Budget({ runs: 5000, seconds: 60 });

describe('shrink', () => {
  let options: TestOptions;
  let isSmallest: boolean;
  let schedule: readonly Fault[];
  let operations: readonly PlannedOperation[];
  let timeLimit: number;

  beforeAll(async () => {
    ({ options, isSmallest } = await shrink(failing, createLargeBudget()));
    ({ schedule = [], operations = [], timeLimit } = options);
  });

  it('reduces the failure to one fault and two operations', async () => {
    expect(isSmallest).toBe(true);
    expect(await fails(options)).toBe(true);
    expect(schedule).toMatchObject([{ kind: 'kill', nodes: ['n3'] }]);
    expect(operations.map(({ worker }) => worker)).toEqual([3, 4]);
  });

  it('minimizes the duration of the fault and of the test', () => {
    const { from, to } = schedule[0] as Fault;
    expect(to - from).toBeLessThan(0.3);
    const lastOperationTime = (operations.at(-1)?.time ?? 0) / 1e9;
    // The test ends at the last event.
    expect(timeLimit - Math.max(to, lastOperationTime)).toBeLessThan(0.002);
  });

  it('moves the fault and the operations to the start of the test', () => {
    expect((operations[0]?.time ?? 0) / 1e9).toBeLessThan(0.1);
    expect(schedule[0]?.from).toBeLessThan(1);
  });

  it('leaves no fault or operation that can be removed', async () => {
    expect(await fails({ ...options, schedule: [] })).toBe(false);
    for (const [index] of operations.entries()) {
      expect(await fails({ ...options, operations: operations.toSpliced(index, 1) })).toBe(false);
    }
  });

  it('returns the smallest test so far when the run budget is exhausted', async () => {
    const partial = await shrink(failing, new Budget({ runs: 8, seconds: 60 }));
    expect(partial.isSmallest).toBe(false);
    expect(await fails(partial.options)).toBe(true);
    expect(partial.options.schedule?.length).toBeLessThan(8);
    expect(partial.options.operations?.length).toBeGreaterThan(2);
  });

  it('stops during a run when the time budget is exhausted', async () => {
    const startedAt = performance.now();
    const long = { ...failing.options, timeLimit: 1e6, rate: 1000 };
    const partial = await shrink(
      { ...failing, options: long },
      new Budget({ runs: 5000, seconds: 0.5 }),
    );
    expect(partial.isSmallest).toBe(false);
    expect(performance.now() - startedAt).toBeLessThan(30_000);
  });

  it('returns the test unchanged when the time budget is zero', async () => {
    const unchanged = await shrink(failing, new Budget({ runs: 5000, seconds: 0 }));
    expect(unchanged).toEqual({ options: failing.options, isSmallest: false });
  });
});

describe('shrink with message loss', () => {
  const lossy: FailingTest = {
    options: {
      ...faultFreeTestOptions,
      workload: 'echo',
      timeLimit: 5,
      availability: 'total',
      schedule: [{ kind: 'loss', from: 1, to: 4, probability: 0.3 }],
    },
    // A node forwards each echo request to the next node and does not retry.
    program: createMachineProgram(relaying),
  };
  let options: TestOptions;

  beforeAll(async () => {
    ({ options } = await shrink(lossy, createLargeBudget()));
  });

  it('identifies the single lost message that causes the failure', () => {
    expect(options.operations).toHaveLength(1);
    const worker = options.operations?.[0]?.worker ?? -1;
    const [{ messages }] = options.schedule as [FaultOfKind<'loss'>];
    expect(messages).toHaveLength(1);
    const [{ src, dest, nth }] = messages as [NamedMessage];
    const next = `n${(worker + 1) % 5}`;
    expect([`n${worker}`, next].toSorted()).toEqual([src, dest].toSorted());
    expect(nth).toBe(1);
    expect(describeFault(options.schedule?.[0] as Fault)).toMatch(/^n\d → n\d, message 1$/);
  });

  it('returns a test that fails with the loss and passes without it', async () => {
    const getAvailability = async (changes: object) =>
      (await runSimulation({ ...lossy, options: { ...options, ...changes } })).results.availability;
    expect(await getAvailability({})).toMatchObject({ 'valid?': false });
    expect(await getAvailability({ schedule: [] })).toMatchObject({ 'valid?': true });
  });
});

describe('recordOperations', () => {
  it('returns a plan that reproduces the history of the random operations', async () => {
    const options: TestOptions = {
      ...faultFreeTestOptions,
      latency: 50,
      latencyDist: 'exponential',
      schedule: createFaultOfEachKind(1, 4),
      timeLimit: 5,
      rate: 50,
      seed: 3,
    };
    const test = { options, program: createMachineProgram() };
    const recordHistory = async (changes: Partial<TestOptions>) => {
      const history: HistoryEvent[] = [];
      const journals = [{ add: (event: HistoryEvent) => void history.push(event) }];
      await runSimulation({ ...test, options: { ...options, ...changes }, journals });
      return history;
    };
    expect(await recordHistory({ operations: await recordOperationPlan(test) })).toEqual(
      await recordHistory({}),
    );
  });
});
