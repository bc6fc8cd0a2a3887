import { type AnyMachineSnapshot, isMachineSnapshot } from 'xstate';
import { isStateMachine } from '../../../node/xstate/internals.ts';
import { detachFromPool } from '../buffer-pool.ts';
import {
  getBuiltInTag,
  hasGetter,
  isDenseArray,
  isIndexed,
  isObject,
  isPlainObject,
} from '../properties.ts';

/** Maps each object to its copy, which preserves cycles and shared references. */
export type Copies = Map<object, object>;

/** Returns an existing object to use instead of a new copy, if there is one. */
export type Substitute = (part: object) => object | undefined;

/** The deeply frozen objects that hold only such objects, so that no walk has to enter them again. */
const constants = new WeakSet<object>();

export const isKnownConstant = (value: object): boolean => constants.has(value);

/**
 * Deep-copies a value, so that a change in place to one side doesn't reach the other.
 * Functions, class instances, and deeply frozen objects keep their identity. Whatever can't be
 * stored, such as a getter, is preserved, so that serialization reports it.
 *
 * @param onCopy gets each object with its copy, or with itself if it keeps its identity
 */
export function copyData<T>(
  value: T,
  copies: Copies = new Map(),
  substitute?: Substitute,
  onCopy?: (part: object, copy: object) => unknown,
): T {
  const copy = (part: any): unknown => {
    if (!isObject(part as unknown)) return part;
    let result: any = substitute?.(part) ?? copies.get(part);
    if (result) return result;
    if (!isOrdinary(part)) result = copyExactly(part, copies, copy);
    else if (Array.isArray(part)) {
      copies.set(part, (result = part.slice()));
      for (let index = 0; index < part.length; index++)
        if (isObject(part[index])) result[index] = copy(part[index]);
    } else if (Object.getPrototypeOf(part) === Object.prototype) {
      copies.set(part, (result = { ...part }));
      for (const key in part) if (isObject(part[key])) result[key] = copy(part[key]);
    } else copies.set(part, (result = new Date(part.getTime())));
    onCopy?.(part, result);
    return result;
  };
  try {
    return copy(value) as T;
  } catch {
    copies.clear();
    return value; // A proxy threw, or the value is nested too deeply to be stored.
  }
}

/** Returns whether an object is a dense array, a date, or an object that spread syntax can copy. */
export function isOrdinary(value: any): boolean {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) return Object.keys(value).length === 0;
  if (!Object.isExtensible(value)) return false;
  if (Array.isArray(value)) return prototype === Array.prototype && isDenseArray(value);
  if (prototype !== Object.prototype) return false;
  for (const key in value) if (hasGetter(value, key)) return false;
  const hidesType = value.type !== undefined && !Object.keys(value).includes('type');
  return !hidesType && !value.transition && !value.machine;
}

/**
 * Lists the keys and values that make up an object, so that an object and its copy can be compared.
 * Returns `undefined` if `copyData` doesn't enter the object.
 */
export function listMembers(value: any): readonly unknown[] | undefined {
  if (Array.isArray(value) && isDenseArray(value)) return value;
  if (Object.getPrototypeOf(value) === Date.prototype && isOrdinary(value))
    return ['Date', value.getTime()];
  if (isSnapshot(value)) return [value.context, value.output];
  const kind = getKind(value);
  if (!kind) return undefined;
  const properties = (isIndexed(value) ? [] : Object.keys(value)).flatMap((key) => {
    const { get, value: member } = Object.getOwnPropertyDescriptor(value, key) ?? {};
    return [key, get ?? member];
  });
  return [kind.list, ...kind.list(value), ...properties];
}

/** How to copy and compare one type of object, apart from its properties. */
interface Kind {
  /** Returns an object of the same type without members. */
  create(value: any, copyPart: (part: object) => unknown): object;
  list(value: any): Iterable<unknown>;
}

const listBytes = (bytes: Uint8Array) => [Buffer.from(bytes).toString('latin1')];

const KINDS = new Map<string, Kind>(
  Object.entries<Kind>({
    Object: { create: () => ({}), list: () => [] },
    Array: { create: () => [], list: (array) => [array.length] },
    Map: { create: () => new Map(), list: (map) => [...map.keys(), ...map.values()] },
    Set: { create: () => new Set(), list: (set) => set },
    Date: { create: (date) => new Date(Number(date)), list: (date) => [Number(date)] },
    URL: { create: (url) => new URL(url.href), list: (url) => [url.href] },
    URLSearchParams: {
      create: (query) => new URLSearchParams(query),
      list: (query) => [`${query}`],
    },
    ArrayBuffer: { create: (buffer) => buffer.slice(0), list: listBytes },
    // A `Buffer` is stored without the bytes around it. Other views of one buffer share its copy.
    Buffer: { create: (buffer) => new Uint8Array(buffer), list: listBytes },
    view: {
      create(value, copyPart) {
        const view = detachFromPool(value) as ArrayBufferView & { length?: number };
        const View = Reflect.get(globalThis, getBuiltInTag(view));
        return new View(copyPart(view.buffer), view.byteOffset, view.length ?? view.byteLength);
      },
      list: (view) => [view.buffer],
    },
  }),
);

function getKind(value: object): Kind | undefined {
  if (Array.isArray(value)) return KINDS.get('Array');
  // Actor logic is stored as its path in the machine, which is found by identity.
  if (isPlainObject(value))
    return typeof value['transition'] === 'function' ? undefined : KINDS.get('Object');
  const tag = getBuiltInTag(value);
  const className = Object.getPrototypeOf(value)?.constructor?.name;
  if (className === 'Buffer' && tag === 'Uint8Array') return KINDS.get('Buffer');
  // An instance of a subclass can have private fields.
  if (className !== tag || tag === 'Object') return undefined;
  return KINDS.get(ArrayBuffer.isView(value) ? 'view' : tag);
}

const isSnapshot = (value: object): value is AnyMachineSnapshot =>
  isMachineSnapshot(value) && isStateMachine(value.machine);

function copyExactly(value: object, copies: Copies, copyPart: <T>(part: T) => unknown): object {
  if (constants.has(value)) return value;
  if (isSnapshot(value)) {
    const snapshot = { ...value };
    copies.set(value, snapshot);
    return Object.assign(snapshot, {
      context: copyPart(value.context),
      output: copyPart(value.output),
    });
  }
  const result = getKind(value)?.create(value, copyPart);
  if (!result) return value;
  copies.set(value, result);
  if (result instanceof Set)
    for (const member of value as Set<unknown>) result.add(copyPart(member));
  if (result instanceof Map)
    for (const [key, member] of value as Map<unknown, unknown>)
      result.set(copyPart(key), copyPart(member));
  let isConstant = Object.isFrozen(value) && (Array.isArray(value) || isPlainObject(value));
  for (const key of isIndexed(value) ? [] : Reflect.ownKeys(value)) {
    const property = Object.getOwnPropertyDescriptor(value, key) as PropertyDescriptor;
    const member: unknown = property.value;
    if ('value' in property) property.value = copyPart(member);
    isConstant &&= Object.is(property.value, member);
    Object.defineProperty(result, key, property);
  }
  if (!isConstant) return Object.setPrototypeOf(result, Object.getPrototypeOf(value));
  if (Object.values(value).every((member) => !isObject(member) || constants.has(member)))
    constants.add(value);
  copies.set(value, value);
  return value;
}
