/** A hidden key, because many machines spread their input into a context with fields of their own. */
const KEY = Symbol.for('maelstate.maxMessageBytes');

/** Records in a machine's input the size above which the node's peers discard a message. */
export function setMessageLimit<T extends object>(input: T, bytes: number | undefined): T {
  return bytes === undefined ? input : Object.defineProperty(input, KEY, { value: bytes });
}

/** Returns the limit that `setMessageLimit` recorded, or `Infinity`. */
export function getMessageLimit(input: object): number {
  return (input as { [KEY]?: number })[KEY] ?? Infinity;
}
