import { Type } from 'typebox';
import { type ExactNumber, isLargeInteger } from '../../node/wire/json/exact-json.ts';

/**
 * The schema of a JSON integer of any size, which is what Maelstrom means by an integer.
 * `Type.Integer()` rejects integers beyond ±2^53, because those are parsed as `ExactNumber`.
 */
export const AnyInteger = Type.Refine(
  Type.Unsafe<number | ExactNumber>({ title: 'integer' }),
  (value) => Number.isInteger(value) || isLargeInteger(value),
  () => 'must be integer',
);
