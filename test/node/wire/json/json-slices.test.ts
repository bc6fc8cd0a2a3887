import { expect, it } from '@jest/globals';
import fc from 'fast-check';
import { jsonPieces, stringifyInChunks } from '../../../../src/node/wire/json/json-slices.ts';

it('jsonPieces omits the values that JSON.stringify omits, in small and large objects', () => {
  const leaf = fc.constantFrom<unknown>(1, undefined, () => 1, Symbol('s'), { toJSON: () => {} });
  const padding = Object.fromEntries(Array.from({ length: 300 }, (_, key) => [`p${key}`, key]));
  fc.assert(
    fc.property(fc.object({ values: [leaf] }), fc.boolean(), (object, isLarge) => {
      const value = { ...object, ...(isLarge && padding) };
      expect([...jsonPieces(value as never)].join('')).toBe(JSON.stringify(value));
    }),
  );
});

it('stringifyInChunks rejects a value that has no JSON form', async () => {
  await expect(stringifyInChunks(undefined as never).next()).rejects.toThrow('Cannot serialize');
});
