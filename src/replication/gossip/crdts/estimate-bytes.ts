/** Approximate sizes in V8's heap. */
const BYTES = { object: 64, primitive: 24, shortPrimitive: 12 };

/**
 * Estimates the memory of a JSON value.
 *
 * @param copies How often the heap holds each string.
 */
export function estimateBytes(value: unknown, copies: number): number {
  if (typeof value === 'string')
    return BYTES.primitive + copies * value.length * (isTwoByte(value) ? 2 : 1);
  // In a frozen array, even a short fraction is a separate object.
  if (typeof value === 'number' && (value > 9999 || value < -999 || !Number.isInteger(value)))
    return BYTES.primitive;
  if (typeof value !== 'object' || value === null) return BYTES.shortPrimitive;
  let bytes = BYTES.object;
  if (Array.isArray(value)) for (const item of value) bytes += estimateBytes(item, copies);
  else
    for (const name of Object.keys(value))
      bytes += estimateBytes(name, copies) + estimateBytes(value[name as never], copies);
  return bytes;
}

/** For names and keys, a loop is faster than a regular expression. */
function isTwoByte(text: string): boolean {
  if (text.length > 16) return /[\u0100-\uffff]/.test(text);
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 0xff) return true;
  return false;
}
