import { isDeepStrictEqual } from 'node:util';
import type { AnyEventObject } from 'xstate';
import { isErrorEvent } from '../../node/statechart/events.ts';
import type { Json } from '../../node/wire/json/json-value.ts';
import { withVisibleType } from '../system/history-events.ts';
import { toDisplayJson } from '../values/display.ts';
import { isError } from '../values/properties.ts';
import { collectParts } from '../masking/copy-members.ts';
import { ErrorMasker } from '../masking/mask-errors.ts';
import { createOriginalMasker } from '../masking/mask-originals.ts';
import { REDACTED } from '../masking/mask-text.ts';
import { isUrl } from '../masking/mask-url.ts';

/**
 * Returns a step's emitted events as the history shows them, or `undefined` if that equals `shown`. Never throws.
 *
 * @param shown the events as watchers get them. They can't be masked later, because an error in them is only a string.
 * @param received the step's events, which identify the rejection values that aren't errors
 */
export function maskEmitted(
  emitted: readonly AnyEventObject[],
  shown: Json,
  received: readonly AnyEventObject[],
  names: readonly string[] = [],
): Json | undefined {
  try {
    const events = emitted.map(withVisibleType);
    // A machine can emit any part of an error.
    const thrown = collectParts([
      ...received.filter(({ type }) => isErrorEvent(type)).map(({ error }) => error),
      ...events.filter((_, index) => isError(emitted[index])),
    ]);
    // `toDisplayJson` returns JSON data unchanged, and such data has no errors.
    const isJson =
      Object.is(shown, emitted) && events.every((event, index) => event === emitted[index]);
    if (isJson && thrown.size === 0) return undefined;
    const masked = toMaskedJson(events, thrown, names);
    return isDeepStrictEqual(masked, shown) ? undefined : masked;
  } catch {
    // For example, a getter threw.
    return (shown as { type?: Json }[]).map((event) => ({ type: event?.type ?? REDACTED }));
  }
}

/** Masks each error after converting it to JSON, which also covers the class instances in it. */
function toMaskedJson(
  value: unknown,
  thrown: ReadonlySet<unknown>,
  names: readonly string[],
): Json {
  const masker = new ErrorMasker(names);
  // A machine can also quote an error, as in `String(event.error)`.
  const maskQuotes = createOriginalMasker(
    [...thrown]
      .filter((part) => typeof part === 'string' || isUrl(part))
      .map((part) => masker.maskError(part) as typeof part),
    names,
  );
  let isInError = false;
  return toDisplayJson(value, (part, show) => {
    // JSON would hide what these are.
    const isOpaque = isUrl(part) || part instanceof Uint8Array;
    if (isInError) return show(isOpaque ? masker.maskError(part) : part);
    if (!isError(part) && !thrown.has(part)) {
      const json = show(part);
      return typeof part === 'string' ? maskQuotes(json as string) : json;
    }
    isInError = true;
    const json = show(isOpaque ? masker.maskError(part) : part);
    isInError = false;
    return masker.maskError(json) as Json;
  });
}
