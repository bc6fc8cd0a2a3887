import { errorToRecord, METADATA, restoreError, SYMBOL } from '../values/errors.ts';
import { isError, isObject } from '../values/properties.ts';

const RECORDED_PROPERTIES = ['name', 'message', 'code', 'stack'];

/**
 * Returns a copy of a thrown value with only its class, name, message, code, and stack. Any other
 * property can hold a secret under a name that no mask knows, such as a header of an HTTP request.
 *
 * @param extraKeys further properties to copy
 */
export function summarizeError(thrown: unknown, extraKeys: readonly string[] = []): unknown {
  if (!isObject(thrown)) return thrown;
  const summary: Record<string, unknown> = {};
  for (const key of [...RECORDED_PROPERTIES, ...extraKeys]) {
    const value: unknown = Reflect.get(thrown, key);
    if (['string', 'number'].includes(typeof value)) summary[key] = value;
  }
  if (!isError(thrown)) return summary;
  // Some libraries implement `instanceof` with a symbol.
  for (const [field, value] of Object.entries(errorToRecord(thrown)))
    if (field === METADATA || (field.startsWith(SYMBOL) && value === true)) summary[field] = value;
  return restoreError(new Error(), summary, () => {}); // The callback prevents a heap scan.
}
