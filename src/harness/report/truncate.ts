import { takeStart } from '../../node/wire/quote.ts';

/** Size limits for truncating a JSON value. */
interface TruncationLimits {
  /** Maximum number of elements in an array or properties in an object. */
  items: number;
  /** Maximum string length, in characters. */
  text: number;
}

/**
 * Serializes a value as JSON, truncating long arrays, objects, and strings. Each truncation is
 * marked with an ellipsis.
 */
export function stringifyTruncated(value: unknown, { items, text }: TruncationLimits): string {
  return JSON.stringify(value, (_key, child: unknown) => {
    if (typeof child === 'string') return truncateWithLength(child, text);
    if (typeof child !== 'object' || child === null) return child;
    if (Array.isArray(child)) {
      const omittedCount = child.length - items;
      return omittedCount > 0 ? [...child.slice(0, items), `… ${omittedCount} more`] : child;
    }
    const entries = Object.entries(child);
    return entries.length > items
      ? { ...Object.fromEntries(entries.slice(0, items)), '…': 'and more' }
      : child;
  });
}

/** Truncates a string that exceeds `length` characters and appends its original length. */
export function truncateWithLength(text: string, length: number): string {
  return text.length > length ? `${takeStart(text, length)}… (${text.length} characters)` : text;
}
