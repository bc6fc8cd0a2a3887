import { expect, it } from '@jest/globals';
import { checkLinearizability } from '../../../../src/harness/checkers/linearizability/check-linearizability.ts';
import {
  createPrivateReader,
  getContentKey,
} from '../../../../src/harness/checkers/linearizability/model-values.ts';
import { type Model, REFUSED } from '../../../../src/harness/checkers/linearizability/model.ts';
import fc from '../../../support/fast-check.ts';

class Bag {
  readonly items: number[];
  constructor(items: number[] = []) {
    this.items = items;
  }
  add(item: number): Bag {
    return new (this.constructor as typeof Bag)([...this.items, item]);
  }
  getMinimum() {
    return Math.min(...this.items);
  }
}

class SortingBag extends Bag {
  override getMinimum() {
    this.items.sort((a, b) => a - b);
    return this.items[0] ?? Infinity;
  }
}

class CachingBag extends Bag {
  #minimum: number | undefined;
  override getMinimum() {
    return (this.#minimum ??= super.getMinimum());
  }
}

class LinkedBag extends Bag {
  #previous: unknown;
  get previous() {
    return this.#previous;
  }
  link(previous: unknown) {
    this.#previous = previous;
    return this;
  }
  override add(item: number) {
    return (super.add(item) as LinkedBag).link(this);
  }
}

/** Checks a history that adds `items` concurrently, and then reads `minimum`. */
function check(initial: Bag, items: number[], minimum: number) {
  const model: Model<Bag, number | 'read', number> = {
    name: 'bag',
    initial,
    describe: String,
    step(bag, input, output) {
      if (input !== 'read') return bag.add(input);
      return bag.getMinimum() === output ? bag : REFUSED;
    },
  };
  return checkLinearizability(model, [
    ...items.map((input, process) => ({ process, call: 0, return: 1, input })),
    { process: 0, call: 2, return: 3, input: 'read', output: minimum },
  ]);
}

it.each([
  ['sorts its state in place', SortingBag],
  ['has a private cache', CachingBag],
  ['keeps its previous state in a private field', LinkedBag],
])('a model that %s accepts exactly the valid histories', (_, State) => {
  const item = fc.integer({ min: 1, max: 4 });
  fc.assert(
    fc.property(fc.array(item, { minLength: 1, maxLength: 3 }), item, (items, minimum) => {
      expect(check(new State(), items, minimum).valid).toBe(minimum === Math.min(...items));
    }),
    { numRuns: 30, examples: [[[2, 1], 2]] },
  );
});

it('a violation has a note about mutation only if the model mutated a state', () => {
  expect(JSON.stringify(check(new SortingBag(), [2, 1], 2))).toContain('mutated its state');
  expect(JSON.stringify(check(new Bag(), [2, 1], 2))).not.toContain('mutated');
});

it('the checker throws if a rejected read changes what a state means', () => {
  class ConsumingBag extends SortingBag {
    override getMinimum() {
      const minimum = super.getMinimum();
      this.items.shift();
      return minimum;
    }
  }
  expect(() => check(new ConsumingBag(), [1, 2, 3], 3)).toThrow('mutated its state');
});

it('the checker reads only the first private fields if public fields prove a history valid', () => {
  let reads = 0;
  const initial = new LinkedBag().link({ toJSON: () => void reads++ });
  expect(check(initial, [1, 2, 3, 4], 1).valid).toBe(true);
  expect(reads).toBe(1);
});

it('a reader reads an object inside a private field only once', () => {
  const [read, inner] = [createPrivateReader(), new LinkedBag()];
  const outer = inner.add(1);
  const key = getContentKey(outer, read);
  inner.link('changed');
  expect(getContentKey(outer, read)).toBe(key);
  expect(getContentKey(outer, createPrivateReader())).not.toBe(key);
});

it('the checker throws if a shallow copy makes a valid history fail', () => {
  const model: Model<{ items?: Set<number> }, number | 'count', number> = {
    name: 'set',
    initial: {},
    describe: String,
    step(state, input, output) {
      if (input !== 'count') return { items: (state.items ?? new Set<number>()).add(input) };
      return state.items?.size === output ? state : REFUSED;
    },
  };
  const history = [
    { process: 0, call: 0, return: 1, input: 1 },
    { process: 0, call: 2, return: 4, input: 2 },
    { process: 1, call: 3, return: 5, input: 'count' as const, output: 1 },
  ];
  expect(() => checkLinearizability(model, history)).toThrow('mutated its state');
});

it('a state with only private fields gets no extra search, which would mutate it further', () => {
  class Keys {
    readonly #keys: Set<string>;
    constructor(keys?: Set<string>) {
      this.#keys = new Set(keys);
    }
    step(key: string, isPresent?: boolean) {
      if (isPresent === undefined) return new Keys(this.#keys.add(key));
      return this.#keys.has(key) === isPresent ? this : REFUSED;
    }
  }
  const model: Model<Keys, string, boolean> = {
    name: 'keys',
    initial: new Keys(),
    describe: String,
    step: (keys, input, output) => keys.step(input, output),
  };
  const history = [
    { process: 0, call: 0, return: 1, input: 'a' },
    { process: 0, call: 2, return: 3, input: 'b', output: false },
    { process: 0, call: 4, return: 5, input: 'b' },
  ];
  expect(checkLinearizability(model, history).valid).toBe(true);
});
