import { Type } from 'typebox';
import { ExactNumber, EXACT_NUMBER_PREFIX } from './exact-json.ts';

/**
 * The maximum nesting depth. It is far more than real data needs and far too little to overflow the
 * stack.
 */
const MAX_JSON_DEPTH = 500;

/** Any JSON value. Numbers are IEEE 754 doubles. */
export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

/**
 * A schema that accepts any JSON value that a node can store and return unchanged. It rejects
 * numbers that a double can't represent, such as 9007199254740993 and `1e999`, and nesting deeper
 * than 500 levels.
 *
 * @example
 * request({ key: Json }, { value: Json })
 */
export const Json = Type.Refine(
  Type.Unsafe<Json>(Type.Unknown()),
  // The mark lets simulated nodes share the validators that use this check.
  Object.assign((value: Json) => findJsonError(value) === undefined, { isStateless: true }),
  (value) => findJsonError(value) as string,
);

/** Returns the validation message for a number that a double can't represent exactly. */
export function formatInexactNumberError(number: ExactNumber): string {
  return `must not contain ${number}, which JavaScript rounds to ${Number(number)}. Send it as a string, or use fewer digits`;
}

/**
 * Returns a validation message if a value has an inexact number, a reserved prefix, or excessive
 * nesting. Otherwise returns `undefined`.
 */
function findJsonError(value: Json, remainingDepth = MAX_JSON_DEPTH): string | undefined {
  if (typeof value === 'number') {
    return Number.isFinite(value)
      ? undefined
      : 'must not contain a number outside the range of a double';
  }
  if (typeof value === 'string') {
    return value.startsWith(EXACT_NUMBER_PREFIX)
      ? `must not contain a string that starts with ${EXACT_NUMBER_PREFIX}, a prefix reserved for encoding numbers`
      : undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof ExactNumber) return formatInexactNumberError(value);
  if (remainingDepth === 0) return `must not be nested more than ${MAX_JSON_DEPTH} levels deep`;
  const children = Array.isArray(value) ? value : Object.values(value);
  for (const child of children) {
    const problem = findJsonError(child, remainingDepth - 1);
    if (problem) return problem;
  }
  return undefined;
}

/** Returns the value at a JSON pointer, such as `/keys/0`. */
export function getByJsonPointer(value: unknown, pointer: string): unknown {
  const keys = pointer.split('/').slice(1);
  return keys.reduce<unknown>(
    (child, key) =>
      (child as Record<string, unknown>)?.[key.replaceAll('~1', '/').replaceAll('~0', '~')],
    value,
  );
}
