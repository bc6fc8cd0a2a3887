import { describe, expect, test } from '@jest/globals';
import { pack, unpack } from '../../../src/actors/values/serialization.ts';
import { checkPackedValues } from '../../../src/actors/requests/validate-request.ts';
import { some } from '../../support/runs.ts';

const check = (packed: string) => () => checkPackedValues({ type: 'start', packed });

const TEXT = 'x'.repeat(200);
const buffer = new ArrayBuffer(4096);

/** Replaces the stack, which depends on where the test runs. */
const withStack = (error: Error) => Object.assign(error, { stack: TEXT });

class ErrorWithAnInheritedName extends Error {}
ErrorWithAnInheritedName.prototype.name = 'ErrorWithAnInheritedName';

/** How many times release 6514ef18 accepts each value in one array. */
const limits: [title: string, value: unknown, count: number][] = [
  ['an error', withStack(new Error('failed')), 15_385],
  ['a Buffer', Buffer.alloc(16), 62_501],
  ['a URL', new URL('https://u:p@a.example/é?x=1 2'), 76_924],
  ['a bigint', 10n ** 99n, 48_193],
  [
    'an object without a prototype',
    Object.assign(Object.create(null), { abc: 1, d: TEXT }),
    15_874,
  ],
  ['a string', TEXT, 20_001],
  ['an object', { a: [{ b: TEXT }] }, 13_423],
  ['an object with a property named __proto__', JSON.parse('{"__proto__":1,"abc":2}'), 66_667],
  ['a date', new Date(5), 250_001],
  ['URLSearchParams', new URLSearchParams({ a: 'é b' }), 153_847],
  ['a regular expression', Object.assign(/ab/g, { lastIndex: 1 }), 190_477],
  ['a boxed string', Object(TEXT), 1251],
  ['a boxed number', Object(1), 250_001],
  ['a typed array', new Uint16Array(buffer, 8, 10), 50_001],
  ['a DataView', new DataView(buffer, 4, 20), 50_001],
  ['an ArrayBuffer', buffer, 250_001],
  ['a map', new Map<unknown, unknown>().set(1, 2).set('k', TEXT), 12_821],
  ['a set', new Set([1, TEXT, NaN, undefined]), 14_286],
  ['a sparse array', Object.assign([], { 100: 1 }), 2451],
  ['an array with named properties', 'abc'.match(/(?<x>b)/), 31_008],
  ['an error with an inherited name', withStack(new ErrorWithAnInheritedName()), 16_878],
  [
    'an error with a symbol key',
    Object.assign(withStack(new Error('failed')), { [Symbol.for('shop.error')]: true }),
    15_385,
  ],
];

test.each(some(limits, 5))('%s can be repeated as often as in 6514ef18', (_, value, count) => {
  expect(check(pack(Array(count).fill(value)))).not.toThrow();
  expect(check(pack(Array(count + 1).fill(value)))).toThrow('exceeds a limit');
});

/** Packs an array of `count` values. `create` returns the parts of one value, given the index of the first. */
function share(count: number, shared: unknown[], create: (at: number) => unknown[]): string {
  const root: number[] = [];
  const parts = [root, ...shared];
  while (root.length < count) {
    root.push(parts.length);
    parts.push(...create(parts.length));
  }
  return JSON.stringify(parts);
}

const shareKey = (count: number) =>
  share(count, ['k'.repeat(20_000), [1, -1]], (at) => [['Entries', at + 1], [2]]);

describe('a packed value', () => {
  test.each([
    ['a property name that is shared within the limit', shareKey(200)],
    ['a timestamp in a date', '[["Date",1700000000000]]'],
    ['an inline payload', '[["Error",{"message":1}],"failed"]'],
    [
      'an error whose record has a property named __proto__',
      '[["Error",1],["Entries",2],[3],[4,4],"__proto__"]',
    ],
    ['a part that nothing refers to', '[{},["Named",1],["Unknown"]]'],
    ['only a constant', '-1'],
  ])('is accepted with %s', (_, packed) => {
    expect(check(packed)).not.toThrow();
  });

  test('is accepted if its repeated objects and its shared names each fit, and so does its JSON', () => {
    const create = () => JSON.parse(`{"__proto__":1,"${TEXT}":2}`);
    const value = [Array(3000).fill(Array(80).fill(0)), Array.from({ length: 2000 }, create)];
    expect(JSON.stringify(value).length).toBeLessThan(4_000_000);
    expect(check(pack(value))).not.toThrow();
  });

  const hide = (value: unknown) =>
    Object.assign(new Error(), { [Symbol.for('shop.error')]: value });
  const repeated = Array(500).fill(TEXT.repeat(100));

  test.each([
    ['a shared property name', shareKey(210)],
    ['escapes in a repeated string', pack(Array(1000).fill('\0'.repeat(1000)))],
    ['repeats under a symbol key', pack(hide(repeated))],
    ['one bigint in many boxes', pack(Array.from({ length: 1000 }, () => Object(10n ** 9000n)))],
    [
      'a URL that grows when it is parsed',
      share(1000, [['URL', `http://a/${'é'.repeat(1000)}`]], () => [[1]]),
    ],
    ['an index among the named properties', '[["Named",1],[2,3],[],{"4000000000":-1}]'],
    ['a sparse array in an inline payload', '[["Error",{"message":1}],[-7,4000000000]]'],
    [
      '12 arrays that all refer to each other',
      JSON.stringify(Array.from({ length: 12 }, () => [...Array(12).keys()])),
    ],
  ])('exceeds the limit with %s', (_, packed) => {
    expect(check(packed)).toThrow('exceeds a limit');
  });

  test.each([
    [
      'one array copied many times',
      share(1000, [Array(1000).fill(-1), {}], (at) => [
        ['Named', at + 1],
        [1, 2],
      ]),
    ],
    [
      'a long bigint that the decoder discards',
      `[["Map",1,2,1,1],0,["BigInt","${'9'.repeat(10_001)}"]]`,
    ],
    ['a sparse list of properties', '[["Entries",1],[-7,4000000000]]'],
    ['an inline payload in a cycle', '[["Error",{"a":1}],[0]]'],
    ['two types of wrappers for one payload', '[[1,2],["Entries",3],["Named",3],[4,4],[5,5],"k"]'],
    [
      'a regular expression that a cycle turns into an array',
      '[[1,2],["Named",3],{},[4,2],["Named",5],[6,7],["RegExp","a"],{"a":1}]',
    ],
  ])('is invalid with %s', (_, packed) => {
    expect(check(packed)).toThrow('Invalid packed input');
  });

  test('cannot share the digits of its bigints', () => {
    const packed = share(5000, ['9'.repeat(10_000)], () => [['BigInt', 1]]);
    expect(check(packed)).not.toThrow();
    expect(unpack(packed)[0]).toBe(1n);
  });

  test('is measured before it is decoded', () => {
    expect(check('[[1,2],["Unknown"],[-7,4000000000]]')).toThrow('input[1] exceeds a limit');
  });

  test('is reported with the path at which it exceeds the limit', () => {
    const value = { 'all rows': new Map([['a', new Set([new Error('', { cause: repeated })])]]) };
    expect(check(pack(value))).toThrow('input["all rows"].get("a").values().cause[201] exceeds');
  });
});
