import { assign, setup } from 'xstate';
import { findDifference } from './find-difference.ts';

const tea = { name: 'tea' };
const time = new Date(7);
const emptyArray: unknown[] = [];
const { buffer } = new Uint8Array([1, 2, 3, 4]);

/** Calls `add` to make a value refer to itself, and returns the value. */
function makeCyclic<T extends object>(value: T, add: (value: T) => void): T {
  add(value);
  return value;
}

/** Creates an object that is nested `depth` levels deep. */
function nested(depth: number): object {
  let value = {};
  for (let level = depth; level > 0; level--) value = { value };
  return value;
}

/**
 * Values that plain XState preserves because it never serializes them. Durable actors must preserve
 * them too.
 */
export const values: Record<string, unknown> = {
  'undefined properties': { first: undefined, note: 'tea', last: undefined },
  'undefined in arrays': [undefined, 1, [undefined]],
  'undefined properties in arrays': [{ note: undefined, name: 'tea' }],
  'numeric keys': { 2: 'b', 1: undefined, a: 'c' },
  'an array of holes': Array(9),
  'a sparse array': Object.assign(Array(3), { 1: 'tea' }),
  'a huge sparse array': Object.assign([], { 999_999_999: 1 }),
  'a shared object': { items: [tea, { name: 'milk' }], chosen: tea },
  'an object shared by several containers': [tea, new Map([[tea, [tea]]]), new Set([tea])],
  'a shared empty array': { items: emptyArray, others: emptyArray },
  'a shared date': [time, { time }],
  'a cyclic object': makeCyclic({ name: 'a' } as object, (object) =>
    Object.assign(object, { one: object }),
  ),
  'a cyclic array': makeCyclic([1] as unknown[], (list) => list.push(list)),
  'a cyclic map': makeCyclic(new Map<unknown, unknown>(), (map) => map.set('me', map)),
  'a cyclic set': makeCyclic(new Set<unknown>(), (set) => set.add([set])),
  numbers: [-0, 0, NaN, Infinity, -Infinity, 5e-324, 2 ** 53 + 2],
  '-0': -0,
  'big integers': [0n, -12345678901234567890n],
  dates: [new Date(5), new Date(NaN)],
  maps: new Map<unknown, unknown>([
    [NaN, -0],
    [undefined, undefined],
  ]),
  'a __proto__ property': JSON.parse('{"a":1,"__proto__":{"b":2}}'),
  'a __proto__ property next to a date': [JSON.parse('{"a":1,"__proto__":{"b":[]}}'), time],
  'method names as keys': { constructor: 1, toString: 2, toJSON: 3, hasOwnProperty: 4, valueOf: 5 },
  'an object without a prototype': Object.assign(Object.create(null), { a: undefined }),
  bytes: [new Uint8Array([1, 2]), new Float64Array([-0, NaN]), new BigInt64Array([1n])],
  'views of one buffer': [
    new Uint8Array(buffer, 1, 2),
    new Uint16Array(buffer),
    new DataView(buffer),
  ],
  'a regular expression match': 'tea'.match(/(?<first>t)e/),
  'an array with named properties': Object.assign([1], { note: tea, same: tea }),
  errors: [
    new TypeError('no', { cause: new Error('why') }),
    Object.assign(new Error('x'), { code: 1 }),
  ],
  'a buffer': Buffer.from('tea'),
  'an array with a hole and a named property': Object.assign(Array(1), { note: 1 }),
  'data that resembles an actor or a snapshot': [
    { _parent: 1, sessionId: 'a' },
    { machine: 'a', value: 1n },
  ],
  others: [/a+/gi, new URL('http://shop.example/?a=1'), Object(1), Object('a')],
  'a string that resembles a tagged number': ['\uE000number:12'],
  'a lone surrogate': '\uD83D',
  'XState property names': {
    xstate$$type: 1,
    id: 'a',
    sessionId: 'b',
    status: 'active',
    context: {},
  },
  'deep nesting': nested(400),
  nothing: undefined,
};

/** Values that cannot be serialized, each with the path that the error reports. */
export const unserializableValues: Record<string, [value: unknown, path: string]> = {
  'a function': [{ items: [{ add() {} }] }, '.items[0].add'],
  'a symbol': [[Symbol('tea')], '[0]'],
  'a symbol key': [{ tea: { [Symbol('tea')]: 1 } }, '.tea'],
  'an instance': [
    {
      'my basket': new (class Basket {
        items = [];
      })(),
    },
    '["my basket"]',
  ],
  'an Array subclass': [{ items: new (class Items extends Array {})() }, '.items'],
  'a Date subclass': [{ at: new (class LocalDate extends Date {})() }, '.at'],
  'a map with a property': [[Object.assign(new Map(), { note: 1 })], '[0]'],
  'a getter': [Object.defineProperty({}, 'now', { get: Date.now, enumerable: true }), '.now'],
  'a promise': [new Map([['a', Promise.resolve()]]), '.get("a")'],
  'a weak map': [{ a: undefined, b: new WeakMap() }, '.b'],
};

const check = (name: string, value: unknown) => findDifference(values[name], value) ?? 'none';

/** A machine that stores a value and reports how it differs from the original. */
export default setup({
  types: {
    context: {} as { value: unknown; difference: string },
    events: {} as { type: 'put' | 'make' | 'check'; name: string; value?: unknown },
  },
}).createMachine({
  id: 'box',
  context: { value: undefined, difference: '' },
  on: {
    put: {
      actions: assign(({ event: { name, value } }) => ({ value, difference: check(name, value) })),
    },
    make: {
      actions: assign({
        value: ({ event: { name } }) => values[name] ?? unserializableValues[name]?.[0],
      }),
    },
    check: {
      actions: assign({ difference: ({ context, event }) => check(event.name, context.value) }),
    },
  },
});
