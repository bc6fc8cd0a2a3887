import { describe, expect, it } from '@jest/globals';
import { parseNumberArgument } from '../../../../src/node/runtime/options/number-argument.ts';
import fc from '../../../support/fast-check.ts';

/** The number of milliseconds in each unit. */
const msPerUnit = { ms: 1, s: 1000, min: 60_000, h: 3_600_000 };
const unit = fc.constantFrom(...(Object.keys(msPerUnit) as (keyof typeof msPerUnit)[]));

/** Returns the property that `parse` preserves a duration when it converts between units. */
const preservesDuration = (parse: typeof parseNumberArgument) =>
  fc.property(fc.integer({ min: 0, max: 1e6 }), unit, unit, (count, inputUnit, targetUnit) => {
    const found = Number(parse(`${count}${inputUnit}`, targetUnit));
    expect(Math.round(found * msPerUnit[targetUnit])).toBe(count * msPerUnit[inputUnit]);
  });

describe('parseNumberArgument', () => {
  it('preserves durations when it converts between units', () => {
    fc.assert(preservesDuration(parseNumberArgument));
    const ignoresUnits = (text: string) => parseFloat(text);
    expect(fc.check(preservesDuration(ignoresUnits)).failed).toBe(true);
  });

  it('matches Number() when no unit is expected, and returns undefined for invalid input', () => {
    const text = fc.string({ unit: fc.constantFrom(...'0123456789.,-+eEx msn ') });
    fc.assert(
      fc.property(text, (typed) => {
        const expected = typed.trim() === '' ? NaN : Number(typed);
        expect(parseNumberArgument(typed)).toBe(Number.isNaN(expected) ? undefined : expected);
      }),
    );
  });

  it.each([
    ['20s', 's', 20],
    ['500 ms', 's', 0.5],
    ['2min', 's', 120],
    ['0.1S', 'ms', 100],
    ['3d', 'hours', 72],
    ['10ms', 'hz', undefined],
    ['10ms', undefined, undefined],
    ['10 parsecs', 's', undefined],
    ['1,000', 's', undefined],
  ])('parses %s with unit %s as %s', (text, targetUnit, number) => {
    expect(parseNumberArgument(text, targetUnit)).toBe(number);
  });

  it('accepts correctly placed thousands separators in integers', () => {
    const parse = (text: string) => parseNumberArgument(text, 'n', true);
    expect(['1,000', '12,345,678', '1,00', '1000,000', ',1'].map(parse)).toEqual([
      1000,
      12_345_678,
      undefined,
      undefined,
      undefined,
    ]);
  });
});
