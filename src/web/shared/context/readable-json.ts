import { spellOut } from '../../../replication/gossip/protocol/spell-out.ts';

/** Default line length above which an object or array is split across lines. */
const MAX_LINE_LENGTH = 72;
/** Number of significant digits to show. Digits before the decimal point are never dropped. */
const PRECISION = 7;

/**
 * Formats a value as JSON for display. Short objects and arrays of primitives stay on one line,
 * with spaces after separators so that the browser can wrap without splitting a key or number.
 * Packed messages are spelled out.
 */
export function formatReadableJson(value: unknown, maxLineLength = MAX_LINE_LENGTH): string {
  const formatValue = (current: unknown, depth: number): string => {
    if (typeof current === 'number') return formatNumber(current);
    if (typeof current !== 'object' || current === null)
      return JSON.stringify(current) ?? 'undefined';
    const isArray = Array.isArray(current);
    const items = isArray
      ? current.map((item) => formatValue(item, depth + 1))
      : Object.entries(spellOut(current as { type: string })).map(
          ([key, item]) => `${JSON.stringify(key)}: ${formatValue(item, depth + 1)}`,
        );
    const [open, close] = isArray ? ['[', ']'] : ['{', '}'];
    const singleLine = `${open}${items.join(', ')}${close}`;
    if (singleLine.length <= maxLineLength && !singleLine.includes('\n')) return singleLine;
    if (isArray && current.every((item) => typeof item !== 'object')) return singleLine;
    const indent = '  '.repeat(depth + 1);
    return `${open}\n${items.map((text) => indent + text).join(',\n')}\n${'  '.repeat(depth)}${close}`;
  };
  return formatValue(value, 0);
}

function formatNumber(value: number): string {
  const integerDigits = String(Math.trunc(Math.abs(value)));
  return String(
    Number(value.toPrecision(Math.max(PRECISION, Math.min(integerDigits.length, 100)))),
  );
}
