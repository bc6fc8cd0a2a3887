import { expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { ValueSet } from '../../../../src/replication/gossip/crdts/value-set.ts';
import type { Json } from '../../../../src/node/wire/message.ts';

const value = fc.oneof(
  fc.nat(5),
  fc.constantFrom<Json>(-1, 0.5, 19, 26, 2 ** 32 + 1, '1', true, null, [1], { a: 1, b: 2 }),
);

it('ValueSet stores each value once in insertion order and leaves earlier versions unchanged', () => {
  fc.assert(
    fc.property(fc.array(fc.array(value)), (steps) => {
      const model: Json[] = [];
      const seen: { set: ValueSet; values: Json[] }[] = [];
      let set = ValueSet.empty;
      for (const values of steps) {
        set = set.appendAll(values);
        for (const element of values) {
          if (!model.some((existing) => JSON.stringify(existing) === JSON.stringify(element)))
            model.push(element);
        }
        seen.push({ set, values: [...model] });
        expect(set.toJsonText()).toBe(JSON.stringify(model));
        // Appending on a separate branch must not affect this version.
        set.appendAll(['elsewhere', values.length]);
      }
      for (const { set: earlier, values } of seen) {
        expect(earlier.toJSON()).toEqual(values);
        expect(earlier.toJsonText()).toBe(JSON.stringify(values));
        for (const element of values) expect(earlier.has(element)).toBe(true);
        expect([earlier.size, earlier.has('elsewhere')]).toEqual([values.length, false]);
      }
    }),
  );
});

it('ValueSet treats objects that differ only in property order as equal', () => {
  const set = ValueSet.empty.appendAll([{ a: 1, b: 2 }]);
  expect(set.appendAll([{ b: 2, a: 1 }])).toBe(set);
});
