import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from '@jest/globals';
import { checkLinearizability } from '../../../../src/harness/checkers/linearizability/check-linearizability.ts';
import {
  getContentKey,
  describeState,
} from '../../../../src/harness/checkers/linearizability/model-values.ts';
import { type Model, REFUSED } from '../../../../src/harness/checkers/linearizability/model.ts';
import fc from '../../../support/fast-check.ts';

class PrivateSet {
  readonly #items: Set<number>;
  constructor(items: number[]) {
    this.#items = new Set(items);
  }
  keys() {
    return this.#items.keys();
  }
}

class SizedSet extends PrivateSet {
  size = [...this.keys()].length;
}

class Box {
  #value: unknown;
  readonly #self = this;
  readonly label = 'box';
  constructor(value: unknown) {
    this.#value = value;
  }
  set(value: unknown) {
    this.#value = value;
    return this.#self;
  }
  get() {
    return this.#value;
  }
}

type Collect = (items: number[]) => { keys(): Iterable<number> };

/** A queue. A positive input enqueues itself, and 0 dequeues. */
const createQueue = (collect: Collect): Model<{ items: ReturnType<Collect> }, number, number> => ({
  name: 'queue',
  initial: { items: collect([]) },
  describe: String,
  step(state, input, output) {
    const items = [...state.items.keys()];
    if (input > 0) return { items: collect([...items, input]) };
    return items[0] === output ? { items: collect(items.slice(1)) } : REFUSED;
  },
});

/** Enqueues 1, 2, and 3 concurrently, and then dequeues `outputs` one at a time. */
const createHistory = (outputs: number[]) => [
  ...[1, 2, 3].map((input) => ({ process: input, call: 0, return: 1, input })),
  ...outputs.map((output, i) => ({
    process: 0,
    call: 2 * i + 2,
    return: 2 * i + 3,
    input: 0,
    output,
  })),
];

describe('a model whose state is not JSON', () => {
  it.each<[string, Collect]>([
    ['a Set', (items) => new Set(items)],
    ['a Map', (items) => new Map(items.map((item) => [item, BigInt(item)]))],
    ['a private field', (items) => new PrivateSet(items)],
    ['public and private fields', (items) => new SizedSet(items)],
  ])('accepts exactly the valid histories of a queue in %s', (_, collect) => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 3 }), { maxLength: 3 }), (outputs) => {
        const { valid } = checkLinearizability(createQueue(collect), createHistory(outputs));
        expect(valid).toBe(new Set(outputs).size === outputs.length);
      }),
    );
  });

  it('gives two objects the same key exactly if their private fields are equal', () => {
    const leaf = fc.constantFrom(0, 1, '1', 1n, NaN, null, true, '\ud800');
    const value = fc.oneof(
      leaf,
      fc.array(leaf, { maxLength: 2 }),
      fc.record({ leaf }, { noNullPrototype: true }),
    );
    fc.assert(
      fc.property(fc.oneof(fc.tuple(value, value), fc.clone(value, 2)), ([a, b]) => {
        const isSameKey = getContentKey(new Box(a)) === getContentKey(new Box(b));
        expect(isSameKey).toBe(isDeepStrictEqual(a, b));
      }),
    );
  });

  it('throws instead of reporting a violation if step mutates a private field', () => {
    const model: Model<Box, number, number> = {
      name: 'register',
      initial: new Box(0),
      describe: String,
      step: (state, input, output) => {
        if (input > 0) return state.set(input);
        return state.get() === output ? state : REFUSED;
      },
    };
    expect(() => checkLinearizability(model, createHistory([4]))).toThrow('mutated its state');
  });

  it('suggests a stateKey at a limit, unless the model has one', () => {
    const model = createQueue((items) => new Set(items));
    const check = (fields: object) =>
      checkLinearizability({ ...model, ...fields }, createHistory([1]), { timeLimitMs: 0 }).parts;
    expect(check({})).toMatchObject([{ reason: expect.stringContaining('stateKey') }]);
    expect(check({ stateKey: String })).toMatchObject([{ reason: expect.stringMatching(/0 s$/) }]);
  });

  it('shows the contents of collections in messages', () => {
    expect(describeState({} as Model, new Map([['a', new Set([1])]]))).toBe('[["a",[1]]]');
  });

  it('throws instead of reporting a violation if step mutates the state', () => {
    const model: Model<Set<number>, number, number> = {
      name: 'set',
      initial: new Set(),
      describe: String,
      step: (state, input, output) => {
        if (input > 0) return state.add(input);
        return [...state][0] === output ? state : REFUSED;
      },
    };
    expect(() => checkLinearizability(model, createHistory([2]))).toThrow('mutated its state');
  });
});
