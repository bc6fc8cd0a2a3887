import { detachFromPool } from './buffer-pool.ts';
import { errorToRecord, METADATA } from './errors.ts';
import { LOST_CLASS_KEY } from './lost-instances.ts';
import {
  defineOwnProperty,
  formatKey,
  formatMapKey,
  isArrayIndex,
  isError,
  isIndexed,
  isObject,
  isPlainObject,
  padWithHoles,
  getBuiltInTag,
  ValueError,
} from './properties.ts';

/** How deeply a stored value may nest. Serialization is recursive, so this must stay far below the stack limit. */
export const MAX_DEPTH = 1000;

/** Encoders for additional types, by type name. Each returns a falsy value for values of other types. */
export type Reducers = Record<string, (value: unknown) => unknown>;

export interface EncodeOptions {
  reducers?: Reducers;
  /** Returns whether an object is encoded on a best-effort basis, as the properties of errors always are. */
  isBestEffort?(value: object): boolean;
  /** Called whenever best-effort encoding omits or simplifies a value. */
  onLoss?(): void;
  /** Whether the plain data of a class instance outside an error gets `LOST_CLASS_KEY`. */
  marksInstances?: boolean;
}

/** A value that `devalue` writes as a custom type. */
export class Tagged {
  readonly type: string;
  payload: unknown;

  constructor(type: string, payload?: unknown) {
    this.type = type;
    this.payload = payload;
  }
}

/**
 * What happens to a value that cannot be restored exactly:
 * - `exact`: encoding fails.
 * - `bestEffort`: a class instance becomes a plain object with its public data, and anything else is omitted.
 * - `summary`: the value is omitted. This applies inside such an instance, which can lead to sockets and pools.
 */
type Mode = 'exact' | 'bestEffort' | 'summary';

const OMITTED = Symbol('omitted');

/** The built-in types without nested values that `devalue` restores. */
const LEAF_TYPES =
  /^(Date|RegExp|URL|URLSearchParams|Number|String|Boolean|BigInt|ArrayBuffer|DataView|\w+Array|Temporal\.\w+)$/;

/**
 * Copies a value into a form that `devalue` restores exactly. Shared and cyclic references are preserved, and the
 * time taken is linear in the number of objects.
 */
export class Encoder {
  readonly #options: EncodeOptions;
  readonly #reducers: [string, Reducers[string]][];
  readonly #copies = new Map<unknown, unknown>();
  /** Objects that were copied on a best-effort basis. They are checked again if they also occur elsewhere. */
  readonly #unchecked = new Set<unknown>();
  /** Objects that a best-effort copy omits because of their depth, so that copy cannot be reused as an exact one. */
  readonly #tooDeep = new Set<unknown>();
  #errorDepth = 0;

  constructor(options: EncodeOptions) {
    this.#options = options;
    this.#reducers = Object.entries(options.reducers ?? {});
  }

  /** @throws ValueError with the path of a part that cannot be restored exactly */
  encode(value: unknown, mode: Mode = 'exact', depth = 0): unknown {
    if (typeof value === 'symbol') throw new ValueError('it is a symbol', value);
    if (!isObject(value) && typeof value !== 'function') return value;
    const existingCopy = this.#copies.get(value);
    if (existingCopy && !(mode === 'exact' && this.#unchecked.delete(value))) return existingCopy;
    if (depth >= MAX_DEPTH || (mode === 'exact' && this.#tooDeep.has(value))) {
      this.#tooDeep.add(value);
      throw new ValueError(`it is nested more than ${MAX_DEPTH} levels deep`, value);
    }
    const copy = this.#copy(value, mode, depth + 1, (blank) => {
      if (!existingCopy) this.#copies.set(value, blank);
      if (mode !== 'exact') this.#unchecked.add(value);
      return blank;
    });
    return existingCopy ?? copy;
  }

  /** @param remember must receive the copy before its members are encoded, because they can refer back to it */
  #copy(value: object, outer: Mode, depth: number, remember: <T>(blank: T) => T): unknown {
    const relaxed = outer === 'exact' ? 'bestEffort' : outer;
    const mode = this.#options.isBestEffort?.(value) ? relaxed : outer;
    for (const [type, reduce] of this.#reducers) {
      const payload = reduce(value);
      if (!payload) continue;
      const tagged = remember(new Tagged(type));
      tagged.payload = this.encode(payload, mode, depth);
      return tagged;
    }
    if (typeof value === 'function') throw new ValueError('it is a function', value);
    if (isPlainObject(value)) return this.#copyObject(value, mode, depth, remember);
    if (isError(value)) {
      const { [METADATA]: metadata, ...fields } = errorToRecord(value, this.#options.onLoss);
      const record: Record<string, unknown> = {};
      const tagged = remember(new Tagged('Error', record));
      this.#errorDepth++;
      this.#copyProperties(fields, Object.keys(fields), record, relaxed, depth + 1);
      this.#errorDepth--;
      record[METADATA] = metadata;
      return tagged;
    }
    const tag = getBuiltInTag(value);
    const className = Object.getPrototypeOf(value)?.constructor?.name;
    // A reader that ignores the third element restores a `Uint8Array`.
    if (tag === 'Uint8Array' && className === 'Buffer') {
      return remember(new Tagged('Named', [new Uint8Array(value as Uint8Array), {}, 'Buffer']));
    }
    if (className === tag.replace('Temporal.', '')) {
      if (Array.isArray(value)) return this.#copyArray(value, mode, depth, remember);
      if (tag === 'Map' || tag === 'Set' || LEAF_TYPES.test(tag)) {
        const [extra] = isIndexed(value) ? [] : Object.keys(value);
        if (extra !== undefined)
          this.#reportLoss(mode, `it is a ${tag} with the property "${extra}"`, value);
        return this.#copyBuiltIn(value, tag, mode, depth, remember);
      }
    }
    if (mode !== 'bestEffort') {
      throw new ValueError(`it is an instance of ${className || 'an anonymous class'}`, value);
    }
    this.#options.onLoss?.();
    // As a plain object, an instance of a subclass of `URL` would not be masked.
    if (value instanceof URL) return remember(new URL(value.href));
    const data = getPublicData(value);
    if (this.#options.marksInstances && this.#errorDepth === 0) data[LOST_CLASS_KEY] = className;
    const summary = remember({});
    this.#copyProperties(data, Object.keys(data), summary, 'summary', depth);
    return summary;
  }

  #copyObject(value: object, mode: Mode, depth: number, remember: <T>(blank: T) => T): unknown {
    this.#checkSymbolKeys(value, mode);
    const keys = Object.keys(value);
    const hasPrototype = Object.getPrototypeOf(value) !== null;
    const copy = hasPrototype ? {} : Object.create(null);
    if (!hasPrototype || !keys.includes('__proto__')) {
      this.#copyProperties(
        value,
        this.#withoutProto(keys, value, mode),
        remember(copy),
        mode,
        depth,
      );
      return copy;
    }
    // `devalue` rejects a property named `__proto__`, which `JSON.parse` can create.
    const tagged = remember(new Tagged('Entries'));
    this.#copyProperties(value, keys, copy, mode, depth + 2);
    tagged.payload = Object.entries(copy);
    return tagged;
  }

  #copyArray(value: unknown[], mode: Mode, depth: number, remember: <T>(blank: T) => T): unknown {
    this.#checkSymbolKeys(value, mode);
    const keys = Object.keys(value);
    const named = keys.splice(keys.findLastIndex(isArrayIndex) + 1);
    const [items, properties] = [[], {}];
    // Arrays can have named properties. The result of `String.prototype.match` is an example.
    const copy = remember(named.length > 0 ? new Tagged('Named', [items, properties]) : items);
    const inner = named.length > 0 ? depth + 2 : depth;
    this.#copyProperties(value, keys, items, mode, inner);
    padWithHoles(items, value.length);
    this.#copyProperties(value, this.#withoutProto(named, value, mode), properties, mode, inner);
    return copy;
  }

  #copyBuiltIn(
    value: object,
    tag: string,
    mode: Mode,
    depth: number,
    remember: <T>(blank: T) => T,
  ): unknown {
    if (tag === 'Map') {
      const copy = remember(new Map());
      for (const [key, member] of value as Map<unknown, unknown>) {
        const keyCopy = this.#encodeMember(key, mode, depth, () => '.keys()');
        const memberCopy = this.#encodeMember(member, mode, depth, () => formatMapKey(key));
        if (keyCopy !== OMITTED && memberCopy !== OMITTED) copy.set(keyCopy, memberCopy);
      }
      return copy;
    }
    if (tag === 'Set') {
      const copy = remember(new Set());
      for (const member of value as Set<unknown>) {
        copy.add(this.#encodeMember(member, mode, depth, () => '.values()'));
      }
      copy.delete(OMITTED);
      return copy;
    }
    const { lastIndex } = value as RegExp;
    return remember(
      lastIndex ? new Tagged('Named', [value, { lastIndex }]) : detachFromPool(value),
    );
  }

  #copyProperties(source: object, keys: string[], target: object, mode: Mode, depth: number): void {
    for (const key of keys) {
      const descriptor = Object.getOwnPropertyDescriptor(source, key) as PropertyDescriptor;
      const step = () => formatKey(source, key);
      let copy: unknown;
      if ('value' in descriptor) copy = this.#encodeMember(descriptor.value, mode, depth, step);
      else {
        this.#reportLoss(mode, 'it is a getter or setter', source, step());
        copy = readPrimitive(source, key);
      }
      if (copy === OMITTED) continue;
      if (key === '__proto__') defineOwnProperty(target, key, copy);
      else (target as Record<string, unknown>)[key] = copy;
    }
  }

  #encodeMember(member: unknown, mode: Mode, depth: number, step: () => string): unknown {
    try {
      return this.encode(member, mode, depth);
    } catch (error) {
      if (mode === 'exact') throw ValueError.at(step(), error);
      this.#options.onLoss?.();
      return OMITTED;
    }
  }

  #checkSymbolKeys(value: object, mode: Mode): void {
    const isEnumerable = (key: symbol) => Object.prototype.propertyIsEnumerable.call(value, key);
    if (Object.getOwnPropertySymbols(value).some(isEnumerable)) {
      this.#reportLoss(mode, 'it has a property with a symbol key', value);
    }
  }

  #withoutProto(keys: string[], owner: object, mode: Mode): string[] {
    if (!keys.includes('__proto__')) return keys;
    this.#reportLoss(mode, 'it has a property named "__proto__"', owner);
    return keys.filter((key) => key !== '__proto__');
  }

  /** Reports that a part of a value cannot be restored. Throws in exact mode. */
  #reportLoss(mode: Mode, reason: string, value: unknown, step = ''): void {
    if (mode === 'exact') throw ValueError.at(step, new ValueError(reason, value));
    this.#options.onLoss?.();
  }
}

/** Calls a getter. Objects are omitted, because a getter can create new ones endlessly. */
function readPrimitive(owner: object, key: string): unknown {
  try {
    const value = Reflect.get(owner, key);
    return isObject(value) || ['function', 'symbol'].includes(typeof value) ? OMITTED : value;
  } catch {
    return OMITTED;
  }
}

/** Returns the enumerable properties of an instance, such as the `status` of a `Response`, except `_private` ones. */
function getPublicData(instance: object): Record<string, unknown> {
  const data: Record<string, unknown> = {};
  for (const key in instance) {
    if (key.startsWith('_')) continue;
    const value =
      Object.getOwnPropertyDescriptor(instance, key)?.value ?? readPrimitive(instance, key);
    if (value !== OMITTED && typeof value !== 'function') data[key] = value;
  }
  return data;
}
