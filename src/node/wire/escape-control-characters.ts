/** C0 and C1 controls, Unicode line and paragraph separators, and bidirectional overrides. */
// `\p{Cc}` would be shorter, but V8 builds its set when it parses the file, which slows every start.
// oxlint-disable-next-line no-control-regex -- It has to match them.
const CONTROL_CHARACTERS = /[\0-\x1F\x7F-\x9F\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu;

const SHORT_ESCAPES: Record<string, string> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/**
 * Replaces control characters with visible escapes such as `\n` and `\u001b`, so that untrusted text
 * cannot control a terminal or start a new line. The escapes are JSON's, so single-line JSON still
 * parses to the same value.
 *
 * @param allowed control characters to leave unchanged
 */
export function escapeControlCharacters(text: string, allowed = ''): string {
  return text.replaceAll(CONTROL_CHARACTERS, (character) => {
    if (allowed.includes(character)) return character;
    const code = character.charCodeAt(0).toString(16).padStart(4, '0');
    return SHORT_ESCAPES[character] ?? `\\u${code}`;
  });
}
