import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { ExactNumber } from '../../../src/node/wire/json/exact-json.ts';
import { encodeJsonBody } from '../../../src/service/http/encode-json-body.ts';
import { runs } from '../../support/runs.ts';

const DIGITS = '12345678901234567890';

/** `JSON.stringify`, with the digits in place of the only exact number that these tests use. */
const toExpected = (body: object) =>
  `${JSON.stringify(body).replaceAll(`"\uE000number:${DIGITS}"`, DIGITS)}\n`;

class Point {
  x = 1;
  get y() {
    return 2;
  }
}

class Pair extends Array {}

const leaf = fc.oneof(
  fc.jsonValue({ maxDepth: 0 }),
  fc.string({ unit: 'binary' }),
  // Long enough to end a chunk, with one to six bytes for each character.
  fc.constantFrom('x', '"', '€', '😀', '\uD800').map((unit) => unit.repeat(40_000)),
  fc.constantFrom<unknown>(
    undefined,
    NaN,
    -0,
    () => 1,
    Symbol('s'),
    Object(1),
    Object('text'),
    Object(false),
    new Date(0),
    /a/,
    new Point(),
    Pair.of('a', 'b'),
    Uint8Array.of(1, 2),
    Array(3),
    new ExactNumber(DIGITS),
    { toJSON: (key: unknown) => [`${typeof key} ${key}`] },
    { toJSON: () => new Date(0) },
    { toJSON: 'data' },
  ),
);

const name = fc.oneof(fc.string(), fc.constantFrom('__proto__', '7', '\uE000number:1'));

const { object } = fc.letrec<{ value: unknown; object: object }>((tie) => ({
  object: fc.array(fc.tuple(name, tie('value')), { maxLength: 4 }).map(Object.fromEntries),
  value: fc.oneof(
    { maxDepth: 6, depthSize: 'max' },
    leaf,
    leaf,
    tie('object'),
    tie('object').map((target) => new Proxy(target, {})),
    tie('value').map((value) => ({ toJSON: () => value })),
    fc.array(tie('value'), { maxLength: 3 }),
    fc.array(fc.double()),
    tie('value').map((value) => [value, ...Array(100).fill('wide')]),
  ),
}));

test('a body has the bytes that JSON.stringify produces', () => {
  const kinds = new Set<string>();
  fc.assert(
    fc.property(object, (body) => {
      const encoded = encodeJsonBody(body);
      kinds.add(typeof encoded);
      return Buffer.from(encoded).equals(Buffer.from(toExpected(body)));
    }),
    { numRuns: runs(500) },
  );
  expect(kinds).toEqual(new Set(['string', 'object']));
});

test('toJSON and getters run once', () => {
  const calls: string[] = [];
  const custom = {
    toJSON: (key: string) => (calls.push(key), custom),
    get field() {
      return calls.push('field');
    },
  };
  encodeJsonBody({ split: custom, wide: [[custom], ...Array(100).fill('')] });
  expect(calls).toEqual(['split', 'field', '0', 'field']);
});

test('a cycle or a bigint fails as in JSON.stringify', () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  expect(() => encodeJsonBody({ cycle })).toThrow('Converting circular structure');
  expect(() => encodeJsonBody({ list: [1n] })).toThrow('serialize a BigInt');
});
