import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { checkLinearizability } from '../../../../src/harness/checkers/linearizability/check-linearizability.ts';
import {
  type TimedOperation,
  REFUSED,
} from '../../../../src/harness/checkers/linearizability/model.ts';
import { lockModel } from '../../../../src/harness/checkers/linearizability/lock-model.ts';
import { queueModel } from '../../../../src/harness/checkers/linearizability/queue-model.ts';
import { createRegisterModel } from '../../../../src/harness/checkers/linearizability/register-model.ts';
import { setModel } from '../../../../src/harness/checkers/linearizability/set-model.ts';
import { isLinearizable } from './brute-force.ts';
import {
  type AnyModel,
  arbitraryHistories,
  withMutations,
  linearizableHistories,
} from './random-histories.ts';
import { runs } from '../../../support/runs.ts';

const RUNS = runs(200, 5000);
/** Small enough for a brute-force search of all orders. */
const MAX_OPERATIONS = 8;

const value = fc.nat(2);

/** For each model, the generator of inputs and the correct output for a state and input. */
const modelCases: Record<
  string,
  { model: AnyModel; inputs: fc.Arbitrary<unknown>; answer: (state: any, input: any) => unknown }
> = {
  register: {
    model: createRegisterModel(),
    inputs: fc.oneof(
      fc.record({ f: fc.constant('read'), key: fc.nat(1) }),
      fc.record({ f: fc.constant('write'), key: fc.nat(1), value }),
      fc.record({ f: fc.constant('cas'), key: fc.nat(1), from: value, to: value }),
    ),
    answer: (state, { f, from }) => {
      if (f === 'read') return state;
      if (f === 'write' || state === from) return undefined;
      return state === null ? 'absent' : 'mismatch';
    },
  },
  'register without keys in which null reads always pass': {
    model: createRegisterModel({ nullAlwaysFits: true }),
    inputs: fc.oneof(
      fc.constant({ f: 'read' }),
      fc.record({ f: fc.constant('write'), value }),
      fc.record({ f: fc.constant('cas'), from: value, to: value }),
    ),
    answer: (state, { f }) => (f === 'read' ? state : undefined),
  },
  set: {
    model: setModel,
    inputs: fc.oneof(
      fc.constant({ f: 'read' }),
      fc.record({ f: fc.constant('add'), element: value }),
      fc.record({ f: fc.constant('contains'), element: value }),
    ),
    answer: (state, { f, element }) => {
      if (f === 'read') return state.map(Number);
      return f === 'contains' ? state.includes(String(element)) : undefined;
    },
  },
  queue: {
    model: queueModel,
    inputs: fc.oneof(
      fc.constant({ f: 'dequeue' }),
      fc.record({ f: fc.constant('enqueue'), value }),
    ),
    answer: (state, { f }) => (f === 'dequeue' ? (state[0] ?? null) : undefined),
  },
  lock: {
    model: lockModel,
    inputs: fc.record({
      f: fc.constantFrom('acquire', 'release'),
      lock: fc.nat(1),
      owner: fc.nat(1),
    }),
    answer: () => undefined,
  },
};

/**
 * Creates a model from a random transition table, indexed by input and state. An entry of 0 rejects
 * the input.
 */
function createAutomaton(table: number[][]): AnyModel {
  return {
    name: 'automaton',
    initial: 1,
    step: (state: number, input: number) => table[input]?.[state - 1] || REFUSED,
    describe: String,
  };
}

const automata = fc.array(fc.array(fc.nat(4), { minLength: 4, maxLength: 4 }), {
  minLength: 4,
  maxLength: 4,
});

/** Checker limits, far higher than these small histories need. */
const options = { timeLimitMs: 5000, memoryLimitMiB: 64 };

/** The time limit also bounds shrinking if a property fails. */
const propertyOptions = {
  numRuns: RUNS,
  interruptAfterTimeLimit: 60_000,
  markInterruptAsFailure: true,
};

/**
 * Compares the checker with the brute-force search and describes any difference. For an invalid
 * history, the reported prefix must be linearizable without the failing operation (`misfit`) and
 * not linearizable with it.
 */
function findDisagreement(model: AnyModel, operations: TimedOperation[]): string | undefined {
  const { valid, parts } = checkLinearizability(model, operations, options);
  if (valid !== isLinearizable(model, operations)) return `wrong verdict: ${valid}`;
  for (const part of parts) {
    if (part.valid !== false) continue;
    const { misfit, prefix, pending, order } = part.explanation;
    const prefixEntries = prefix.map((index): [number, TimedOperation] => {
      const operation = operations[index] as TimedOperation;
      return [index, pending.includes(index) ? { ...operation, return: null } : operation];
    });
    const others = prefixEntries.filter(([index]) => index !== misfit);
    if (isLinearizable(model, getOperations(prefixEntries)))
      return 'the reported prefix is linearizable';
    if (!isLinearizable(model, getOperations(others))) return 'the reported prefix is not minimal';
    const returned = others.filter(([, operation]) => operation.return !== null);
    const ordered = order.map(({ operation }) => operation);
    if (new Set(ordered).size < ordered.length) return 'the reported order repeats an operation';
    if (returned.some(([index]) => !ordered.includes(index)))
      return 'the reported order omits an operation';
  }
  return undefined;
}

const getOperations = (entries: [number, TimedOperation][]) =>
  entries.map(([, operation]) => operation);

/** Asserts that both implementations agree, and that both valid and invalid histories occurred. */
function expectAgreement(histories: fc.Arbitrary<[AnyModel, TimedOperation[]]>): void {
  let [count, invalid] = [0, 0];
  fc.assert(
    fc.property(histories, ([model, operations]) => {
      count++;
      if (!isLinearizable(model, operations)) invalid++;
      expect(findDisagreement(model, operations)).toBeUndefined();
    }),
    propertyOptions,
  );
  expect(invalid / count).toBeGreaterThan(0.03);
  expect(invalid / count).toBeLessThan(0.97);
}

describe('checkLinearizability compared with brute force', () => {
  for (const [name, { model, inputs, answer }] of Object.entries(modelCases)) {
    const validHistories = linearizableHistories(model, inputs, { answer, max: MAX_OPERATIONS });

    it(`accepts valid histories of a ${name}`, () => {
      fc.assert(
        fc.property(validHistories, (operations) => {
          expect(checkLinearizability(model, operations, options).valid).toBe(true);
          expect(isLinearizable(model, operations)).toBe(true);
        }),
        propertyOptions,
      );
    });

    it(`agrees on mutated histories of a ${name}`, () => {
      expect.hasAssertions();
      expectAgreement(withMutations(validHistories).map((operations) => [model, operations]));
    });
  }

  it('agrees on arbitrary histories of random automata', () => {
    expect.hasAssertions();
    const histories = arbitraryHistories(fc.record({ input: fc.nat(3) }), MAX_OPERATIONS);
    const models = automata.map(createAutomaton);
    expectAgreement(fc.tuple(models, histories));
  });
});
