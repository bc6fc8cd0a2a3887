import { inspect } from 'node:util';
import { eventlessGuardErrors } from '../../node/interpreter/fast.ts';
import { UNPRINTABLE } from '../../node/runtime/log-text.ts';
import { getMessageOrName, isError, isPlainObject } from '../values/properties.ts';
import { maskCredentials, maskText } from './mask-text.ts';
import { isUrl, maskUrl, maskUrlsInText } from './mask-url.ts';
import { summarizeError } from './summarize-error.ts';

/* Formats thrown values for logs and responses, with their credentials masked. */

/** Limits for printing a thrown value, which can be arbitrarily large. */
const PRINT_LIMITS = { depth: 1, maxArrayLength: 10, maxStringLength: 1000 };

/**
 * Returns the message of an error, or a description of any other thrown value. Never throws, and never
 * returns an empty string.
 */
export const getErrorMessage = (error: unknown): string => getMaskedMessage(error, maskText);

/**
 * Like `getErrorMessage`, for the sender of an event that the machine rejects. It keeps the queries of
 * URLs, because the message can have a link for that sender.
 */
export function getRejectionMessage(error: unknown, names?: readonly string[]): string {
  const message = getMaskedMessage(error, (text) => maskCredentials(text, names));
  const guard = eventlessGuardErrors.get(error as object);
  return guard === undefined ? message : `${message} (thrown by ${guard})`;
}

function getMaskedMessage(error: unknown, mask: (text: string) => string): string {
  try {
    const message: unknown = isError(error) ? getMessageOrName(error) : error;
    // `String()` would expand every element of an array, and returns "[object Object]" for a plain object.
    const isData = Array.isArray(message) || isPlainObject(message);
    return (
      (!isData && mask(String(isUrl(message) ? maskUrl(message) : message))) ||
      describeError(message, mask)
    );
  } catch {
    return describeError(error, mask);
  }
}

/**
 * Returns the message of an error, followed by its stack frames. Omits its other properties, which can
 * hold secrets that no mask recognizes, such as the `input` of an invalid URL. Never throws.
 */
export function getMessageAndStack(error: unknown): string {
  try {
    const message = (Object(error) as Partial<Error>).message ?? error;
    if (Array.isArray(message) || isPlainObject(message)) return listKeys(message);
    // The message of an `AggregateError` is often empty.
    const text = message === '' ? maskText(String(error)) : getErrorMessage(message);
    return maskUrlsInText(text) + getStackFrames(error);
  } catch {
    return UNPRINTABLE;
  }
}

/** Returns the frames of an error's stack, each after a line break. Never throws. */
export function getStackFrames(error: unknown): string {
  try {
    return maskText((error as Error).stack?.match(/\n +at .*/g)?.join('') ?? '');
  } catch {
    return '';
  }
}

/** Formats the summary of an error. See `summarizeError`. Never throws. */
export function describeError(error: unknown, mask: (text: string) => string = maskText): string {
  try {
    const summary = summarizeError(error);
    const text = inspect(summary, PRINT_LIMITS);
    return mask(text === '{}' ? listKeys(error as object) : text);
  } catch {
    return UNPRINTABLE;
  }
}

const listKeys = (value: object) =>
  `An object with the keys ${inspect(Object.keys(value), PRINT_LIMITS)}`;
