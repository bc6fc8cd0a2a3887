import { List } from '../../../collections/list.ts';
import { VersionedMap } from '../../../collections/versioned-map.ts';
import { getOwnProperty } from '../get-own-property.ts';

/**
 * The digest and approximate size of a state. Every field is a sum over the state's values, so it
 * can be updated incrementally from the values that changed.
 */
export interface StateSummary {
  /** A 32-bit digest of the state's JSON. It doesn't depend on the order of object properties. */
  digest: number;
  /** Approximate JSON length, in characters. */
  length: number;
  /**
   * Approximate memory use in bytes after the state is parsed from JSON, when equal values are no
   * longer shared.
   */
  memory: number;
  /**
   * Number of strings that contain characters outside Latin-1. A single one makes V8 use two bytes
   * per character for the entire JSON string.
   */
  wideTexts: number;
}

/** The difference between two state summaries, and the amount of work that it took to compute. */
export interface StateSummaryDiff extends StateSummary {
  /** Number of properties and elements visited. */
  members: number;
  /**
   * Number of visited properties and elements that were unchanged. Plain objects and arrays are
   * visited in full.
   */
  unchanged: number;
}

export const emptyStateSummary: StateSummary = { digest: 0, length: 0, memory: 0, wideTexts: 0 };

export const addStateSummaries = (a: StateSummary, b: StateSummary): StateSummary => ({
  digest: (a.digest + b.digest) | 0,
  length: a.length + b.length,
  memory: a.memory + b.memory,
  wideTexts: a.wideTexts + b.wideTexts,
});

/**
 * Computes the difference between the summaries of two states, skipping the values that they share.
 * Pass `undefined` for an absent state. The generator yields between slices of work so that the
 * caller can handle other events.
 *
 * @param mayHaveCycles Counts each object only once, which makes the result an estimate.
 */
export function* scanStateDiff(
  before: unknown,
  after: unknown,
  mayHaveCycles = false,
): Generator<undefined, StateSummaryDiff> {
  const scanner = new DiffScanner(mayHaveCycles);
  scanner.read(1, before, after);
  while (scanner.isPaused) {
    yield;
    scanner.resume();
  }
  const { digest, length, memory, wideTexts, members, unchanged } = scanner;
  return { digest, length, memory, wideTexts, members, unchanged };
}

/** Runs `scanStateDiff` to completion synchronously and returns its result. */
export function computeStateDiff(...args: Parameters<typeof scanStateDiff>): StateSummaryDiff {
  const scan = scanStateDiff(...args);
  for (;;) {
    const { done, value } = scan.next();
    if (done) return value;
  }
}

/** Number of values to visit per event loop iteration, which takes about 5 ms. */
const VALUES_PER_SLICE = 20_000;
/** A string counts as one additional value for every this many characters. */
const CHARACTERS_PER_VALUE = 500;

/** Assumed JSON length of a number, a boolean, or `null`, in characters. */
const PRIMITIVE_LENGTH = 8;
/** Characters that JSON adds for each property: two quotes, a colon, and a comma. */
const PROPERTY_OVERHEAD = 4;
/**
 * Estimated memory overhead in bytes for each object or array, each property, and each string,
 * respectively.
 */
const OBJECT_MEMORY = 56;
const PROPERTY_MEMORY = 120;
const STRING_MEMORY = 20;

const emptyMap = VersionedMap.of<string | number, unknown>();

type Kind = 'nothing' | 'leaf' | 'list' | 'object' | 'map';

function getKind(value: unknown): Kind {
  if (value === undefined) return 'nothing';
  if (typeof value !== 'object' || value === null) return 'leaf';
  if (value instanceof VersionedMap) return 'map';
  return Array.isArray(value) || value instanceof List ? 'list' : 'object';
}

/**
 * Resolves `toJSON` methods as `JSON.stringify` would, but leaves `VersionedMap` and `List` values
 * intact.
 */
function resolveToJson(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof VersionedMap || value instanceof List) return value;
  if (value instanceof Map || value instanceof Set) return [...value];
  const { toJSON } = value as { toJSON?: () => unknown };
  return typeof toJSON === 'function' ? resolveToJson(toJSON.call(value)) : value;
}

/**
 * Walks two states in parallel and accumulates the difference between their summaries. It pauses
 * when it has used the work budget of a slice.
 */
class DiffScanner implements StateSummaryDiff {
  digest = 0;
  length = 0;
  memory = 0;
  wideTexts = 0;
  members = 0;
  unchanged = 0;
  #budget = VALUES_PER_SLICE;
  /**
   * Continuations for the collections that were interrupted at the end of a slice. They can run in
   * any order because addition is commutative.
   */
  readonly #continuations: (() => void)[] = [];
  /** Bitwise OR of the character codes in the most recently hashed string. */
  #characterBits = 0;

  readonly #seen: { before: Set<unknown>; after: Set<unknown> } | undefined;

  constructor(mayHaveCycles: boolean) {
    if (mayHaveCycles) this.#seen = { before: new Set(), after: new Set() };
  }

  get isPaused(): boolean {
    return this.#continuations.length > 0;
  }

  /** Scans the next slice. */
  resume(): void {
    this.#budget = VALUES_PER_SLICE;
    while (this.#budget > 0 && this.isPaused) this.#continuations.pop()?.();
  }

  /**
   * Accumulates the difference between two values. `pathHash` is a hash of their path in the state.
   */
  read(pathHash: number, before: unknown, after: unknown): void {
    if (before === after) return;
    const previous = resolveToJson(before);
    const current = resolveToJson(after);
    const newKind = getKind(current);
    const kind = previous === undefined ? newKind : getKind(previous);
    if (newKind !== kind && newKind !== 'nothing') {
      this.read(pathHash, previous, undefined);
      this.read(pathHash, undefined, current);
    } else if (kind === 'leaf') {
      if (previous !== undefined) this.#addLeaf(pathHash, previous, -1);
      if (current !== undefined) this.#addLeaf(pathHash, current, 1);
    } else {
      const seen = this.#seen?.[after === undefined ? 'before' : 'after'];
      if (seen?.has(after ?? before)) return;
      seen?.add(after ?? before);
      const sign = Number(current !== undefined) - Number(previous !== undefined);
      this.#add(sign, kind === 'list' ? mixBits(pathHash) : mixBits(~pathHash), 2, OBJECT_MEMORY);
      if (kind === 'list') this.#diffLists(pathHash, previous as Items, current as Items);
      else if (kind === 'map') this.#diffMaps(pathHash, previous as Entries, current as Entries);
      else this.#diffObjects(pathHash, previous as Properties, current as Properties);
    }
  }

  /**
   * Calls `visit` with increasing indexes, starting at `from`, until it returns `false`. Continues
   * in a later slice if the budget runs out.
   */
  #forEachIndex(visit: (index: number) => boolean, from = 0): void {
    let index = from;
    for (; this.#budget > 0; index++) {
      if (!visit(index)) return;
      this.members++;
      this.#budget--;
    }
    this.#continuations.push(() => this.#forEachIndex(visit, index));
  }

  #diffLists(pathHash: number, previous: Items = [], current: Items = []): void {
    const from =
      previous instanceof List && current instanceof List ? current.sharedWith(previous) : 0;
    // V8 slices a frozen array slowly, but spreads it quickly.
    const getItems = (items: Items) => (items instanceof List ? items.slice(from) : [...items]);
    const [oldItems, newItems] = [getItems(previous), getItems(current)];
    this.#forEachIndex((index) => {
      if (index >= oldItems.length && index >= newItems.length) return false;
      const [oldValue, newValue] = [
        getJsonElement(oldItems, index),
        getJsonElement(newItems, index),
      ];
      if (oldValue === newValue) this.unchanged++;
      else this.#diffChild(mixBits(pathHash + from + index), 0, oldValue, newValue);
      return true;
    });
  }

  #diffMaps(pathHash: number, previous = emptyMap, current = emptyMap): void {
    const differences = current.differences(previous);
    this.#forEachIndex(() => {
      const { done, value } = differences.next();
      if (!done) this.#diffProperty(pathHash, String(value[0]), value[1], value[2]);
      return !done;
    });
  }

  #diffObjects(pathHash: number, previous: Properties = {}, current: Properties = {}): void {
    const [oldNames, newNames] = [Object.keys(previous), Object.keys(current)];
    this.#forEachIndex((index) => {
      const name = newNames[index];
      if (name === undefined) return false;
      const oldValue = oldNames[index] === name ? previous[name] : getOwnProperty(previous, name);
      if (oldValue === current[name]) this.unchanged++;
      else this.#diffProperty(pathHash, name, oldValue, current[name]);
      return true;
    });
    this.#forEachIndex((index) => {
      const name = oldNames[index];
      if (name === undefined) return false;
      if (newNames[index] === name || Object.hasOwn(current, name)) this.unchanged++;
      else this.#diffProperty(pathHash, name, previous[name], undefined);
      return true;
    });
  }

  #diffProperty(pathHash: number, name: string, previous: unknown, current: unknown): void {
    const length = name.length + PROPERTY_OVERHEAD;
    this.#diffChild(mixBits(pathHash ^ this.#hashString(name, 0)), length, previous, current);
  }

  #diffChild(pathHash: number, length: number, previous: unknown, current: unknown): void {
    const sign = Number(current !== undefined) - Number(previous !== undefined);
    this.#add(sign, 0, length + 1, length + PROPERTY_MEMORY);
    this.read(pathHash, previous, current);
  }

  #addLeaf(pathHash: number, value: unknown, sign: number): void {
    if (typeof value === 'string') {
      const { length } = value;
      const digest = this.#hashString(value, 1);
      const isWide = this.#characterBits > 0xff;
      this.#budget -= length / CHARACTERS_PER_VALUE;
      this.wideTexts += sign * Number(isWide);
      this.#add(
        sign,
        mixBits(pathHash ^ mixBits(digest)),
        length + 2,
        STRING_MEMORY + length * (isWide ? 2 : 1),
      );
    } else {
      const isNull = typeof value === 'number' && !Number.isFinite(value);
      const digest = this.#hashString(isNull ? 'null' : String(value), 2);
      this.#add(sign, mixBits(pathHash ^ mixBits(digest)), PRIMITIVE_LENGTH, 0);
    }
  }

  #add(sign: number, digest: number, length: number, memory: number): void {
    this.digest = (this.digest + sign * digest) | 0;
    this.length += sign * length;
    this.memory += sign * memory;
  }

  /** Computes the 32-bit FNV-1a hash of a string. */
  #hashString(text: string, seed: number): number {
    let value = 0x811c9dc5 ^ seed;
    let characters = 0;
    for (let index = 0; index < text.length; index++) {
      const character = text.charCodeAt(index);
      characters |= character;
      value = Math.imul(value ^ character, 0x01000193);
    }
    this.#characterBits = characters;
    return value;
  }
}

type Items = readonly unknown[] | List<unknown>;
type Properties = Readonly<Record<string, unknown>>;
type Entries = VersionedMap<string | number, unknown>;

/**
 * Returns an array element as JSON represents it (`undefined` becomes `null`), or `undefined` past
 * the end of the array.
 */
const getJsonElement = (items: readonly unknown[], index: number) =>
  index < items.length ? (items[index] ?? null) : undefined;

/**
 * Applies the MurmurHash3 finalizer, in which each input bit affects about half of the output bits.
 */
function mixBits(number: number): number {
  let value = number;
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return value ^ (value >>> 16);
}
