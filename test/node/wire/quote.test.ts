import { expect, test } from '@jest/globals';
import { clip, quote, takeEnd, takeStart } from '../../../src/node/wire/quote.ts';
import fc from '../../support/fast-check.ts';

/** Returns as many of the first characters as fit in `length` UTF-16 code units. */
const keepFitting = (characters: string[], length: number) =>
  characters.filter((_, index) => characters.slice(0, index + 1).join('').length <= length);

test('shortened text has as many whole characters as fit', () => {
  const anyCharacters = fc.array(fc.constantFrom('a', 'é', '🙂', '𝒳'), { maxLength: 6 });
  fc.assert(
    fc.property(anyCharacters, fc.nat(13), (characters, length) => {
      const text = characters.join('');
      const start = keepFitting(characters, length).join('');
      const end = keepFitting(characters.toReversed(), length).toReversed().join('');
      expect([takeStart(text, length), takeEnd(text, length)]).toEqual([start, end]);
      expect(clip(text, length)).toBe(start === text ? text : `${start}…`);
    }),
  );
});

test('a value that cannot be printed is described by the name of an error without a message', () => {
  const toJSON = () => {
    throw new RangeError();
  };
  expect(quote({ toJSON })).toBe('a value that cannot be printed (RangeError)');
});
