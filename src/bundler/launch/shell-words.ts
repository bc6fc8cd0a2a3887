import { UsageError } from '../../node/wire/usage-error.ts';

/** Words that need no quotes. */
const SAFE_WORD = /^[\w@%+=:,./-]+$/;

const WORD = /(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+/gs;
const QUOTED = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/gs;

/** Quotes a word for a shell if needed. */
export function quoteForShell(word: string): string {
  return SAFE_WORD.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/**
 * Splits a command into words, honoring quotes and backslashes as a shell does. Other shell syntax,
 * such as variables and globs, is not interpreted.
 *
 * @throws UsageError if a quote is unterminated or the command ends with a backslash
 */
export function splitWords(command: string): string[] {
  if (command.replaceAll(WORD, '').trim() !== '') {
    throw new UsageError(`Unterminated quote or trailing backslash in command: ${command}`);
  }
  return (command.match(WORD) ?? []).map((word) =>
    word.replaceAll(
      QUOTED,
      (_, single?: string, double?: string, escaped?: string) =>
        single ?? double?.replaceAll(/\\([$`"\\])/g, '$1') ?? escaped ?? '',
    ),
  );
}
