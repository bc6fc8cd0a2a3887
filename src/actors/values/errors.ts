import {
  getBuiltInErrorPrototype,
  type ErrorClassId,
  findErrorPrototype,
  getClassName,
  getKnownErrorPrototype,
  hasLineage,
  isDeclared,
  isPrivateNodeError,
  registerErrorPrototype,
} from './error-classes.ts';
import { defineOwnProperty, isPlainObject } from './properties.ts';

/*
 * An error is stored as a record of its properties. Readers that don't know the metadata copy every
 * field of that record to a plain `Error` and write the fields back unchanged, so the metadata
 * survives a rolling upgrade.
 */

/** The field of the record that holds `Metadata`. A stored record can omit it. */
export const METADATA = 'maelstate.error';

/** The prefix of fields that stand for `Symbol.for()` keys, which some libraries use to brand their errors. */
export const SYMBOL = 'maelstate.symbol:';

/** The field in which earlier releases stored the getters' values of a sent error whose class they didn't know. */
const GETTERS = 'maelstate.getters';

const MAX_LINEAGE_LENGTH = 1000;

/** Finding a class takes time quadratic in the number of its ancestors, and a request can claim any number. */
const MAX_LINEAGE_CLASSES = 16;

/** The registered symbols that errors have used. Such a symbol is never freed, and a request can name any. */
const symbolNames = new Set<string>();
const MAX_SYMBOLS = 1000;
const MAX_SYMBOL_LENGTH = 200;

export interface Metadata extends ErrorClassId {
  /** The fields that were not enumerable own properties of the error. */
  kinds: Record<string, 'inherited' | 'nonEnumerable'>;
}

export type OnUnknownClass = (name: string) => void;

/** The stored class of each restored error. It is written back even if this process doesn't have the class. */
const storedClasses = new WeakMap<object, ErrorClassId>();

/**
 * Returns the properties and the class of an error as a record.
 *
 * @param onLoss called for each property that the record cannot represent
 */
export function errorToRecord(error: Error, onLoss = () => {}): Record<string, unknown> {
  const record: Record<string, unknown> = {};
  const kinds: Metadata['kinds'] = {};
  const add = (key: string | symbol, kind?: Metadata['kinds'][string]) => {
    const symbol = typeof key === 'symbol' ? Symbol.keyFor(key) : undefined;
    const field = typeof key === 'string' ? key : symbol && SYMBOL + symbol;
    if (symbol) symbolNames.add(symbol);
    if (!field || field === '__proto__' || field === METADATA) return onLoss();
    try {
      record[field] = Reflect.get(error, key);
      if (kind) kinds[field] = kind;
    } catch {
      onLoss();
    }
  };
  for (const key of ['name', 'message', ...listFailingGetters(error)]) {
    if (!Object.hasOwn(error, key)) add(key, 'inherited');
  }
  for (const key of Reflect.ownKeys(error)) {
    add(key, Object.prototype.propertyIsEnumerable.call(error, key) ? undefined : 'nonEnumerable');
  }
  const id = storedClasses.get(error) ?? registerErrorPrototype(Object.getPrototypeOf(error));
  record[METADATA] = { ...id, kinds } satisfies Metadata;
  return record;
}

/** Calls the inherited getters on a copy of the error. A getter that reads private fields fails. */
function listFailingGetters(error: Error): string[] {
  const failed: string[] = [];
  let prototype = Object.getPrototypeOf(error);
  const copy = Object.create(prototype, Object.getOwnPropertyDescriptors(error));
  for (; prototype && prototype !== Error.prototype; prototype = Object.getPrototypeOf(prototype)) {
    for (const [key, { get }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
      try {
        if (get && key !== '__proto__') Reflect.get(copy, key);
      } catch {
        failed.push(key);
      }
    }
  }
  return failed;
}

/**
 * Gives a blank `Error` the class and the properties in a record. The caller creates the error first, because the
 * record can refer back to it.
 *
 * @param onUnknownClass Set for an error in a request, which can name any class, and so never causes a heap scan.
 */
export function restoreError(
  error: Error,
  record: unknown,
  onUnknownClass?: OnUnknownClass,
): Error {
  if (!isPlainObject(record)) throw new TypeError('Invalid error record');
  const { [METADATA]: metadata, [GETTERS]: getters, ...fields } = record;
  if (metadata === undefined) {
    Object.setPrototypeOf(error, getBuiltInErrorPrototype(fields['name']));
    for (const key of Object.keys(fields))
      defineOwnProperty(error, key, fields[key], key !== 'message');
    return error;
  }
  const { lineage, sourceLength, kinds } = metadata as Metadata;
  if (typeof lineage !== 'string' || lineage.length > MAX_LINEAGE_LENGTH) {
    throw new TypeError('Invalid error class');
  }
  const id = { lineage, sourceLength: Number(sourceLength) };
  storedClasses.set(error, id);
  if (isPrivateNodeError(id, fields['stack']))
    Object.setPrototypeOf(
      error,
      getKnownErrorPrototype(id) ?? createSubstitutePrototype(id, fields['code']),
    );
  else setNearestClass(error, id, getters, onUnknownClass);
  delete error.stack;
  const inherited: string[] = [];
  for (const [field, value] of Object.entries(fields)) {
    const kind = Object.hasOwn(kinds, field) ? kinds[field] : undefined;
    const key = toPropertyKey(field);
    if (kind === 'inherited') inherited.push(field);
    else defineOwnProperty(error, key, value, kind === undefined);
  }
  for (const key of inherited) {
    if (!inheritsValue(error, key, fields[key])) defineOwnProperty(error, key, fields[key], false);
  }
  return error;
}

/** Gives an error its class, or else the nearest known ancestor. */
function setNearestClass(
  error: object,
  id: ErrorClassId,
  getters: unknown,
  onUnknownClass?: OnUnknownClass,
): void {
  const isTooDeep = id.lineage.split('<', MAX_LINEAGE_CLASSES + 1).length > MAX_LINEAGE_CLASSES;
  const prototype = isTooDeep ? Error.prototype : findErrorPrototype(id, !onUnknownClass);
  Reflect.setPrototypeOf(error, prototype);
  if (onUnknownClass && !isDeclared(id)) onUnknownClass(getClassName(id));
  if (hasLineage(prototype, id)) {
    // The sender's copy of the class can have other source code, for which a restart would scan the heap.
    if (onUnknownClass) storedClasses.delete(error);
    return;
  }
  onUnknownClass?.(getClassName(id));
  if (!isPlainObject(getters)) return;
  const substitute = Object.create(prototype);
  for (const key of Object.keys(getters)) defineOwnProperty(substitute, key, getters[key], false);
  defineOwnProperty(Object.setPrototypeOf(error, substitute), GETTERS, getters, false);
}

/**
 * Creates a prototype that replaces a private class of Node.js. It has the symbols with which the `undici` package
 * implements `instanceof` for the errors of the built-in `fetch`.
 */
function createSubstitutePrototype({ lineage }: ErrorClassId, code: unknown): object {
  if (lineage === 'AbortError<Error') return Error.prototype;
  const prototype = Object.create(Error.prototype);
  const brands = lineage.includes('Undici') ? ['UND_ERR', code] : ['UND_ERR_HTTP_PARSER'];
  for (const brand of brands) {
    if (typeof brand === 'string')
      prototype[toPropertyKey(`${SYMBOL}undici.error.${brand}`)] = true;
  }
  return prototype;
}

/** Beyond the limits, a field that stands for a symbol stays a string, and is written back unchanged. */
export function toPropertyKey(field: string): string | symbol {
  if (!field.startsWith(SYMBOL)) return field;
  const name = field.slice(SYMBOL.length);
  if (symbolNames.size < MAX_SYMBOLS && name.length <= MAX_SYMBOL_LENGTH) symbolNames.add(name);
  return symbolNames.has(name) ? Symbol.for(name) : field;
}

function inheritsValue(error: Error, key: string, value: unknown): boolean {
  try {
    return Object.is(Reflect.get(error, key), value);
  } catch {
    return false;
  }
}
