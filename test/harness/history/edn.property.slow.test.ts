import { describe, expect, it } from '@jest/globals';
import { isEdn, parseEdn } from '../../../src/harness/history/edn.ts';
import { parseExact, stringifyExact } from '../../../src/node/wire/json/exact-json.ts';
import fc from '../../support/fast-check.ts';
import { toEdn } from '../../support/histories/to-edn.ts';
import { runs } from '../../support/runs.ts';

/**
 * JSON numbers, including integers that a double cannot represent and whole numbers with a decimal
 * point.
 */
const number = fc.oneof(
  fc.bigInt({ min: -(2n ** 70n), max: 2n ** 70n }).map(String),
  fc.integer().map((whole) => `${whole}.0`),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((double) => JSON.stringify(double)),
);
const json = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    fc.constantFrom('null', 'true', 'false'),
    number,
    fc.string({ unit: 'binary' }).map((text) => JSON.stringify(text)),
    fc.array(tie('value')).map((parts) => `[${parts.join(',')}]`),
    fc
      .dictionary(fc.string(), tie('value'))
      .map(
        (parts) =>
          `{${Object.entries(parts).map(([key, part]) => `${JSON.stringify(key)}:${part}`)}}`,
      ),
  ),
})).value as fc.Arbitrary<string>;

/** Returns the property that `parse` round-trips any printed value. */
const roundTrips = (parse: (edn: string) => unknown) =>
  fc.property(json, fc.boolean(), (text, hasKeywords) => {
    const value = parseExact(text);
    const edn = toEdn(value, (word) => hasKeywords && /^[a-z]+$/.test(word));
    return stringifyExact(parse(edn)) === stringifyExact(value);
  });

const settings = { numRuns: runs(200) };

const EXPECTED_OUTCOMES =
  /^a value$|^unclosed |^unterminated string|^unexpected closing bracket|^expected one EDN value|^invalid escape sequence|^invalid character literal|has no value|^expected a value to discard/;

function getParseOutcome(edn: string): string {
  try {
    return parseEdn(edn) === undefined ? 'nothing' : 'a value';
  } catch (error) {
    return (error as Error).message;
  }
}

describe('parseEdn', () => {
  it('parses the same values as the equivalent JSON, with exact numbers', () => {
    expect(() => fc.assert(roundTrips(parseEdn), settings)).not.toThrow();
  });

  it('the round-trip property detects a parser that rounds numbers or ignores escapes', () => {
    const parseWithRounding = (edn: string) => JSON.parse(stringifyExact(parseEdn(edn)));
    const parseWithoutEscapes = (edn: string) => parseEdn(edn.replaceAll('\\n', 'n'));
    expect(fc.check(roundTrips(parseWithRounding), settings).failed).toBe(true);
    expect(fc.check(roundTrips(parseWithoutEscapes), { numRuns: 1000 }).failed).toBe(true);
  });

  it('returns a value or throws a known error for truncated or corrupted input', () => {
    const change = fc.record({
      at: fc.nat(),
      by: fc.constantFrom('', '"', '}', '[', '\\', '#', ' '),
    });
    fc.assert(
      fc.property(json, change, fc.boolean(), (text, { at, by }, isCut) => {
        const edn = toEdn(parseExact(text));
        const index = at % (edn.length + 1);
        const changed = edn.slice(0, index) + by + (isCut ? '' : edn.slice(index + 1));
        expect(getParseOutcome(changed)).toMatch(EXPECTED_OUTCOMES);
      }),
      settings,
    );
  });

  it('handles very long and deeply nested input', () => {
    const long = `["${'\\"é'.repeat(1e5)}" ${'[1 :a] '.repeat(1e4)}]`;
    const [text, ...pairs] = parseEdn(long) as [string, ...unknown[]];
    expect([text.length, pairs.length]).toEqual([2e5, 1e4]);
    expect(() => parseEdn(long.slice(0, -1))).toThrow('unclosed "["');
    expect(() => parseEdn('['.repeat(1e5))).toThrow('unclosed "["');
  });

  it.each([
    ['{:index 0 :time 1000 :type :invoke}', { index: 0, time: 1000, type: 'invoke' }],
    ['#jepsen.history.Op{:f :read, :value #{1 2}}', { f: 'read', value: [1, 2] }],
    ['{:a/b (1 2), 3 \\space, [1] \\u0041}', { 'a/b': [1, 2], 3: ' ', '[1]': 'A' }],
    ['[+1 2N 1.5M #_ 7 #_#_ 8 9 clojure.core$fn] ; the end', [1, 2, 1.5, 'clojure.core$fn']],
    ['[1/2 07 ##NaN ##-Inf]', ['1/2', '07', '##NaN', '##-Inf']],
    ['#object[java.lang.Thread 0x7b]', ['java.lang.Thread', '0x7b']],
    ['{"__proto__" 1}', Object.fromEntries([['__proto__', 1]])],
  ])('parses %s', (edn, value) => {
    expect(parseEdn(edn)).toEqual(value);
    expect(isEdn(edn)).toBe(/^[{#]./.test(edn) && !edn.includes('"'));
  });

  it.each([
    ['{:a}', /the last key of a map has no value/],
    ['[1)', /unexpected closing bracket "\)"/],
    ['1 2', /expected one EDN value, found 2/],
    ['', /expected one EDN value, found 0/],
    [String.raw`"\q"`, /invalid escape sequence \\q in string/],
    ['[#_]', /expected a value to discard between "#_" and "]"/],
    [String.raw`\nonsense`, /invalid character literal/],
  ])('rejects %s', (edn, reason) => {
    expect(() => parseEdn(edn)).toThrow(reason);
  });
});
