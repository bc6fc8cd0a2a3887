/** The maximum number of cached shapes. Contexts with other shapes fall back to `Object.assign`. */
const MAX_SHAPES = 8;

/**
 * An ordered list of context keys, and a generated function that copies an object with exactly
 * those keys.
 */
interface ContextShape {
  keys: readonly string[];
  copy(source: object): Record<string, unknown>;
}

/**
 * Merges updates into contexts like `Object.assign({}, context, update)`, but about 10 times
 * faster.
 *
 * V8 gives a copied object a different hidden class than the original. Repeatedly copied contexts
 * therefore all have different hidden classes, which slows down both copying and property access.
 * This class creates all contexts with the same keys from one generated object literal, so they
 * share a hidden class.
 */
export class ContextMerger {
  readonly #shapes: ContextShape[] = [];

  merge(context: object, update: unknown): object {
    const shape = this.#getShape(context);
    if (!shape || typeof update !== 'object' || update === null) {
      return Object.assign({ ...context }, update);
    }
    if (hasKeys(update, shape.keys)) return shape.copy(update);
    const merged = shape.copy(context);
    const keys = Object.keys(update);
    for (let index = 0; index < keys.length; index++)
      merged[keys[index]!] = (update as typeof merged)[keys[index]!];
    return merged;
  }

  #getShape(context: object): ContextShape | undefined {
    const shapes = this.#shapes;
    for (let index = 0; index < shapes.length; index++)
      if (hasKeys(context, shapes[index]!.keys)) return shapes[index];
    if (this.#shapes.length >= MAX_SHAPES) return undefined;
    const shape = createShape(Object.keys(context));
    if (!shape || !hasKeys(context, shape.keys)) return undefined;
    this.#shapes.push(shape);
    return shape;
  }
}

/** Returns whether an object has exactly these keys in this order, and no symbol keys. */
function hasKeys(object: object, keys: readonly string[]): boolean {
  let index = 0;
  for (const key in object) if (keys[index++] !== key) return false;
  return index === keys.length && Object.getOwnPropertySymbols(object).length === 0;
}

/**
 * Generates the copy function for a key list. Returns `undefined` if a key is `__proto__` or starts
 * with a digit, or if `new Function` is disallowed.
 */
function createShape(keys: string[]): ContextShape | undefined {
  if (keys.some((key) => key === '__proto__' || /^\d/.test(key))) return undefined;
  const properties = keys.map((key) => `${JSON.stringify(key)}: source[${JSON.stringify(key)}]`);
  try {
    // oxlint-disable-next-line no-new-func -- an object literal is required, and all keys are quoted
    const copy = new Function('source', `return { ${properties.join()} };`) as ContextShape['copy'];
    return { keys, copy };
  } catch {
    return undefined;
  }
}
