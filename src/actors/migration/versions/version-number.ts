/** Matches versions such as `2`, `v1.10.0`, and `2025-01-31`. */
const VERSION_NUMBER = /^v?\d+(?:[.-]\d+)*$/;

export const isVersionNumber = (version: string): boolean => VERSION_NUMBER.test(version);

/** Returns whether version `a` is known to precede `b`. A machine without a version comes first. */
export function hasLowerNumber(a: string, b: string): boolean {
  if (a === '') return b !== '';
  if (!isVersionNumber(a) || !isVersionNumber(b)) return false;
  return (
    `${a}`.replace('v', '').localeCompare(`${b}`.replace('v', ''), 'en', { numeric: true }) < 0
  );
}
