import { memoizeByName } from '../../../node/wire/memoize-by-name.ts';

/**
 * Unique IDs for class instances that have no enumerable properties, which are compared by
 * identity.
 */
const objectIds = new WeakMap<object, number>();
let lastObjectId = 0;

/**
 * Serializes a value for state comparison, so that different values produce different strings.
 * Unlike JSON, the format supports sets, maps, dates, cycles, and `undefined`. Functions are
 * identified by name.
 *
 * @param replacer Maps each object property to the value to serialize.
 * @param rename Maps every string and property name, for symmetry reduction. If it is set, the
 *   order of properties, set items, and map entries is ignored.
 */
export function serializeState(
  value: unknown,
  replacer: StatePropertyReplacer = (_, property) => property,
  rename?: StateStringRenamer,
): string {
  return write(value, [], { look: replacer, rename });
}

/** Returns the value to serialize for a property, like the replacer of `JSON.stringify`. */
export type StatePropertyReplacer = (name: string, property: unknown, owner: object) => unknown;
/** Maps a string or property name to its replacement, for example to permute node IDs. */
export type StateStringRenamer = (text: string) => string;

interface SerializeOptions {
  look: StatePropertyReplacer;
  rename: StateStringRenamer | undefined;
}

/** @param ancestors The objects that contain `value`, outermost first. Used to detect cycles. */
function write(value: unknown, ancestors: object[], options: SerializeOptions): string {
  if (typeof value === 'string') return quote(options.rename?.(value) ?? value);
  if (typeof value === 'function') return `function ${value.name}`;
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null)
    return Object.is(value, -0) ? '-0' : String(value);
  const distance = ancestors.lastIndexOf(value);
  if (distance !== -1) return `^${ancestors.length - distance}`; // Circular reference.
  ancestors.push(value);
  const text = writeObject(value, ancestors, options);
  ancestors.pop();
  return text;
}

function writeObject(value: object, ancestors: object[], options: SerializeOptions): string {
  if (Array.isArray(value)) return `[${writeItems(value, ancestors, options)}]`;
  const { toJSON } = value as { toJSON?: () => unknown };
  if (toJSON === undefined && Object.getPrototypeOf(value) === Object.prototype)
    return `{${writeProperties(value, ancestors, options)}}`;
  if (value instanceof Set) {
    const items = Array.from(value, (item) => `${write(item, ancestors, options)},`);
    return `Set[${joinUnordered(items, options)}]`;
  }
  if (value instanceof Map) {
    const entries = Array.from(value, (entry) => writeItems(entry, ancestors, options));
    return `Map[${joinUnordered(entries, options)}]`;
  }
  if (value instanceof Error) return `${value}`;
  const name = getClassName(value);
  if (typeof toJSON === 'function')
    return `${name}(${write(toJSON.call(value), ancestors, options)})`;
  const properties = writeProperties(value, ancestors, options);
  return properties === '' && name !== ''
    ? `${name}#${getObjectId(value)}`
    : `${name}{${properties}}`;
}

function writeItems(
  items: readonly unknown[],
  ancestors: object[],
  options: SerializeOptions,
): string {
  let text = '';
  for (const item of items) text += `${write(item, ancestors, options)},`;
  return text;
}

function writeProperties(owner: object, ancestors: object[], options: SerializeOptions): string {
  const { look, rename } = options;
  const toSort: string[] | undefined = rename && [];
  let text = '';
  // V8 reads properties faster in this form of loop than with `Object.keys()` or `Object.entries()`.
  for (const key in owner) {
    if (!Object.prototype.hasOwnProperty.call(owner, key)) continue;
    const value = look(key, (owner as Record<string, unknown>)[key], owner);
    const entry = formatCommaAndKey(rename?.(key) ?? key) + write(value, ancestors, options);
    if (toSort) toSort.push(entry);
    else text += entry;
  }
  return toSort ? joinUnordered(toSort, options) : text;
}

/** Joins the parts of a collection. Renaming can change their order, so renamed parts are sorted. */
function joinUnordered(parts: string[], { rename }: SerializeOptions): string {
  return (rename ? parts.toSorted() : parts).join('');
}

// The same property names and IDs appear in every state.
const quote = memoizeByName((text) => JSON.stringify(text));
const formatCommaAndKey = memoizeByName((name) => [',', JSON.stringify(name), ':'].join(''));

function getClassName(value: object): string {
  const { name = '' } = (value as { constructor?: { name?: string } }).constructor ?? {};
  return name === 'Object' ? '' : name;
}

function getObjectId(value: object): number {
  const id = objectIds.get(value) ?? ++lastObjectId;
  objectIds.set(value, id);
  return id;
}
