/** Marks the public data of a class instance in the stored arguments of an action. */
export const LOST_CLASS_KEY = 'maelstate.class';

/** Logging or awaiting any object reads these. */
const INSPECTED_KEYS = new Set<PropertyKey>([
  'constructor',
  'then',
  Symbol.iterator,
  Symbol.toStringTag,
  Symbol.for('nodejs.util.inspect.custom'),
]);

/**
 * Makes an object that has `LOST_CLASS_KEY` call `fail` and throw when anything but its stored data is
 * read. Returns whether the object had the mark.
 */
export function guardLostInstance(value: object, fail: (error: Error) => void): boolean {
  const name = Object.getOwnPropertyDescriptor(value, LOST_CLASS_KEY)?.value;
  if (name === undefined || !Reflect.deleteProperty(value, LOST_CLASS_KEY)) return false;
  const get = (_: object, key: PropertyKey) => {
    if (INSPECTED_KEYS.has(key)) return undefined;
    const error = new TypeError(
      `Cannot read ${String(key)} of a ${name} after a restart, because only its public data is stored. Pass only plain data to actions.`,
    );
    fail(error);
    throw error;
  };
  Object.setPrototypeOf(value, new Proxy({}, { get }));
  return true;
}
