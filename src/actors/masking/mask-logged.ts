import { inspect, type InspectOptions, types } from 'node:util';
import { isErrorEvent } from '../../node/statechart/events.ts';
import { isUrl } from './mask-url.ts';
import { isError, isObject, isPlainObject } from '../values/properties.ts';
import { copyMembers } from './copy-members.ts';
import { ErrorMasker } from './mask-errors.ts';
import { maskText, REDACTED } from './mask-text.ts';

/**
 * Masks the errors, and the properties in `names`, in a value that a machine logs. Returns the value
 * itself if it holds nothing to mask.
 *
 * @param isHandlingError whether the step received an error. The value could then be any part of
 *   that error, or quote it.
 */
export function maskLogged(
  value: unknown,
  names: readonly string[],
  isHandlingError: boolean,
): unknown {
  if (!isHandlingError && !mayNeedMask(value, names)) return value;
  const masker = new ErrorMasker(names);
  const summarized = masker.maskNestedErrors(value);
  const withoutCredentials = isHandlingError ? masker.maskError(summarized) : summarized;
  let isChanged = masker.revision > 0;
  const copies = new Map<unknown, unknown>();
  const visit = (part: unknown, isInError: boolean, key?: unknown): unknown => {
    const isRedacted = names.includes(key as string);
    const copy = isRedacted
      ? part
      : copyMembers(part, copies, (member, name) =>
          visit(member, isInError || isError(part), name),
        );
    if (!Object.is(copy, part)) return copy;
    const masked = isRedacted ? REDACTED : maskInstance(part, names, isInError);
    isChanged ||= !Object.is(masked, part);
    return masked;
  };
  const masked = visit(withoutCredentials, isHandlingError);
  return isChanged ? masked : value;
}

/** Getters can create new objects endlessly. */
const MAX_SCANNED_OBJECTS = 50_000;

/** Returns `false` for plain data without error events and `names`. This scan is much faster than copying. */
function mayNeedMask(value: unknown, names: readonly string[]): boolean {
  const parts = new Set([value]);
  for (const part of parts) {
    if (parts.size > MAX_SCANNED_OBJECTS) return true;
    if (!isObject(part)) continue;
    if (!Array.isArray(part) && !isPlainObject(part) && !types.isDate(part)) return true;
    for (const key of Object.keys(part)) {
      let member: unknown;
      try {
        member = Reflect.get(part, key);
      } catch {
        return true; // The masker hides a value whose getter throws.
      }
      if (names.includes(key)) return true;
      if (key === 'type' && typeof member === 'string' && isErrorEvent(member)) return true;
      if (isObject(member)) parts.add(member);
    }
  }
  return false;
}

/** A class instance can have private fields, so it can't be copied. Its printed form is masked instead. */
function maskInstance(part: unknown, names: readonly string[], isInError: boolean): unknown {
  if (!isObject(part) || types.isDate(part)) return part;
  // An HTTP client's request can print its URL and credentials in any form, so only its class is shown.
  if (isInError && !isUrl(part)) return { [inspect.custom]: () => `[${part.constructor?.name}]` };
  // `maskText` needs each property on its own line.
  const print = (depth: InspectOptions['depth']) => inspect(part, { depth, compact: false });
  const text = print(inspect.defaultOptions.depth);
  if (maskText(text, names) === text) return part;
  return {
    [inspect.custom]: (depth: number) => maskText(print(depth), names).replaceAll(/\n */g, ' '),
  };
}
