import { expect, it } from '@jest/globals';
import { copyJson, copyMessageBody } from '../../../../src/node/wire/json/copy-json.ts';
import fc from '../../../support/fast-check.ts';

class SerializableSet {
  readonly values = new Set([1]);
  toJSON() {
    return [...this.values];
  }
}

const roundTrip = (value: unknown) => JSON.parse(JSON.stringify(value) ?? 'null') ?? undefined;

const nonJsonValue = fc.constantFrom<unknown>(
  undefined,
  -0,
  NaN,
  Infinity,
  () => 1,
  Symbol('s'),
  new Date(0),
  new Set([1]),
  new Map([[1, 2]]),
  new SerializableSet(),
  Object('boxed'),
  Object.create({ inherited: 1 }),
  [, 1], // oxlint-disable-line no-sparse-arrays
);

it('copyJson is equivalent to a JSON round trip', () => {
  const value = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      fc.jsonValue(),
      nonJsonValue,
      fc.array(tie('value'), { maxLength: 4 }),
      fc.dictionary(fc.oneof(fc.string(), fc.constant('__proto__')), tie('value'), { maxKeys: 4 }),
    ),
  })).value;
  fc.assert(
    fc.property(value, (original) => {
      expect(copyJson(original) ?? undefined).toStrictEqual(roundTrip(original));
    }),
  );
});

it('copyJson shares no references with the original', () => {
  const value = { list: [{ a: [1] }], kept: { toJSON: () => value.list } };
  const copy = copyJson(value);
  value.list[0]?.a.push(2);
  expect(copy).toEqual({ list: [{ a: [1] }], kept: [{ a: [1] }] });
});

it('copyJson throws for circular references and BigInt, like JSON.stringify', () => {
  const circular: unknown[] = [];
  circular.push(circular);
  expect(() => copyJson(circular)).toThrow('circular');
  expect(() => copyJson([1n])).toThrow('BigInt');
});

it('copyMessageBody names a Set, which copyJson turns into an empty object', () => {
  const body = { empty: {}, items: [1, { tags: new Set(['red']) }] };
  expect(copyJson(body)).toEqual({ empty: {}, items: [1, { tags: {} }] });
  expect(() => copyMessageBody(body)).toThrow('contains a Set at /items/1/tags');
});
