/** A view abbreviates the text of an object if it has more characters than this. */
const MAX_UNABBREVIATED_LENGTH = 200;
/** A view writes deeper objects after the rest, so that the call stack can't overflow. */
const MAX_VIEW_DEPTH = 200;

/**
 * Decides when a serializer writes a short reference instead of an object:
 *
 * - `^N` is the object that is N levels up, which closes a cycle.
 * - `^#N` is the Nth numbered object. Following every path through cyclic data takes exponential
 *   time, so an object that leads to a cycle is written once and then referred to by number.
 */
export class ReferenceTracker {
  /** How many `^` references were written. Their meaning depends on the text around them. */
  count = 0;
  /** The objects that contain the current value, outermost first. */
  protected readonly ancestors: object[] = [];
  readonly #hasFixedOrder: boolean;
  #numbered: Map<object, string> | undefined;

  /** @param hasFixedOrder Whether the text keeps the order of writing, which numbering needs. */
  constructor(hasFixedOrder = true) {
    this.#hasFixedOrder = hasFixedOrder;
  }

  /** Returns the reference to write for an object, or `undefined` if it must be written in full. */
  referTo(value: object): string | undefined {
    const depth = this.ancestors.lastIndexOf(value);
    const reference =
      depth === -1 ? this.#numbered?.get(value) : `^${this.ancestors.length - depth}`;
    if (reference) this.count++;
    return reference;
  }

  /** Starts an object that is written in full. */
  enter(value: object): void {
    this.ancestors.push(value);
  }

  /**
   * Ends that object, and returns the text to use for it.
   *
   * @param hasReferences Whether `count` has grown since `enter`.
   */
  leave(value: object, text: string, hasReferences: boolean): string {
    this.ancestors.pop();
    if (hasReferences && this.#hasFixedOrder) this.assignNumber(value);
    return text;
  }

  protected assignNumber(value: object): void {
    this.#numbered ??= new Map();
    this.#numbered.set(value, `^#${this.#numbered.size}`);
  }
}

/**
 * Also limits the length and depth of a view's text. `#N` is a long object whose text has the
 * abbreviation N. An object that is too deep is numbered and deferred.
 */
export class ViewReferenceTracker extends ReferenceTracker {
  /** The objects that must be written after the rest. Writing them can add more. */
  readonly deferred: object[] = [];
  readonly #abbreviate: (text: string) => number;
  #abbreviations: Map<object, string> | undefined;

  constructor(abbreviate: (text: string) => number) {
    super();
    this.#abbreviate = abbreviate;
  }

  override referTo(value: object): string | undefined {
    const reference = super.referTo(value) ?? this.#abbreviations?.get(value);
    if (reference || this.ancestors.length < MAX_VIEW_DEPTH) return reference;
    this.deferred.push(value);
    this.assignNumber(value);
    return super.referTo(value);
  }

  override leave(value: object, text: string, hasReferences: boolean): string {
    super.leave(value, text, hasReferences);
    if (hasReferences || text.length <= MAX_UNABBREVIATED_LENGTH) return text;
    const abbreviation = `#${this.#abbreviate(text)}`;
    this.#abbreviations ??= new Map();
    this.#abbreviations.set(value, abbreviation);
    return abbreviation;
  }
}
