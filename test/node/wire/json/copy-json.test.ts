import { expect, it } from '@jest/globals';
import {
  copyJson,
  copyMessageBody,
  copyUnfrozenJson,
} from '../../../../src/node/wire/json/copy-json.ts';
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

const listObjects = (value: unknown): any[] =>
  Object(value) === value ? [value, ...Object.values(value as object).flatMap(listObjects)] : [];

/** Returns whether a copy keeps its JSON after every unfrozen object of the original is modified. */
const survivesChanges = (copy: typeof copyUnfrozenJson) =>
  fc.property(fc.jsonValue(), fc.infiniteStream(fc.boolean()), (json, freezes) => {
    const value = [copyJson(json), new Date(0)];
    const objects = listObjects(value);
    for (const object of objects) if (freezes.next().value) Object.freeze(object);
    const [before, copied] = [JSON.stringify(value), copy(value)];
    for (const object of objects) Reflect.set(object, object.length ?? 'added', 1);
    (value[1] as Date).setTime(1);
    return JSON.stringify(copied) === before;
  });

it('copyUnfrozenJson returns a value that no later change reaches', () => {
  fc.assert(survivesChanges(copyUnfrozenJson));
  const trustsFrozenTop = <T>(value: T) => (Object.isFrozen(value) ? value : copyJson(value));
  expect(fc.check(survivesChanges(trustsFrozenTop)).failed).toBe(true);
});

it('copyUnfrozenJson shares a deeply frozen part', () => {
  const frozen = Object.freeze({ items: Object.freeze([1]) });
  expect(copyUnfrozenJson({ frozen }).frozen).toBe(frozen);
});

it.each([false, true])('copyUnfrozenJson reports a cycle as JSON does (frozen: %s)', (isFrozen) => {
  const cycle: { items: unknown[] } = { items: [] };
  cycle.items.push(cycle);
  if (isFrozen) for (const part of [cycle, cycle.items]) Object.freeze(part);
  expect(() => copyUnfrozenJson(cycle)).toThrow(/circular structure/);
});
