import { expect, test } from '@jest/globals';
import { stringify } from 'devalue';
import fc from 'fast-check';
import { flattenCommonData } from '../../../src/actors/values/flatten.ts';
import { runs } from '../../support/runs.ts';

const reducers = { Place: (part: unknown) => typeof part === 'function' && [part.name] };

const data = fc.anything({
  key: fc.constantFrom('a', '1', '<', 'toJSON', 'constructor'),
  values: [
    fc.string({ unit: 'binary', maxLength: 3 }),
    fc.double(),
    fc.bigInt(),
    fc.date(),
    fc.constantFrom<unknown>(undefined, null, true, 0, -0, NaN, '<\u2028\uD800', Math.abs),
  ],
  withMap: true,
  withSet: true,
});

const matchesDevalue = (flatten: typeof flattenCommonData) =>
  fc.property(data, data, (shared, other) => {
    const value: unknown[] = [shared, { other, shared }];
    value.push(value);
    return flatten(value, reducers) === stringify(value, reducers);
  });

test('common data gets the same text as from devalue', () => {
  expect(() =>
    fc.assert(matchesDevalue(flattenCommonData), { numRuns: runs(300, 20_000) }),
  ).not.toThrow();
});

test('the comparison detects a missing escape sequence', () => {
  const faulty: typeof flattenCommonData = (...args) =>
    flattenCommonData(...args)?.replace('\\u003C', '<');
  expect(fc.check(matchesDevalue(faulty), { endOnFailure: true }).failed).toBe(true);
});
