/** Approximate sizes in V8's heap. */
const BYTES = { object: 64, primitive: 24, shortPrimitive: 12 };

/**
 * Estimates the memory of a JSON value.
 *
 * @param copies How often the heap holds each string.
 */
export function estimateBytes(value: unknown, copies: number): number {
  if (typeof value === 'string')
    return BYTES.primitive + copies * value.length * (/[\u0100-\uffff]/.test(value) ? 2 : 1);
  // In a frozen array, even a short fraction is a separate object.
  if (typeof value === 'number' && (value > 9999 || value < -999 || !Number.isInteger(value)))
    return BYTES.primitive;
  if (typeof value !== 'object' || value === null) return BYTES.shortPrimitive;
  if (Array.isArray(value))
    return value.reduce((sum: number, item) => sum + estimateBytes(item, copies), BYTES.object);
  let bytes = BYTES.object;
  for (const name of Object.keys(value))
    bytes += estimateBytes(name, copies) + estimateBytes(Reflect.get(value, name), copies);
  return bytes;
}
