import { describe, expect, it } from '@jest/globals';
import { Json } from 'maelstate';
import { Errors } from 'typebox/schema';
import fc from '../../../support/fast-check.ts';
import { toCanonicalJson } from '../../../../src/node/wire/json/canonical-json.ts';
import {
  ExactNumber,
  parseExact,
  parseJson,
  stringifyExact,
  stringifyLossless,
} from '../../../../src/node/wire/json/exact-json.ts';

describe('exact JSON', () => {
  it.each([
    '9007199254740993',
    '-18446744073709551616',
    '[1,1.0,{"a":-0.0}]',
    '"1.0 and 9007199254740993 in a string, \\"2.0\\" too"',
    '{"9007199254740993":[12345678901234567890,"\uE000"]}',
  ])('round-trips %s', (text) => {
    const expected = text.replace('-0.0', '0.0');
    expect(stringifyExact(parseExact(text))).toBe(expected);
  });

  it('parses fractions and safe integers like JSON.parse', () => {
    const text = '[0.1, 1e-7, 1.5e300, 9007199254740991, 1234567890123456, 1e999]';
    expect(parseExact(text)).toEqual(JSON.parse(text));
  });

  it('distinguishes numbers that convert to the same double', () => {
    const keys = ['9007199254740993', '9007199254740992', '1.0', '1'].map((text) =>
      toCanonicalJson(parseExact(text)),
    );
    expect(new Set(keys).size).toBe(4);
    expect(parseExact('1e3')).toEqual(new ExactNumber('1000.0'));
  });

  it.each(['01', '01.0', '.5e1', '[1.0', '1.0.0', '-', '12345678901234567a', '1.'])(
    'rejects the invalid JSON %s',
    (text) => expect(() => parseExact(text)).toThrow(SyntaxError),
  );

  it('serializes the number encoding that earlier releases stored', () => {
    expect(stringifyExact(['\uE000number:9007199254740993'])).toBe('[9007199254740993]');
  });

  it('makes the Json schema reject a string with the reserved number prefix', () => {
    const [, [error]] = Errors(Json, { sizes: ['\uE000number:5'] });
    expect(error?.message).toMatch('a prefix reserved for encoding numbers');
  });

  it('agrees with JSON.parse on arbitrary JSON', () => {
    fc.assert(
      fc.property(fc.json(), (text) => {
        expect(JSON.parse(stringifyExact(parseExact(text)))).toEqual(JSON.parse(text));
      }),
      { numRuns: 2000 },
    );
  });
});

it.each<unknown>([
  'a"\uE000number:5',
  '\uE000number:1-',
  '\uE000number:01',
  { '\uE000number:5': 1 },
])('stringifyExact leaves text that resembles an encoded number unchanged: %j', (value) => {
  expect(JSON.parse(stringifyExact([value]))).toEqual([value]);
});

// Quadratic work would take far longer than the test's timeout.
it('parseJson reads a number with a million zeros', () => {
  const text = `1.${'0'.repeat(1_000_000)}1`;
  expect(String(parseJson(text))).toBe(text);
});

it('stringifyLossless and parseJson keep strings and exact numbers apart', () => {
  const text = fc
    .array(fc.constantFrom('\uE000', '\uE000number:', '5', '"', '\\', ':', 'uE000'), {
      maxLength: 4,
    })
    .map((parts) => parts.join(''));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      text,
      fc.constantFrom('\uE000number:5', 5, new ExactNumber('9007199254740993')),
      fc.array(tie('value'), { maxLength: 4 }),
      fc.dictionary(text, tie('value'), { maxKeys: 3 }),
    ),
  }));
  const describeValue = (root: unknown) =>
    JSON.stringify(root, function (this: any, key, child) {
      return this[key] instanceof ExactNumber ? { exact: this[key].text } : child;
    });
  fc.assert(
    fc.property(value, fc.boolean(), (sent, isEscaped) => {
      const json = stringifyLossless([sent]);
      const received = parseJson(isEscaped ? json.replaceAll('"\uE000', '"\\ue000') : json);
      expect(describeValue(received)).toBe(describeValue([sent]));
    }),
    { numRuns: 2000 },
  );
});
