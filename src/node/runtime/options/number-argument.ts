/** The length of each time unit in milliseconds. */
const MS_PER_UNIT: Record<string, number> = {
  ms: 1,
  s: 1000,
  min: 60_000,
  h: 3_600_000,
  hours: 3_600_000,
  d: 86_400_000,
};

/** Integers with thousands separators. */
const GROUPED_INTEGER = /^\d{1,3}(,\d{3})+$/;

/**
 * Parses a number such as `20`. Durations can have a unit (`20s`, `500ms`, `2min`), and integers
 * can have thousands separators (`1,000`). Returns `undefined` if the text is invalid.
 *
 * @param unit The unit of the result, such as `s`.
 */
export function parseNumberArgument(
  text: string,
  unit = '',
  isInteger = false,
): number | undefined {
  const word = text.trim();
  if (isInteger && GROUPED_INTEGER.test(word)) return Number(word.replaceAll(',', ''));
  const [, digits, suffix = ''] = /^([\d.]+) ?([a-z]+)$/i.exec(word) ?? [];
  const suffixMs = MS_PER_UNIT[suffix.toLowerCase()];
  const unitMs = MS_PER_UNIT[unit.toLowerCase()];
  const isDuration = suffixMs !== undefined && unitMs !== undefined;
  const number = isDuration ? (Number(digits) * suffixMs) / unitMs : Number(word);
  return word === '' || Number.isNaN(number) ? undefined : number;
}
