import { describe, expect, it } from '@jest/globals';
import fc from '../../../support/fast-check.ts';
import { runs } from '../../../support/runs.ts';
import {
  parseExact,
  parseJson,
  stringifyExact,
} from '../../../../src/node/wire/json/exact-json.ts';

const digits = fc.stringMatching(/^\d{1,22}$/);
/** JSON number literals, including ones that a double can't represent. */
const number = fc
  .tuple(
    fc.constantFrom('', '-'),
    fc.oneof(fc.constant('0'), fc.bigInt({ min: 1n, max: 2n ** 70n }).map(String)),
    fc.oneof(
      fc.constant(''),
      digits.map((text) => `.${text}`),
    ),
    fc.constantFrom('', '', 'e5', 'E-7', 'e+20', 'e-400'),
  )
  .map((parts) => parts.join(''));
const text = fc
  .oneof(fc.string({ unit: 'binary' }), fc.stringMatching(/^["\\ 1-9.e,:]{0,9}$/))
  .map((value) => JSON.stringify(value));

/** The source text of an arbitrary JSON value. */
const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.oneof(number, text, fc.constantFrom('null', 'true', 'false')),
    fc.array(tie('json'), { maxLength: 4 }).map((parts) => `[${parts.join(' , ')}]`),
    fc
      .uniqueArray(fc.tuple(text, tie('json')), { maxLength: 4, selector: ([name]) => name })
      .map((parts) => `{${parts.map((part) => part.join(': ')).join(',')}}`),
  ),
}));

/** Returns the number tokens in JSON text by scanning it one character at a time. */
function findNumberTokens(source: string): string[] {
  const found: string[] = [];
  let isString = false;
  let token = '';
  for (let index = 0; index <= source.length; index++) {
    const character = source[index] ?? ' ';
    if (isString && character === '\\') index++;
    else if (character === '"') isString = !isString;
    else if (
      !isString &&
      /[-+.\deE]/.test(character) &&
      (token !== '' || /[-\d]/.test(character))
    ) {
      token += character;
      continue;
    }
    if (token !== '') found.push(token);
    token = '';
  }
  return found;
}

/** Normalizes a number token to an integer times a power of ten, without rounding. */
function normalizeNumber(token: string): string {
  const [, sign, whole = '', fraction = '', exponent = '0'] =
    /^(-?)(\d+)\.?(\d*)(?:[eE](.*))?$/.exec(token) ?? [];
  const allDigits = `${whole}${fraction}`.replace(/^0+/, '');
  const significantDigits = allDigits.replace(/0+$/, '');
  const power = Number(exponent) - fraction.length + allDigits.length - significantDigits.length;
  return significantDigits === '' ? '0' : `${sign}${significantDigits}e${power}`;
}

const tryParse = (parse: (source: string) => unknown, source: string) => {
  try {
    return { value: JSON.stringify(parse(source), (_key, part) => part) };
  } catch {
    return 'refused';
  }
};

/** Round-trips JSON through doubles, which loses precision. */
const roundTripWithDoubles = (source: string) => JSON.stringify(JSON.parse(source));

describe('numbers in arbitrary JSON', () => {
  const findIntegers = (source: string) =>
    findNumberTokens(source)
      .filter((token) => /^-?\d+$/.test(token))
      .map(normalizeNumber);
  const preservesIntegers = (print: (source: string) => string) =>
    fc.property(json, (source) => {
      const printedIntegers = findIntegers(print(source)).filter((token) => !token.includes('e-'));
      for (const token of findIntegers(source)) expect(printedIntegers).toContain(token);
    });

  it('survive an exact round trip if they are integers', () => {
    const exact = (source: string) => stringifyExact(parseExact(source));
    fc.assert(preservesIntegers(exact), { numRuns: runs(300) });
    expect(() => fc.assert(preservesIntegers(roundTripWithDoubles), { numRuns: 300 })).toThrow(
      'Property failed',
    );
  });

  it('parse to a double only if it prints as the same number', () => {
    const parsing = (parse: (source: string) => unknown) =>
      fc.property(number, (token) => {
        const value = parse(token);
        const same =
          typeof value === 'number' ? [String(value), value.toPrecision(17)] : [`${value}`];
        expect(same.map(normalizeNumber)).toContain(normalizeNumber(token));
      });
    fc.assert(parsing(parseJson), { numRuns: runs(500) });
    expect(() => fc.assert(parsing(JSON.parse), { numRuns: 500 })).toThrow('Property failed');
  });
});

it('parseExact and parseJson reject the same corrupted input as JSON.parse', () => {
  const change = fc.record({ at: fc.nat(200), cut: fc.nat(3), put: fc.string({ maxLength: 2 }) });
  const plain = (parse: (source: string) => unknown) => (source: string) =>
    JSON.parse(stringifyExact(parse(source)));
  fc.assert(
    fc.property(json, fc.option(change), (source, changed) => {
      const { at, cut, put } = changed ?? { at: 0, cut: 0, put: '' };
      const position = at % (source.length + 1);
      const corrupted = source.slice(0, position) + put + source.slice(position + cut);
      const expected = tryParse(plain(JSON.parse), corrupted);
      expect(tryParse(plain(parseExact), corrupted)).toEqual(expected);
      expect(tryParse(plain(parseJson), corrupted)).toEqual(expected);
    }),
    { numRuns: runs(500) },
  );
});

it.each([
  ['letters', 'x'.repeat(20_000_000)],
  ['quotes', '\\"'.repeat(5_000_000)],
  ['backslashes', '\\\\'.repeat(5_000_000)],
])(
  'parseExact handles a string with millions of %s next to a large integer',
  (_description, long) => {
    const source = `["${long}",1.0,9007199254740993]`;
    expect(stringifyExact(parseExact(source)) === source).toBe(true);
  },
);
