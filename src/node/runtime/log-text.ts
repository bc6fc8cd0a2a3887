import type { Level } from '../api/log.ts';
import { escapeControlCharacters } from '../wire/escape-control-characters.ts';

/** Like `Log`. In a browser, the `log` action passes its `values` instead of a string, for the console to format. */
export type NodeLogger = (text: string, level?: Level, values?: readonly unknown[]) => void;

/** The player runs this module in a browser, which has no `node:util`. */
const util: { formatWithOptions(options: object, ...values: unknown[]): string } | undefined =
  Reflect.get(globalThis, 'process')?.getBuiltinModule?.('node:util');

const ONE_LINE = { breakLength: Infinity, compact: true };

/** Node.js still wraps the properties that follow a stack trace. */
const WRAPPED_LINE = /\n +(?! |at )/g;

export const UNPRINTABLE = '(a value that cannot be printed)';

/** The line break before a stack frame. The frames of a nested error are indented further. */
const STACK_FRAME = /\n(?= {4,}at )/;

/**
 * Escapes a message that may contain text from clients, such as an actor ID, so that the text cannot
 * forge a log entry. Only the indented frames of a stack trace stay on separate lines.
 */
export function escapeLogMessage(text: unknown): string {
  return String(text)
    .split(STACK_FRAME)
    .map((line) => escapeControlCharacters(line))
    .join('\n');
}

/**
 * Creates the logger for XState's `log` action. It formats values as `console.log` does, but as one
 * log entry, and it never throws.
 *
 * @param mask replaces each value before it is formatted
 */
export function createActionLogger(log: NodeLogger, mask = (value: unknown) => value) {
  return (...values: unknown[]): void => {
    let text = UNPRINTABLE;
    try {
      const shown = values.map((value) => escapeString(mask(value)));
      if (!util) return log('', 'info', shown);
      text = escapeLogMessage(
        util.formatWithOptions(ONE_LINE, ...shown).replaceAll(WRAPPED_LINE, ' '),
      );
    } catch {} // A getter or a custom inspection function threw.
    log(text);
  };
}

const escapeString = (value: unknown) =>
  typeof value === 'string' ? escapeControlCharacters(value) : value;
