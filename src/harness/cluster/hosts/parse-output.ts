import { parseExact } from '../../../node/wire/json/exact-json.ts';
import { type PrintedLine, quoteStdoutLine } from '../network/protocol-warnings.ts';
import { parseLoggedErrors } from './logged-errors.ts';

/** Maximum nesting depth of a message, slightly below the limit of Maelstrom's JSON parser. */
const MAX_DEPTH = 1000;

const STDOUT_RULE = 'stdout is reserved for messages, with one JSON object per line';

/** Why a node's output is not a message. */
export interface OutputProblem {
  /** The rest of a sentence that starts with "Node n0". */
  description: string;
  advice: string;
}

/**
 * Parses a line of a node's stdout.
 *
 * @param getLoggingHint Returns how to log to stderr in the node's language.
 */
export function parseOutputLine(
  text: string,
  getLoggingHint: () => string,
): { message: object } | OutputProblem {
  if (text.trim() === '') {
    return {
      description: 'printed a blank line',
      advice: `${STDOUT_RULE}. End each message with exactly one newline: many print functions already add one. ${getLoggingHint()}`,
    };
  }
  let message: unknown;
  try {
    message = parseExact(text);
  } catch (error) {
    const advice = text.startsWith("{'")
      ? 'This looks like a Python dict. Use print(json.dumps(…), flush=True).'
      : `Check for log output or JSON that spans several lines. ${getLoggingHint()}`;
    return {
      description: 'printed a line that is not JSON',
      advice: `${STDOUT_RULE} (${(error as Error).message}). ${advice}`,
    };
  }
  if (typeof message !== 'object' || message === null) {
    return {
      description: 'printed a line that is not a JSON object',
      advice: `${STDOUT_RULE}. ${getLoggingHint()}`,
    };
  }
  if (text.length > 2 * MAX_DEPTH && isNestedDeeper(message, MAX_DEPTH)) {
    return {
      description: `printed JSON that is nested more than ${MAX_DEPTH} levels deep`,
      advice: 'Many JSON parsers reject such deep nesting. Use an array instead of nested objects.',
    };
  }
  return { message };
}

/**
 * Quotes the offending line and any error in the lines that follow it. After a blank line, it also
 * quotes the next nonblank line, unless that line looks like a message.
 */
export function quoteInvalidOutput(first: PrintedLine, next: readonly string[]): string[] {
  const printed = [first.text, ...next];
  const [error] = parseLoggedErrors(`${printed.join('\n')}\n`);
  const offset = printed.findIndex((text) => text.trim() !== '');
  const lines = [quoteStdoutLine(offset === 0 ? first : { ...first, text: '(blank line)' })];
  const following = offset > 0 ? printed[offset] : undefined;
  if (following !== undefined && !/^\s*\{\s*"/.test(following)) {
    lines.push(quoteStdoutLine({ number: first.number + offset, text: following }));
  }
  return error ? [...lines, error.what, ...error.where] : lines;
}

function isNestedDeeper(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (levels === 0) return true;
  const children = Array.isArray(value) ? value : Object.values(value);
  return children.some((child) => isNestedDeeper(child, levels - 1));
}
