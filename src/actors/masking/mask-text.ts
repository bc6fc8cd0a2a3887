export const REDACTED = '(hidden)';

/** How the names of credential headers end. This includes `Proxy-Authorization` and `Set-Cookie`. */
export const CREDENTIAL_SUFFIX = 'authorization|cookies?';

/** The start of a word, which can follow an escaped line break. */
const WORD_START = String.raw`(?:(?<!\w)|(?<=\\[rn]))`;

/** Separates a name from its value: `name: v`, `name=v`, `'name' => v`, `'name', 'v'`, or `'name', value: v`. */
const SEPARATOR = String.raw`(?:\\*["'])?[ \t]*(?::|=>?)[ \t]*|\\*["'],\s*(?:\\*"?value\\*"?:\s*|(?=\\*["']))`;

/** A string literal, including the pieces into which `util.inspect` splits a string with line breaks. */
const QUOTED = /(["'`])(?:\\.|(?!\1)[^\\\n])*\1(?: \+\n\s*(["'`])(?:\\.|(?!\2)[^\\\n])*\2)*/y;

/** The rest of a line, which ends at a real or an escaped line break. */
const REST_OF_LINE = /.*?(?=\\r\\n|[\r\n]|$)/sy;

/**
 * A password can contain unescaped delimiters, which is often why its URL is in an error. A colon that
 * starts a port doesn't start a password. Stopping at the next `://` keeps the search linear.
 */
const USER_AND_PASSWORD = String.raw`[^\s"/:?#,([]*:(?!\d+[/?#']|//)(?:(?!://)[^\s"])*`;

/**
 * The `user:password` of a URL, or a user name alone, which is often a token. The match includes `://`,
 * because a lookbehind would run at every position of the text.
 */
const USER_INFO = new RegExp(
  String.raw`(://)(?!@)(?:${USER_AND_PASSWORD}|[\w.~%+=$!*@-]+)(?=@)`,
  'g',
);

/**
 * A URL and its query, without the punctuation of a sentence or a string literal around them. A
 * `file:` URL is a stack frame, whose line number follows the query.
 */
const QUERY =
  /(:\/\/(?<!file:\/\/)(?:(?!:\/\/)[^\s"?])*\?)[^\s"]*(?:[^\s"'`\\,.;:)\]}>]|(?<=\(hidden)\))/g;

/** Returns the source of a regular expression that matches any of these names literally. */
export const toAlternatives = (names: readonly string[]): string =>
  names.map((name) => String(name).replaceAll(/[^\w]/g, escapeCharacter)).join('|');

const escapeCharacter = (character: string) =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Like `maskCredentials`, but also masks the queries of URLs, which often hold an API key. */
export const maskText: typeof maskCredentials = (text, names, shouldMask) =>
  maskQueries(maskCredentials(text, names, shouldMask), shouldMask);

/**
 * Masks the values of credential headers, and of the properties in `names`, in raw HTTP headers,
 * JSON, and the output of `util.inspect`. Names match in any case. An unquoted value is masked up
 * to the end of its line. Also masks the user info of URLs, but not their queries, because the
 * machine and its caller may need a link. Never throws: a text that can't be searched is all masked.
 *
 * @param shouldMask Receives the text between the previous value and the next one.
 */
export function maskCredentials(
  text: string,
  names: readonly string[] = [],
  shouldMask = (_before: string) => true,
): string {
  try {
    return maskUserInfo(maskValues(text, names, shouldMask), shouldMask);
  } catch {
    return REDACTED; // For example, a quoted value of millions of characters overflows the stack of `QUOTED`.
  }
}

/**
 * The part of `maskText` that masks URLs. Use it alone for a finished message, in which `authorization:`
 * can be a state's name. Never throws.
 */
export const maskUrls = (text: string): string => maskQueries(maskUserInfo(text));

/** The part of `maskCredentials` that masks URLs. Never throws. */
export const maskUserInfo = (text: string, shouldMask?: (before: string) => boolean): string =>
  maskUrlParts(text, USER_INFO, shouldMask);

const maskQueries = (text: string, shouldMask?: (before: string) => boolean): string =>
  maskUrlParts(text, QUERY, shouldMask);

/** Masks each match of a pattern, except for its first group, which starts the match. */
function maskUrlParts(text: string, pattern: RegExp, shouldMask = (_before: string) => true) {
  let end = 0;
  try {
    if (!text.includes('://')) return text; // This is faster than a regular expression.
    return text.replaceAll(pattern, (match, kept: string, start: number) => {
      const before = text.slice(end, start) + kept;
      end = start + match.length;
      return shouldMask(before) ? kept + REDACTED : match;
    });
  } catch {
    return REDACTED;
  }
}

function maskValues(
  text: string,
  names: readonly string[],
  shouldMask: (before: string) => boolean,
): string {
  const listed = names.length > 0 ? `|${WORD_START}(?:${toAlternatives(names)})` : '';
  const label = new RegExp(`(?:${CREDENTIAL_SUFFIX}${listed})(?:${SEPARATOR})`, 'gi');
  let masked = '';
  let end = 0;
  while (label.test(text)) {
    const start = label.lastIndex;
    const quoted = matchAt(QUOTED, text, start);
    const quote = quoted.slice(0, 1);
    const valueEnd = quoted === '' ? findUnquotedEnd(text, start) : start + quoted.length;
    if (valueEnd === start) continue;
    const before = text.slice(end, start) + quote;
    masked += shouldMask(before) ? `${before}${REDACTED}${quote}` : text.slice(end, valueEnd);
    end = label.lastIndex = valueEnd;
  }
  return masked + text.slice(end);
}

function matchAt(pattern: RegExp, text: string, index: number): string {
  pattern.lastIndex = index;
  return pattern.exec(text)?.[0] ?? '';
}

/** An object or array that is printed on several lines ends at the next line that is not indented further. */
function findUnquotedEnd(text: string, start: number): number {
  const line = matchAt(REST_OF_LINE, text, start);
  let end = start + line.length;
  if (text[end] !== '\n' || (!line.endsWith('{') && !line.endsWith('['))) return end;
  const indent = matchAt(/ */y, text, text.lastIndexOf('\n', start) + 1);
  const innerLineStart = `\n${indent} `;
  while (text.startsWith(innerLineStart, end)) end += matchAt(/\n.*/y, text, end).length;
  return end + matchAt(/\n *[\]}]/y, text, end).length;
}
