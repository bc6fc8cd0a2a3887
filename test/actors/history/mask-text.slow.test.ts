import { expect, test } from '@jest/globals';
import { maskRecordedErrors } from '../../../src/actors/masking/mask-errors.ts';
import { maskText } from '../../../src/actors/masking/mask-text.ts';
import { pack } from '../../../src/actors/values/serialization.ts';
import fc from '../../support/fast-check.ts';
import { runs } from '../../support/runs.ts';

const fragment = fc.oneof(
  fc.constantFrom('card', 'Cookie', ': ', '=', '"', "'", '\\', '\\r\\n', '{', '[', '}', ' +\n'),
  fc.constantFrom('\n', ' ', '\t', '(', '*', '\uD800'),
  fc.string({ unit: 'binary', maxLength: 3 }),
);
const repeat = (unit: fc.Arbitrary<string>) =>
  fc.tuple(unit, fc.constantFrom(0, 1, 2, 40_000)).map(([text, count]) => text.repeat(count));
const noise = fc
  .array(fc.oneof(fragment, repeat(fragment)), { maxLength: 4 })
  .map((parts) => parts.join(''));

/** Generates messages whose lines look like a printed object, between arbitrary characters. */
const errorText = fc
  .array(
    fc.tuple(
      repeat(fc.constant(' ')),
      fc.constantFrom('', 'card: ', 'Cookie: ', '"card": '),
      fc.oneof(noise, fc.constantFrom('{', '[', '}')),
    ),
    { maxLength: 6 },
  )
  .map((lines) => lines.map((line) => line.join('')).join('\n'));

test('masking never throws, and hides a credential that precedes any text', () => {
  fc.assert(
    fc.property(errorText, (rest) => {
      const text = `Authorization: made-up-key\n${rest}`;
      const stored = pack({ snapshot: { status: 'error', error: new Error(text) } });
      for (const masked of [maskText(text, ['card']), maskRecordedErrors(stored, ['card'])]) {
        expect(masked.includes('made-up-key')).toBe(false);
        expect(masked.includes('Authorization: (hidden)')).toBe(true);
      }
    }),
    { numRuns: runs(40, 1000), endOnFailure: true },
  );
});
