import { escapeControlCharacters } from '../../node/wire/escape-control-characters.ts';

/** Formats a count with a regular noun: `1 fault`, `2 faults`. */
export function formatCountedNoun(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats a size in decimal units, with at most three significant digits: `85 B`, `12.3 kB`. */
export function formatBytes(bytes: number): string {
  const rounded = Number(bytes.toPrecision(3));
  const power = [1e3, 1e6, 1e9].filter((limit) => rounded >= limit).length;
  return `${Number((rounded / 1000 ** power).toFixed(2))} ${['B', 'kB', 'MB', 'GB'][power]}`;
}

/** Joins items for use in a sentence: `n0, n1 and n2`. */
export function formatWordList(
  items: readonly string[],
  conjunction: 'and' | 'or' = 'and',
): string {
  const last = items.at(-1) ?? '';
  return items.length < 2 ? last : `${items.slice(0, -1).join(', ')} ${conjunction} ${last}`;
}

/** Formats a count as the subject of a sentence: `All 7 values`, or `The only value` for a count of 1. */
export function formatAll(count: number, noun: string): string {
  return count === 1 ? `The only ${noun}` : `All ${count} ${noun}s`;
}

/** Escapes control characters in text that quotes a node, but keeps its lines and indentation. */
export function toPrintableText(text: string): string {
  return escapeControlCharacters(text.replaceAll(/\r(?=\n|$)/g, '').replaceAll('\t', '    '), '\n');
}
