import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { toCanonicalJson } from '../../../../src/node/wire/json/canonical-json.ts';

/** Arbitrary JSON values, with strings from the full Unicode range. */
const json = fc.jsonValue({ stringUnit: 'binary', depthSize: 'medium' });

function reverseProperties(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(reverseProperties);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).toReversed();
  return Object.fromEntries(entries.map(([key, child]) => [key, reverseProperties(child)]));
}

describe('toCanonicalJson', () => {
  it('produces JSON that parses to an equal value', () => {
    fc.assert(
      fc.property(json, (value) => {
        const plain = JSON.parse(JSON.stringify(value));
        expect(JSON.parse(toCanonicalJson(value))).toEqual(plain);
      }),
    );
  });

  it('does not depend on property order', () => {
    fc.assert(
      fc.property(json, (value) => {
        expect(toCanonicalJson(reverseProperties(value))).toBe(toCanonicalJson(value));
      }),
    );
  });

  it.each([
    [{ a: 'b,1' }, { 'a,b': 1 }],
    [
      [1, 2],
      [2, 1],
    ],
    ['1', 1],
    [{}, []],
    [['\ud800'], ['\ud801']],
    [JSON.parse('{"__proto__": 1}'), {}],
  ])('distinguishes %j from %j', (first, second) => {
    expect(toCanonicalJson(first)).not.toBe(toCanonicalJson(second));
  });

  // Stored idempotency records contain digests of this text, so it must never change.
  it('puts integer keys first, applies toJSON, and handles undefined like JSON.stringify', () => {
    const value = [undefined, { b: new Date(0), 10: 1, a: undefined, 9: { y: 1, x: 2 } }];
    expect(toCanonicalJson(value)).toBe(
      '[null,{"9":{"x":2,"y":1},"10":1,"b":"1970-01-01T00:00:00.000Z"}]',
    );
  });

  it('names a circular reference in its error', () => {
    const value: { self?: unknown } = {};
    value.self = value;
    expect(() => toCanonicalJson(value)).toThrow(/circular/);
  });

  it('sorts properties by key only', () => {
    const first = { a: 'b,1', 'a,b': 1 };
    const second = { 'a,b': 1, a: 'b,1' };
    expect(toCanonicalJson(first)).toBe('{"a":"b,1","a,b":1}');
    expect(toCanonicalJson(second)).toBe(toCanonicalJson(first));
  });
});
