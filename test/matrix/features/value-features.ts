import { assign } from 'xstate';
import { createEchoNode, everyTick, type Feature, increment, OVERFLOW } from './feature.ts';

/** A node that stores its counter in the context as `write(count)`. */
export function storeAs<T>(
  group: string,
  write: (count: number) => T,
  read: (value: T) => number,
): Feature {
  type Args = { context: { value: T } };
  const overflow = {
    guard: ({ context }: Args) => read(context.value) === OVERFLOW,
    target: '#failed',
  };
  return {
    group,
    create(isBuggy) {
      const next = ({ context }: Args) => ({
        value: write(increment(read(context.value), isBuggy)),
      });
      return createEchoNode(everyTick(assign(next), overflow), () => ({ value: write(0) }));
    },
  };
}

class Counter {
  count: number;

  constructor(count: number) {
    this.count = count;
  }
}

class PrivateCounter {
  readonly #count: number;

  constructor(count: number) {
    this.#count = count;
  }

  read(): number {
    return this.#count;
  }
}

class Doubler {
  double(count: number): number {
    return 2 * count;
  }
}

function createCycle(count: number) {
  const ring = { count, members: [] as unknown[] };
  ring.members.push(ring);
  return ring;
}

const halve = (count: number) => count / 2;

const builtIn = 'Built-in objects';
const objects = 'Class instances, cycles';
const opaque = 'Private state';
const key = {};

/** Nodes that keep one kind of value in their context. */
export const valueFeatures: Record<string, Feature> = {
  bigint: storeAs(builtIn, BigInt, Number),
  'list of bigints': storeAs(
    builtIn,
    (count) => [BigInt(count)],
    ([count]) => Number(count),
  ),
  Map: storeAs(
    builtIn,
    (count) => new Map([['n', count]]),
    (map) => Number(map.get('n')),
  ),
  Set: storeAs(
    builtIn,
    (count) => new Set([count]),
    (set) => Math.max(...set),
  ),
  Date: storeAs(builtIn, (count) => new Date(count), Number),
  'RegExp source': storeAs(
    builtIn,
    (count) => new RegExp(`${count}`),
    ({ source }) => Number(source),
  ),
  'RegExp position': storeAs(
    builtIn,
    (lastIndex) => Object.assign(/a/g, { lastIndex }),
    ({ lastIndex }) => lastIndex,
  ),
  'Error field': storeAs(
    builtIn,
    (count) => Object.assign(new Error('no reply'), { count }),
    ({ count }) => count,
  ),
  'Error cause': storeAs(
    builtIn,
    (cause) => new Error('no reply', { cause }),
    ({ cause }) => Number(cause),
  ),
  'typed array': storeAs(
    builtIn,
    (count) => Uint8Array.of(count),
    ([count]) => Number(count),
  ),
  'class instance': storeAs(
    objects,
    (count) => new Counter(count),
    ({ count }) => count,
  ),
  'instance without fields': storeAs(
    objects,
    (count) => ({ half: count / 2, doubler: new Doubler() }),
    ({ half, doubler }) => doubler.double(half),
  ),
  'field that toJSON omits': storeAs(
    objects,
    (count) => Object.assign(new Counter(count), { toJSON: String }),
    ({ count }) => count,
  ),
  cycle: storeAs(objects, createCycle, ({ count }) => count),
  'constant function': storeAs(
    objects,
    (count) => ({ twice: 2 * count, decode: halve }),
    ({ twice, decode }) => decode(twice),
  ),
  'private field': storeAs(
    opaque,
    (count) => new PrivateCounter(count),
    (counter) => counter.read(),
  ),
  closure: storeAs(
    opaque,
    (count) => () => count,
    (read) => read(),
  ),
  WeakMap: storeAs(
    opaque,
    (count) => new WeakMap([[key, count]]),
    (map) => Number(map.get(key)),
  ),
};
