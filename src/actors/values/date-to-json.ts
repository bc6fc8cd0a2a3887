const [ZERO, DASH, COLON, DOT, T, Z] = [0x30, 0x2d, 0x3a, 0x2e, 0x54, 0x5a];

/** Returns the character code of a number's digit. `place` is 1, 10, 100, or 1000. */
const digit = (number: number, place: number) => ZERO + (((number / place) | 0) % 10);

// An application can replace these methods before or after this module loads.
const { toJSON, toISOString } = Date.prototype;
const areNative = [toJSON, toISOString].every((method) => String(method).includes('[native code]'));

/**
 * Returns the same result as `Date.prototype.toJSON`. With that method, the row `100 KB dates assign` of the
 * `contexts` benchmark takes 17% more CPU time.
 */
export function dateToJson(date: Date): string | null {
  const isOrdinary =
    areNative &&
    Object.getPrototypeOf(date) === Date.prototype &&
    date.toJSON === toJSON &&
    date.toISOString === toISOString;
  const year = isOrdinary ? date.getUTCFullYear() : NaN;
  if (!(year >= 1000 && year <= 9999)) return Date.prototype.toJSON.call(date);
  const month = date.getUTCMonth() + 1;
  const day = date.getUTCDate();
  const hours = date.getUTCHours();
  const minutes = date.getUTCMinutes();
  const seconds = date.getUTCSeconds();
  const ms = date.getUTCMilliseconds();
  // A template would allocate a string for each part, which every later pass has to join.
  // prettier-ignore
  return String.fromCharCode(
    digit(year, 1000), digit(year, 100), digit(year, 10), digit(year, 1), DASH,
    digit(month, 10), digit(month, 1), DASH,
    digit(day, 10), digit(day, 1), T,
    digit(hours, 10), digit(hours, 1), COLON,
    digit(minutes, 10), digit(minutes, 1), COLON,
    digit(seconds, 10), digit(seconds, 1), DOT,
    digit(ms, 100), digit(ms, 10), digit(ms, 1), Z,
  );
}
