import { expect, it } from '@jest/globals';
import { type TSchema, Type } from 'typebox';
import {
  formatOperationText,
  parseOperationText,
  splitOperations,
} from '../../../src/harness/stepper/operation-text.ts';
import fc from '../../support/fast-check.ts';

type Argument = [schema: TSchema, value: unknown];

const leaf = fc.constantFrom<Argument>(
  [Type.Null(), null],
  [Type.Literal('a'), 'a'],
  ...[null, 'a', 0, '"b;  c', [null]].map((value): Argument => [Type.Unknown(), value]),
);
const tupleOf = (item: fc.Arbitrary<Argument>) =>
  fc
    .array(item, { maxLength: 5 })
    .map((items): Argument => [
      Type.Tuple(items.map(([schema]) => schema)),
      items.map(([, value]) => value),
    ]);

it('a list of operations survives formatting and parsing', () => {
  fc.assert(
    fc.property(tupleOf(fc.oneof(leaf, tupleOf(leaf))), ([asked, value]) => {
      const workload = { operations: { put: { asked } } } as never;
      const operation = { f: 'put', value };
      const text = formatOperationText(workload, operation);
      const parsed = splitOperations(`${text}; ${text}`).map((part) =>
        parseOperationText(workload, part.split(' ')),
      );
      expect(parsed).toEqual([operation, operation]);
    }),
    { numRuns: 300 },
  );
});
