import { ExactNumber } from '../../../src/node/wire/json/exact-json.ts';

/** Strings that Maelstrom prints as keywords. */
const keywords = new Set(['r', 'w', 'append', 'send', 'poll', 'net-timeout', 'nemesis']);

/** Prints a JSON value as EDN. Strings for which `asKeyword` returns true become keywords. */
export function toEdn(value: unknown, asKeyword = (text: string) => keywords.has(text)): string {
  const print = (part: unknown) => toEdn(part, asKeyword);
  if (value === null) return 'nil';
  if (value instanceof ExactNumber) return value.text;
  if (Array.isArray(value)) return `[${value.map(print).join(' ')}]`;
  if (typeof value === 'string') return asKeyword(value) ? `:${value}` : quoteString(value);
  if (typeof value !== 'object') return String(value);
  const entries = Object.entries(value).map(([key, part]) => `${print(key)} ${print(part)}`);
  return `{${entries.join(', ')}}`;
}

/** Quotes a string, escaping only the characters that Clojure escapes. */
function quoteString(text: string): string {
  const escapes = { '"': '"', '\\': '\\', '\n': 'n', '\t': 't', '\r': 'r', '\f': 'f', '\b': 'b' };
  const characters = [...text].map((character) => {
    const name = escapes[character as keyof typeof escapes];
    return name ? `\\${name}` : character;
  });
  return `"${characters.join('')}"`;
}

const eventKeys = new Set(['type', 'f']);

/** Prints a history event as a line of Maelstrom's `history.edn`. */
export function eventToEdn(event: object): string {
  const parts = Object.entries(event).map(
    ([key, value]) => `:${key} ${eventKeys.has(key) ? `:${value}` : toEdn(value)}`,
  );
  return `{${parts.join(', ')}}`;
}
