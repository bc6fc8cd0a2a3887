import { maskText, REDACTED } from './mask-text.ts';
import { maskUrl } from './mask-url.ts';

/** How many characters before a masked value identify the text that it belongs to. */
const LEAD_LENGTH = 32;

const URL_IN_TEXT = /\b\w+:\/\/[^\s"]+/g;

/**
 * Returns a function that masks the originals of masked strings and URLs wherever they occur in a string. It
 * recognizes a value by the characters before it, so its cost doesn't depend on the number of strings.
 */
export function createOriginalMasker(
  maskedValues: Iterable<string | URL | URLSearchParams>,
  names: readonly string[],
): (text: string) => string {
  const [leads, urls] = [new Set<string>(), new Set<string>()];
  for (const value of maskedValues) {
    if (typeof value !== 'string') urls.add(String(value));
    else for (const part of value.split(REDACTED).slice(0, -1)) leads.add(part.slice(-LEAD_LENGTH));
  }
  const isRecorded = (before: string) => {
    for (let length = 1; length <= LEAD_LENGTH; length++)
      if (leads.has(before.slice(-length))) return true;
    return false;
  };
  const maskIfRecorded = (href: string) => {
    const masked = URL.canParse(href) ? String(maskUrl(new URL(href))) : href;
    return urls.has(masked) ? masked : href;
  };
  return (original) => {
    const text = urls.size > 0 ? original.replaceAll(URL_IN_TEXT, maskIfRecorded) : original;
    return leads.size > 0 ? maskText(text, names, isRecorded) : text;
  };
}
