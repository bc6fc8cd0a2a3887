import { stringifyExact } from './json/exact-json.ts';

const MAX_QUOTED_CHARACTERS = 120;

/** Formats a value as single-line JSON for an error message, truncated to 120 characters. */
export function quote(value: unknown): string {
  let text: string;
  try {
    text = stringifyExact(value) ?? String(value);
  } catch (error) {
    text = `a value that cannot be printed (${(error as Error).message || (error as Error).name})`;
  }
  return clip(text);
}

/** Truncates a string to `length` characters and appends `…` if anything was removed. */
export function clip(text: string, length = MAX_QUOTED_CHARACTERS): string {
  return text.length > length ? `${takeStart(text, length)}…` : text;
}

/** Returns the first `length` UTF-16 code units, or one fewer if that would split a character. */
export function takeStart(text: string, length: number): string {
  return text.slice(0, isInsideCharacter(text, length) ? length - 1 : length);
}

/** Returns the last `length` UTF-16 code units, or one fewer if that would split a character. */
export function takeEnd(text: string, length: number): string {
  const start = Math.max(0, text.length - length);
  return text.slice(isInsideCharacter(text, start) ? start + 1 : start);
}

const isInsideCharacter = (text: string, index: number) =>
  (text.codePointAt(index - 1) ?? 0) > 0xffff;
