/** Returns whether a hash table is more than three quarters full. */
const isCrowded = (count: number, capacity: number) => 4 * count > 3 * capacity;

/** Mixes an integer into a hash. */
const mix = (hash: number, part: number) => {
  const mixed = Math.imul(hash ^ part, 0x9e3779b1);
  return mixed ^ (mixed >>> 15);
};

/** A growable array of 32-bit integers. Unset elements are 0. */
export class GrowableInt32Array {
  all = new Int32Array(1024);

  reserve(length: number): void {
    if (length <= this.all.length) return;
    const larger = new Int32Array(2 * length);
    larger.set(this.all);
    this.all = larger;
  }

  get(index: number): number {
    return this.all[index] ?? 0;
  }

  set(index: number, value: number): void {
    this.reserve(index + 1);
    this.all[index] = value;
  }
}

/** Interns strings: assigns each distinct string a consecutive ID, starting at 0. */
export class StringInterner {
  readonly #ids = new Map<string, number>();

  intern(text: string): number {
    const existingId = this.#ids.get(text);
    if (existingId === undefined) this.#ids.set(text, this.#ids.size);
    return existingId ?? this.#ids.size - 1;
  }
}

/**
 * Interns tuples of 32-bit integers: assigns each distinct tuple a consecutive ID, starting at 0.
 * Tuples are packed into typed arrays to save memory.
 */
export class TupleInterner {
  /** The number of distinct tuples. */
  count = 0;
  /**
   * The elements of all tuples, concatenated. Tuple `id` extends from `#offsets[id]` to
   * `#offsets[id + 1]`.
   */
  readonly #parts = new GrowableInt32Array();
  readonly #offsets = new GrowableInt32Array();
  /**
   * An open-addressing hash table in which 0 marks a free slot. The low bits of a slot hold the
   * tuple's ID plus one. The remaining bits hold the high bits of its hash, so most mismatches are
   * detected without reading the tuple.
   */
  #slots = new Int32Array(1024);

  /** Returns the ID of a tuple. A new tuple gets the next free ID. */
  intern(parts: ArrayLike<number>): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    const hash = hashRange(parts, 0, parts.length);
    let slot = hash & mask;
    for (let entry = slots[slot]!; entry !== 0; entry = slots[slot]!) {
      const id = (entry & mask) - 1;
      if (((entry ^ hash) & ~mask) === 0 && this.#matches(id, parts)) return id;
      slot = (slot + 1) & mask;
    }
    const start = this.#offsets.get(this.count);
    this.#parts.reserve(start + parts.length);
    const { all: elements } = this.#parts;
    for (let index = 0; index < parts.length; index++) elements[start + index] = parts[index]!;
    slots[slot] = (hash & ~mask) | ++this.count;
    this.#offsets.set(this.count, start + parts.length);
    if (isCrowded(this.count, slots.length)) this.#grow();
    return this.count - 1;
  }

  /**
   * Appends the elements of a tuple to `target` and returns `target`. This is faster than spreading
   * `getTuple()`.
   */
  appendTo(target: number[], id: number): number[] {
    const { all: elements } = this.#parts;
    const end = this.#offsets.get(id + 1);
    for (let index = this.#offsets.get(id); index < end; index++) target.push(elements[index]!);
    return target;
  }

  /** Returns the elements of a tuple, without copying them. */
  getTuple(id: number): Int32Array {
    return this.#parts.all.subarray(this.#offsets.get(id), this.#offsets.get(id + 1));
  }

  #matches(id: number, parts: ArrayLike<number>): boolean {
    const start = this.#offsets.get(id);
    if (this.#offsets.get(id + 1) - start !== parts.length) return false;
    const { all: elements } = this.#parts;
    for (let index = 0; index < parts.length; index++) {
      if (elements[start + index] !== parts[index]) return false;
    }
    return true;
  }

  #grow(): void {
    const slots = new Int32Array(2 * this.#slots.length);
    const mask = slots.length - 1;
    for (let id = 0; id < this.count; id++) {
      const hash = hashRange(this.#parts.all, this.#offsets.get(id), this.#offsets.get(id + 1));
      let slot = hash & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = (hash & ~mask) | (id + 1);
    }
    this.#slots = slots;
  }
}

function hashRange(parts: ArrayLike<number>, start: number, end: number): number {
  let hash = end - start;
  for (let index = start; index < end; index++) hash = mix(hash, parts[index]!);
  return hash;
}

/** Caches one nonnegative integer for each pair of integers. */
export class PairCache {
  /** An open-addressing hash table. A slot holds both keys and the value plus one, which is 0 in a free slot. */
  #slots = new Int32Array(3 * 1024);
  #capacity = 1024;
  #count = 0;

  /** Returns the value for a pair, or `undefined` if there is none. */
  get(first: number, second: number): number | undefined {
    const stored = this.#slots[this.#findSlot(first, second) + 2]!;
    return stored === 0 ? undefined : stored - 1;
  }

  /** Stores the value for a new pair and returns the value. */
  add(first: number, second: number, value: number): number {
    this.#store(first, second, value + 1);
    if (isCrowded(++this.#count, this.#capacity)) this.#grow();
    return value;
  }

  /** Returns the offset of the slot that holds a pair, or of the free slot where the pair belongs. */
  #findSlot(first: number, second: number): number {
    const slots = this.#slots;
    const mask = this.#capacity - 1;
    for (let slot = mix(mix(2, first), second) & mask; ; slot = (slot + 1) & mask) {
      const offset = 3 * slot;
      if (slots[offset + 2] === 0) return offset;
      if (slots[offset] === first && slots[offset + 1] === second) return offset;
    }
  }

  #store(first: number, second: number, stored: number): void {
    const offset = this.#findSlot(first, second);
    this.#slots[offset] = first;
    this.#slots[offset + 1] = second;
    this.#slots[offset + 2] = stored;
  }

  #grow(): void {
    const old = this.#slots;
    this.#capacity *= 2;
    this.#slots = new Int32Array(3 * this.#capacity);
    for (let offset = 0; offset < old.length; offset += 3) {
      if (old[offset + 2] !== 0) this.#store(old[offset]!, old[offset + 1]!, old[offset + 2]!);
    }
  }
}
