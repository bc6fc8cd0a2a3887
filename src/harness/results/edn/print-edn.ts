import { ExactNumber } from '../../../node/wire/json/exact-json.ts';

/** The line width of fipp, the pretty-printer that Maelstrom uses. */
const LINE_WIDTH = 70;

const KEYWORD_NAME = /^[A-Za-z][\w*+!?<>=.-]*$/;

/** Text that is printed without quotes, such as a keyword. */
class Literal {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

class Collection {
  readonly open: string;
  readonly close: string;
  readonly items: readonly unknown[];

  constructor(open: string, close: string, items: readonly unknown[]) {
    this.open = open;
    this.close = close;
    this.items = items;
  }
}

/** A Clojure record, such as `#jepsen.history.Op{:index 1}`. */
export class TaggedMap {
  readonly tag: string;
  readonly map: Map<unknown, unknown>;

  constructor(name: string, fields: object) {
    this.tag = `#${name}`;
    this.map = keywordMap(fields);
  }
}

/** Returns the keyword `:name`. Any value that isn't a valid keyword name is returned unchanged. */
export function keyword(name: unknown): unknown {
  return typeof name === 'string' && KEYWORD_NAME.test(name) ? new Literal(`:${name}`) : name;
}

/** Returns a map with keyword keys. Properties that are `undefined` are omitted. */
export function keywordMap(object: object): Map<unknown, unknown> {
  return new Map(definedEntries(object).map(([key, value]) => [keyword(key), value]));
}

export function list(items: readonly unknown[]): unknown {
  return new Collection('(', ')', items);
}

export function set(items: readonly unknown[]): unknown {
  return new Collection('#{', '}', items);
}

/** Returns a 32-bit float with the fewest digits that identify it, such as `2.142857` or `1.0`. */
export function float(value: number): unknown {
  const rounded = Math.fround(value);
  let digits = 1;
  while (digits < 9 && Math.fround(Number(rounded.toPrecision(digits))) !== rounded) digits++;
  const shortest = Number(rounded.toPrecision(digits));
  return new Literal(Number.isInteger(shortest) ? shortest.toFixed(1) : String(shortest));
}

/**
 * Prints a value as EDN on one line. Arrays become vectors, and plain objects become maps with
 * string keys.
 */
export function printEdn(value: unknown): string {
  if (value === null || value === undefined) return 'nil';
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return 'nil'; // JSON files have `null`.
  if (typeof value !== 'object') return String(value);
  if (value instanceof Literal || value instanceof ExactNumber) return value.text;
  if (Array.isArray(value)) return `[${printItems(value)}]`;
  if (value instanceof Collection) return value.open + printItems(value.items) + value.close;
  if (value instanceof TaggedMap) return value.tag + printEdn(value.map);
  if ('toJSON' in value && typeof value.toJSON === 'function') return printEdn(value.toJSON());
  const entries = value instanceof Map ? [...value] : definedEntries(value);
  return `{${entries.map(([key, item]) => `${printEdn(key)} ${printEdn(item)}`).join(', ')}}`;
}

/**
 * Prints a value as EDN with Maelstrom's line breaks. A collection stays on one line if it fits.
 * Otherwise each item gets its own line, aligned with the first item.
 *
 * @param column the column at which the value starts
 */
export function prettyPrintEdn(value: unknown, column = 0): string {
  const line = printEdn(value);
  if (column + line.length <= LINE_WIDTH) return line;

  if (value instanceof TaggedMap)
    return value.tag + prettyPrintEdn(value.map, column + value.tag.length);
  if (value instanceof Map) {
    const entries = [...value].map(([key, item]) => {
      const prefix = `${printEdn(key)} `;
      return prefix + prettyPrintEdn(item, column + 1 + prefix.length);
    });
    return `{${entries.join(`,\n${' '.repeat(column + 1)}`)}}`;
  }
  const collection = Array.isArray(value) ? new Collection('[', ']', value) : value;
  if (!(collection instanceof Collection)) return line;
  const { open, close, items } = collection;
  const indent = column + open.length;
  const lines = items.map((item) => prettyPrintEdn(item, indent));
  return open + lines.join(`\n${' '.repeat(indent)}`) + close;
}

function printItems(items: readonly unknown[]): string {
  // Most of a history is reads that return long lists of numbers, so these get a fast path.
  return (items.every(Number.isFinite) ? items : items.map(printEdn)).join(' ');
}

function definedEntries(object: object): [string, unknown][] {
  return Object.entries(object).filter(([, value]) => value !== undefined);
}
