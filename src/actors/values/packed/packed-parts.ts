import { MAX_EVENT_GROWTH, SLOT_SIZE } from '../expansion.ts';
import { isArrayIndex, isObject } from '../properties.ts';

/*
 * Reads a packed value without decoding it. The text is a JSON array of parts that refer to each other by index. A
 * part is a primitive, an object or array of references, or an array that starts with a type name, such as
 * `["Set", 4, 5]`.
 */

/** The reference that stands for an empty array slot. */
const HOLE = -2;

/** The first element of a sparse array: `[SPARSE, length, index, reference, ...]`. */
const SPARSE = -7;

/** The types that `pack` adds to the built-in types of `devalue`. Each is written as `[type, payload]`. */
const WRAPPER_TYPES = new Set(['Error', 'Entries', 'Named']);

/** The other types that can refer to any part. `null` is an object without a prototype, and `Object` boxes a primitive. */
const CONTAINER_TYPES = new Set(['object', 'array', 'sparse', 'null', 'Map', 'Set', 'Object']);

/** The time to convert between a `bigint` and text grows faster than the number of digits. */
const MAX_BIGINT_DIGITS = 10_000;

/** The fewest characters that an element takes up in the text or in JSON, including its comma. */
export const MIN_SLOT_SIZE = 2;

/** A property or element of a decoded value, with the part that holds its value. */
export type Property = [key: string | number, part: unknown];

interface Contents {
  properties: Property[];
  /** The length of an array, including its empty slots. */
  length: number;
}

/** Returns a part's type name, or else `object`, `array`, `sparse`, or `primitive`. */
export function getPartType(part: unknown): string {
  if (!Array.isArray(part)) return isObject(part) ? 'object' : 'primitive';
  if (typeof part[0] === 'string') return part[0];
  return part[0] === SPARSE ? 'sparse' : 'array';
}

/** Returns the estimated size of properties and their names, not counting long values. */
export const measureProperties = (properties: readonly Property[]): number =>
  properties.reduce(
    (size, [key]) => size + SLOT_SIZE + (typeof key === 'string' ? key.length : 0),
    0,
  );

const isWrapper = (part: unknown): part is unknown[] => WRAPPER_TYPES.has(getPartType(part));

/** The parts of one packed value. The methods throw if they can't tell what a part would decode to. */
export class PackedParts {
  readonly #parts: unknown[];
  /** The first wrapper of each payload. */
  readonly #wrappers = new Map<unknown, unknown[]>();
  readonly #contents = new Map<unknown, Contents>();
  /** The size of the properties that wrappers may still copy. Only shared properties can exceed the initial size. */
  #copyBudget: number;

  constructor(text: string) {
    const parts: unknown = JSON.parse(text);
    // A value such as `undefined` is written as one number, without an array.
    this.#parts = Array.isArray(parts) ? parts : [undefined];
    this.#copyBudget = (SLOT_SIZE * text.length) / MIN_SLOT_SIZE + MAX_EVENT_GROWTH;
  }

  /** Returns the part for a reference. A negative reference stands for a constant, such as `NaN`, and has no part. */
  resolve(reference: unknown): unknown {
    assertValid(typeof reference === 'number' && reference < this.#parts.length);
    return this.#deduplicate(this.#parts[reference]);
  }

  /** Returns the properties of the object, array, or error that a part decodes to. Other values have none. */
  read(part: unknown): Contents {
    let contents = this.#contents.get(part);
    if (!contents) this.#contents.set(part, (contents = this.#readContents(part)));
    return contents;
  }

  /** Returns the keys and values that alternate in a part. A repeated key replaces the earlier one, as it does in the decoder. */
  readPairs(part: readonly unknown[], start: number): [key: unknown, part: unknown][] {
    const pairs = new Map<unknown, unknown>();
    for (let slot = start; slot < part.length; slot += 2)
      pairs.set(part[slot], this.resolve(part[slot + 1]));
    return [...pairs];
  }

  /** Returns the part for one property of an `object` part, or `undefined` for any other part. */
  readProperty(part: unknown, key: string): unknown {
    if (getPartType(part) !== 'object' || !Object.hasOwn(part as object, key)) return undefined;
    return this.resolve(Reflect.get(part as object, key));
  }

  /** Returns the parts of a `Named` wrapper: a value, and the properties that are added to it. */
  readNamed(wrapper: unknown[]): [base: unknown, properties: unknown] {
    return this.#readPair(this.#getPayload(wrapper));
  }

  /**
   * Checks that decoding takes linear time. This includes the parts that the decoder reads and then discards, which a
   * walk over the properties doesn't reach.
   */
  checkDecodingCost(): void {
    const [seen, openWrappers] = [new Set<object>(), new Set<object>()];
    const visit = (part: unknown): void => {
      if (!isObject(part)) return;
      // In a cycle, `devalue` would decode an inline payload again for each reference to its wrapper.
      assertValid(!openWrappers.has(part));
      if (seen.size === seen.add(part).size) return;
      const type = getPartType(part);
      if (isWrapper(part)) {
        this.read(this.#deduplicate(part));
        if (isObject(part[1])) openWrappers.add(part);
        visit(this.#getPayload(part));
        openWrappers.delete(part);
      } else if (CONTAINER_TYPES.has(type)) {
        for (const [slot, reference] of Object.values(part).entries()) {
          const isReference = type !== 'sparse' || (slot > 1 && slot % 2 === 1);
          if (isReference && typeof reference === 'number') visit(this.#parts[reference]);
        }
      } else if (type === 'BigInt' && String((part as unknown[])[1]).length > MAX_BIGINT_DIGITS) {
        throw new TypeError(`a bigint can have at most ${MAX_BIGINT_DIGITS} digits`);
      }
    };
    visit(this.#parts[0]);
  }

  /** `unpack` decodes all wrappers of one payload to the same object, so the first wrapper stands for them. */
  #deduplicate(part: unknown): unknown {
    if (!isWrapper(part)) return part;
    const payload = this.#getPayload(part);
    const first = this.#wrappers.get(payload) ?? part;
    assertValid(first[0] === part[0]);
    this.#wrappers.set(payload, first);
    return first;
  }

  /** `devalue` also accepts a payload that is written inline. */
  #getPayload([, payload]: unknown[]): unknown {
    if (typeof payload !== 'number') return payload;
    assertValid(payload < this.#parts.length);
    return this.#parts[payload];
  }

  #readPair(part: unknown): [unknown, unknown] {
    assertValid(getPartType(part) === 'array');
    const [first = HOLE, second = HOLE] = part as unknown[];
    return [this.resolve(first), this.resolve(second)];
  }

  #readContents(part: unknown): Contents {
    const list = part as unknown[];
    switch (getPartType(part)) {
      case 'object':
        return toContents(Object.entries(list).map(([key, member]) => [key, this.resolve(member)]));
      case 'null':
        return toContents(this.readPairs(list, 1).map(([key, member]) => [String(key), member]));
      case 'array': {
        const properties: Property[] = [];
        for (const [index, member] of list.entries())
          if (member !== HOLE) properties.push([index, this.resolve(member)]);
        return { properties, length: list.length };
      }
      case 'sparse':
        assertValid(typeof list[1] === 'number');
        return { properties: this.readPairs(list, 2) as Property[], length: list[1] };
      case 'Error':
        return toContents(this.#copy(this.#deduplicate(this.#getPayload(list))));
      case 'Entries': {
        const pairs = this.#getPayload(list);
        assertValid(getPartType(pairs) === 'array');
        const entries = (pairs as unknown[]).map((pair) => this.#readPair(this.resolve(pair)));
        assertValid(entries.every(([key]) => typeof key === 'string'));
        return toContents(Object.entries(Object.fromEntries(entries)));
      }
      case 'Named': {
        const [items, named] = this.readNamed(list);
        const properties = [...this.#copy(items), ...this.#copy(named)];
        let { length } = this.read(items);
        // A named property can be an index, which makes the array longer.
        for (const [key] of properties)
          if (isArrayIndex(String(key))) length = Math.max(length, Number(key) + 1);
        return { properties, length };
      }
      default:
        return toContents([]);
    }
  }

  /** Returns the properties that the decoder copies from a part to a wrapper. */
  #copy(part: unknown): Property[] {
    const { properties } = this.read(part);
    this.#copyBudget -= measureProperties(properties);
    if (this.#copyBudget < 0) throw new TypeError('it copies the same properties too many times');
    return properties;
  }
}

const toContents = (properties: Property[]): Contents => ({ properties, length: 0 });

function assertValid(isValid: boolean): asserts isValid {
  if (!isValid) throw new TypeError('Invalid input');
}
