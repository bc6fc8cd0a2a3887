import { parseExact, stringifyExact } from '../../node/wire/json/exact-json.ts';
import { quote } from '../../node/wire/quote.ts';
import { getOwn } from '../../node/wire/get-own.ts';

/** Matches whitespace, which includes commas in EDN, and comments. */
const WHITESPACE = /(?:[\s,]+|;.*)*/y;
/** Matches a bracket or `#_`, which discards the next value. */
const PUNCTUATION = /#_|#?\{|[[(})\]]/y;
/** Matches a character literal such as `\a`, or any other token except a string. */
const TOKEN = /\\.[^\s,;"[\](){}]*|[^\s,;"[\](){}]+/suy;

const closers: Record<string, string> = { '{': '}', '#{': '}', '[': ']', '(': ')' };

const constants = new Map<string, unknown>([
  ['nil', null],
  ['true', true],
  ['false', false],
]);

/** EDN's named character literals, such as `\newline`. */
const NAMED_CHARACTERS: Record<string, string> = {
  backspace: '\b',
  formfeed: '\f',
  newline: '\n',
  return: '\r',
  space: ' ',
  tab: '\t',
};
const escapes: Record<string, string> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

/** A collection whose closing bracket hasn't been parsed yet. */
interface Collection {
  opener: string;
  parts: unknown[];
  /** The number of upcoming values to discard because of `#_`. */
  skipped: number;
}

/** Returns whether a line looks like EDN, Maelstrom's history format, rather than JSON. */
export function isEdn(line: string): boolean {
  return /^\s*(?:\{\s*:|#)/.test(line);
}

/** Returns whether a token is a tag such as `#inst`. `##NaN` and `##Inf` are not tags. */
const isTag = (token: string) => /^#(?!#)/.test(token);

/**
 * Parses one EDN value into the representation that `parseExact` returns for the equivalent JSON.
 * Keywords, symbols, and numbers that JSON can't express (such as `1/3`) become strings. Lists and
 * sets become arrays. Tags are ignored.
 *
 * @throws Error if the text is not exactly one valid EDN value.
 */
export function parseEdn(text: string): unknown {
  const root: Collection = { opener: '', parts: [], skipped: 0 };
  const open = [root];
  let position = 0;
  const consume = (pattern: RegExp): string => {
    pattern.lastIndex = position;
    const match = pattern.exec(text)?.[0] ?? '';
    position += match.length;
    return match;
  };
  const add = (value: unknown) => {
    const collection = open.at(-1) as Collection;
    if (collection.skipped > 0) collection.skipped--;
    else collection.parts.push(value);
  };

  for (consume(WHITESPACE); position < text.length; consume(WHITESPACE)) {
    const mark = consume(PUNCTUATION);
    if (mark === '#_') (open.at(-1) as Collection).skipped++;
    else if (mark in closers) open.push({ opener: mark, parts: [], skipped: 0 });
    else if (mark) add(closeCollection(open.pop() as Collection, mark));
    else if (text[position] === '"') {
      const end = findStringEnd(text, position);
      add(unescapeString(text.slice(position + 1, end)));
      position = end + 1;
    } else {
      const token = consume(TOKEN);
      if (!isTag(token)) add(parseToken(token));
    }
  }
  const { opener, parts, skipped } = open.at(-1) as Collection;
  if (opener) throw new Error(`unclosed "${opener}" in EDN value`);
  if (parts.length === 1 && skipped === 0) return parts[0];
  throw new Error(`expected one EDN value, found ${parts.length}`);
}

/** Validates the closing bracket and returns the collection as an array or object. */
function closeCollection({ opener, parts, skipped }: Collection, mark: string): unknown {
  if (closers[opener] !== mark) throw new Error(`unexpected closing bracket "${mark}"`);
  if (skipped > 0) throw new Error(`expected a value to discard between "#_" and "${mark}"`);
  if (opener !== '{') return parts;
  if (parts.length % 2 === 1) throw new Error('the last key of a map has no value');
  const keys = parts.filter((_, index) => index % 2 === 0);
  return Object.fromEntries(
    keys.map((key, index) => [
      typeof key === 'string' ? key : stringifyExact(key),
      parts[2 * index + 1],
    ]),
  );
}

/** Returns the index of the closing quote of the string that opens at `start`. */
function findStringEnd(text: string, start: number): number {
  const mark = /["\\]/g;
  mark.lastIndex = start + 1;
  for (let match = mark.exec(text); match; match = mark.exec(text)) {
    if (match[0] === '"') return match.index;
    mark.lastIndex++; // Skip the escaped character.
  }
  throw new Error('unterminated string');
}

function unescapeString(text: string): string {
  return text.replaceAll(/\\(u[\da-fA-F]{4}|.)/gs, (escape, name: string) => {
    if (name.length > 1) return String.fromCharCode(parseInt(name.slice(1), 16));
    if (name === '"' || name === '\\') return name;
    const character = escapes[name];
    if (character === undefined) throw new Error(`invalid escape sequence ${escape} in string`);
    return character;
  });
}

function parseToken(token: string): unknown {
  if (constants.has(token)) return constants.get(token);
  if (token.startsWith(':')) return token.slice(1);
  if (token.startsWith('\\')) return parseCharacter(token.slice(1));
  const number = /^\+?(-?\d.*?)[NM]?$/.exec(token)?.[1];
  try {
    return number === undefined ? token : parseExact(number);
  } catch {
    return token;
  }
}

function parseCharacter(name: string): string {
  if (/^u[\da-fA-F]{4}$/.test(name)) return String.fromCharCode(parseInt(name.slice(1), 16));
  const character = [...name].length === 1 ? name : getOwn(NAMED_CHARACTERS, name);
  if (character === undefined) throw new Error(`invalid character literal ${quote(`\\${name}`)}`);
  return character;
}
