import { getBuiltInTag, isObject } from '../values/properties.ts';
import { REDACTED } from './mask-text.ts';

export const isUrl = (value: unknown): value is URL | URLSearchParams =>
  isObject(value) && ['URL', 'URLSearchParams'].includes(getBuiltInTag(value));

/** Returns a copy of a URL with its credentials and its whole query masked. A parameter's name can be a secret too. */
export function maskUrl(original: URL | URLSearchParams): URL | URLSearchParams {
  if (!('href' in original)) return new URLSearchParams(original.size > 0 ? REDACTED : '');
  const url = new URL(original.href);
  for (const part of ['username', 'password', 'search'] as const) url[part] &&= REDACTED;
  return url;
}

/** Like `maskUrl`, but for the URLs in a message, which are often there because they can't be parsed. */
export const maskUrlsInText = (text: string): string =>
  text.replaceAll(/(?<=:\/\/)[^\s/](?:(?!:\/\/)\S)*/g, (url) =>
    url.replace(/^(?:[^/:]*:(?!\d+\/).*|[^/]*)@/, `${REDACTED}@`).replace(/\?.+/, `?${REDACTED}`),
  );
