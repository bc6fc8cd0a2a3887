import fc from 'fast-check';

/** Includes invalid dates, and years with fewer or more than four digits. */
export const anyDate = fc.oneof(
  fc.date(),
  fc.date({ min: new Date('0000-01-01'), max: new Date('+011000-01-01') }),
  fc.constant(NaN).map((time) => new Date(time)),
);

const text = fc.oneof(
  fc.string(),
  fc.constantFrom('__proto__', 'toJSON', 'toString', '\u007Fd', '\u007Fu', '\0', '\uD800'),
);

/** The values that tagged JSON can store. */
export const jsonWithDates = fc.anything({
  key: text,
  values: [anyDate, text, fc.double(), fc.constantFrom(true, null, undefined, -0, NaN)],
});
