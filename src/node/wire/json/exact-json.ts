import { brandClass } from '../brand-class.ts';

/**
 * The prefix for numbers that are encoded as strings so that `JSON.parse` and `JSON.stringify`
 * preserve their digits. Never change it: services store it on disk.
 */
export const EXACT_NUMBER_PREFIX = '\uE000number:';

/** The prefix's first character. `markNumbers` doubles it at the start of a real string. */
const ESCAPE = '\uE000';

/** Matches the start of a string literal that needs `ESCAPE`. */
const NEEDS_ESCAPE = /^"(?:\uE000|\\u[eE]000)/;

const NUMBER_SOURCE = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?`;

/**
 * Matches a prefixed number string in the output of `JSON.stringify`. It must not match a property
 * name or the end of a longer string, because replacing those would produce invalid JSON.
 */
const PREFIXED_NUMBER = new RegExp(
  String.raw`(?<!\\)"${EXACT_NUMBER_PREFIX}(${NUMBER_SOURCE})"(?!:)`,
  'g',
);

/**
 * A JSON number that wouldn't survive a round trip through a JavaScript number, such as an integer
 * above 2^53, or `1.0`, which other languages distinguish from `1`.
 */
export class ExactNumber {
  /** The number's JSON representation. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  valueOf(): number {
    return Number(this.text);
  }

  toString(): string {
    return this.text;
  }

  toJSON(): string {
    return EXACT_NUMBER_PREFIX + this.text;
  }
}
brandClass(ExactNumber, 'exactNumber');

/** Returns whether a value is a parsed JSON integer that is too large for a JavaScript number. */
export function isLargeInteger(value: unknown): value is ExactNumber {
  return value instanceof ExactNumber && /^-?\d+$/.test(value.text);
}

/**
 * Matches the characters that can precede a JSON number. Without this check, client IDs such as
 * `3e128a…` would look like numbers, and almost every message would take the slow path.
 */
const NUMBER_START = String.raw`(?:^|[\s:,[])-?`;

/**
 * Detects JSON that may contain a number that a double can't represent. The repetition is expanded
 * because V8 matches it five times faster than `[\d.]{15}`.
 */
const MAY_LOSE_PRECISION = new RegExp(
  String.raw`\d${'[\\d.]'.repeat(15)}|${NUMBER_START}\d[\d.]*[eE][+-]?\d{3}`,
);

/** Detects JSON that may contain an unsafe integer. */
const MAY_HAVE_LARGE_INTEGER = new RegExp('\\d'.repeat(16));

/**
 * Detects JSON that may contain an integer that is written as a float, such as `1.0`. It looks
 * behind for the digits, because a search that starts at every number is several times slower.
 */
const MAY_HAVE_FLOAT = new RegExp(String.raw`[.eE](?<=${NUMBER_START}\d+.)`);

/** Matches a valid JSON number. */
const NUMBER = new RegExp(`^${NUMBER_SOURCE}$`);

/**
 * Parses JSON, returning an `ExactNumber` for each unsafe integer and for each integer written as a
 * float, such as `1.0`.
 */
export function parseExact(text: string): unknown {
  const mayNeedMarks = MAY_HAVE_LARGE_INTEGER.test(text) || MAY_HAVE_FLOAT.test(text);
  return parseMarked(text, mayNeedMarks ? markTokens(text, toExactText) : text);
}

/**
 * Parses JSON like `JSON.parse`, but returns an `ExactNumber` for each number that would be
 * rounded. The `Json` schema and all number schemas reject these values.
 */
export function parseJson(text: string): unknown {
  return parseMarked(text, markNumbers(text));
}

/**
 * Replaces each number that a double can't represent with a prefixed string, in one or more lines
 * of JSON. After parsing, `reviveExactNumbers` converts these strings to `ExactNumber`.
 */
export function markNumbers(text: string): string {
  if (!MAY_LOSE_PRECISION.test(text)) return text;
  const getExactText = (token: string) => (survivesRoundTrip(token) ? undefined : token);
  // Process each line separately, because an invalid line can contain an unterminated string.
  return text
    .split('\n')
    .map((line) => markTokens(line, getExactText))
    .join('\n');
}

/**
 * Replaces the prefixed strings from `markNumbers` with `ExactNumber` instances, in place. It is
 * iterative so that deep nesting can't overflow the stack.
 */
export function reviveExactNumbers(value: unknown): unknown {
  const root = { value };
  const stack: Record<string, unknown>[] = [root];
  for (let container = stack.pop(); container; container = stack.pop()) {
    for (const name of Object.keys(container)) {
      const child = container[name];
      if (typeof child === 'string') {
        if (child.startsWith(EXACT_NUMBER_PREFIX))
          container[name] = new ExactNumber(child.slice(EXACT_NUMBER_PREFIX.length));
        else if (child.startsWith(ESCAPE)) container[name] = child.slice(1);
      } else if (typeof child === 'object' && child !== null) {
        stack.push(child as Record<string, unknown>);
      }
    }
  }
  return root.value;
}

function parseMarked(text: string, marked: string): unknown {
  const value: unknown = JSON.parse(marked);
  return marked === text ? value : reviveExactNumbers(value);
}

/**
 * Replaces number tokens with prefixed strings, and escapes the strings that could be mistaken for them.
 *
 * @param getExactText Returns the digits to preserve, or `undefined` to leave the token unchanged.
 */
function markTokens(text: string, getExactText: (token: string) => string | undefined): string {
  const tokens = /"|-?\d[\d.eE+-]*/g;
  let marked = '';
  let copied = 0;
  for (let match = tokens.exec(text); match; match = tokens.exec(text)) {
    const [token] = match;
    if (token === '"') {
      tokens.lastIndex = findStringEnd(text, match.index);
      const start = text.slice(match.index, match.index + 7);
      if (NEEDS_ESCAPE.test(start) && !isFollowedByColon(text, tokens.lastIndex)) {
        marked += `${text.slice(copied, match.index)}"${ESCAPE}`;
        copied = match.index + 1;
      }
      continue;
    }
    // `JSON.parse` rejects invalid numbers later.
    const digits = NUMBER.test(token) ? getExactText(token) : undefined;
    if (digits === undefined) continue;
    marked += `${text.slice(copied, match.index)}"${EXACT_NUMBER_PREFIX}${digits}"`;
    copied = tokens.lastIndex;
  }
  return marked + text.slice(copied);
}

function isFollowedByColon(text: string, index: number): boolean {
  const colon = /\s*:/y;
  colon.lastIndex = index;
  return colon.test(text);
}

/**
 * Returns the index just after the string literal that starts at `start`. A regular expression
 * would overflow the stack on long strings.
 */
function findStringEnd(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let before = end - 1;
    while (text[before] === '\\') before--;
    if ((end - before) % 2 === 1) return end + 1;
  }
  return text.length;
}

/**
 * Serializes a value as JSON, writing each `ExactNumber` as a number with its original digits. A
 * string with `EXACT_NUMBER_PREFIX` also becomes a number, because that is the stored form of one.
 */
export function stringifyExact(value: unknown, indent?: number): string {
  return restoreNumbers(JSON.stringify(value, null, indent));
}

/** Like `stringifyExact`, but every string stays a string, so that `parseJson` returns an equal value. */
export function stringifyLossless(value: unknown): string {
  const text = JSON.stringify(value);
  if (!text?.includes(EXACT_NUMBER_PREFIX)) return text;
  /** For each match of `PREFIXED_NUMBER`, whether it stands for an `ExactNumber`. */
  const isNumber: boolean[] = [];
  JSON.stringify(value, function (this: Record<string, unknown>, key, child: unknown) {
    const isPrefixed = typeof child === 'string' && child.startsWith(EXACT_NUMBER_PREFIX);
    if (isPrefixed && NUMBER.test(child.slice(EXACT_NUMBER_PREFIX.length)))
      isNumber.push(this[key] instanceof ExactNumber);
    return child;
  });
  let index = 0;
  return text.replaceAll(PREFIXED_NUMBER, (match, digits: string) =>
    isNumber[index++] ? digits : match,
  );
}

/**
 * Converts the prefixed number strings in the output of `JSON.stringify` back to number literals.
 */
export function restoreNumbers(text: string): string {
  return text?.includes(EXACT_NUMBER_PREFIX) ? text.replaceAll(PREFIXED_NUMBER, '$1') : text;
}

function toExactText(token: string): string | undefined {
  const number = Number(token);
  if (!Number.isInteger(number)) return undefined; // all languages parse fractions as doubles
  if (/[.eE]/.test(token)) return Math.abs(number) < 1e21 ? `${number}.0` : undefined;
  return Number.isSafeInteger(number) ? undefined : token;
}

/** Returns whether a number token survives a round trip through a double. */
function survivesRoundTrip(token: string): boolean {
  const number = Number(token);
  if (Number.isSafeInteger(number) && !/[.eE]/.test(token)) return true;
  if (!Number.isFinite(number)) return true; // validation rejects it as out of range instead
  if (!/[.eE]/.test(token)) return String(number) === token;
  // Accept both common ways to print a double: the shortest form, and 17 significant digits.
  const digits = getSignificantDigits(token);
  return (
    digits === getSignificantDigits(String(number)) ||
    digits === getSignificantDigits(number.toPrecision(17))
  );
}

/** Returns a number's significant digits, without leading or trailing zeros. */
function getSignificantDigits(token: string): string {
  return token
    .replace(/[eE].*/, '')
    .replaceAll(/[-.]/g, '')
    .replace(/^0+/, '')
    .replace(/(?<!0)0+$/, ''); // Without the lookbehind, a run of zeros takes quadratic time.
}
