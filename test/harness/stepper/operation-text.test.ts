import { expect, it } from '@jest/globals';
import { type TSchema, Type } from 'typebox';
import {
  formatOperationText,
  parseOperationText,
  splitOperations,
} from '../../../src/harness/stepper/operation-text.ts';
import { defineWorkload } from '../../../src/harness/workloads/define-workload.ts';
import { findWorkload } from '../../../src/harness/workloads/find-workload.ts';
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

it.each([
  ['broadcast', 'broadcast'],
  ['g-set', 'add'],
  ['echo', 'echo'],
  ['lin-kv', 'write 1'],
  ['lin-kv', 'cas 1 2'],
  ['lin-kv', 'read'],
])('the %s workload rejects "%s", which lacks a value', (name, text) => {
  expect(() => parseOperationText(findWorkload(name), text.split(' '))).toThrow(/Example: \w+ \S/);
});

it('an operation takes null if the text says so, or if it has no schema', () => {
  const operation = parseOperationText(findWorkload('broadcast'), ['broadcast', 'null']);
  expect(operation).toEqual({ f: 'broadcast', value: null });
  const workload = defineWorkload({ operations: { ping: {} }, createChecker: () => {} } as never);
  expect(parseOperationText(workload, ['ping'])).toEqual({ f: 'ping', value: null });
  expect(formatOperationText(workload, { f: 'ping', value: null })).toBe('ping');
});
