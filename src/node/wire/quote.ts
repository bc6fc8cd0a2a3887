import { stringifyExact } from './exact-json.ts';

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
  return text.length > length ? `${text.slice(0, length)}…` : text;
}
