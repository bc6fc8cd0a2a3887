import {
  type Copies,
  copyData,
  isKnownConstant,
  isOrdinary,
  listMembers,
  type Substitute,
} from './copy-data.ts';
import { isObject } from '../properties.ts';

/*
 * An actor's data consists of originals, which nothing changes because no user code sees them. User
 * code gets copies. Each copy knows its original, and if it comes back unchanged, that original takes
 * its place. An object therefore has one identity, however many steps and side effects have copied it.
 */

/** What a `WorkingCopy` knows about one object. */
interface Entry {
  /** The object that it is a copy of, or the last result of `seal` for it. */
  original: object | undefined;
  /** Whether `openTree` created it, so that it had no getters then. */
  isFromTree: boolean;
  /** The last walk that reached it. */
  walk: number;
  /** The last call to `seal` that found it changed. */
  changedIn: number;
}

/** Hands out copies of originals, and turns the objects that come back into originals again. */
export class WorkingCopy {
  /** The objects that weren't copied, such as actor refs. */
  readonly uncopied = new Set<object>();
  /** Whether the last result of `seal` is a tree of ordinary objects, arrays, and dates. */
  isTree = false;
  readonly copies: Copies = new Map();
  readonly #entries = new Map<object, Entry>();
  readonly #findOriginal: ((copy: object) => object | undefined) | undefined;
  #sealCount = 0;
  #walkCount = 0;
  /** The objects that the walk reached again while they seemed unchanged. */
  #assumed: Entry[] = [];

  /** @param findOriginal recognizes the copies that were made elsewhere */
  constructor(findOriginal?: (copy: object) => object | undefined) {
    this.#findOriginal = findOriginal;
  }

  /** Copies an original. All calls return the same copy of one object. */
  open<T>(value: T, substitute?: Substitute): T {
    return copyData(value, this.copies, substitute, (part, copy) => this.#link(copy, part));
  }

  /** Like `open`, but faster, for a tree. It must be the last call that reaches the tree's objects. */
  openTree<T>(value: T): T {
    if (!isObject(value)) return value;
    let copy: any = this.copies.get(value);
    if (copy) return copy;
    if (Array.isArray(value)) {
      copy = value.slice();
      for (let index = 0; index < value.length; index++)
        if (isObject(value[index])) copy[index] = this.openTree(value[index]);
    } else if (Object.getPrototypeOf(value) === Object.prototype) {
      copy = { ...value };
      for (const key in value) if (isObject(value[key])) copy[key] = this.openTree(value[key]);
    } else {
      // Fake timers can have replaced `Date` with a subclass.
      copy = Object.setPrototypeOf(new Date(value as object as Date), Object.getPrototypeOf(value));
    }
    this.#track(copy, value, true);
    return copy;
  }

  /** Returns an original with the current contents of a value. Only what is new or changed is copied. */
  seal<T>(value: T): T {
    return isObject(value) ? this.sealTogether([value])(value) : value;
  }

  /** Returns a function that seals each of these values, and preserves the references that they share. */
  sealTogether(values: readonly unknown[]): <T>(value: T) => T {
    const number = ++this.#sealCount;
    try {
      // In a cycle, an object can turn out to have changed after one of its parts referred to it.
      do {
        this.#walkCount++;
        this.#assumed = [];
        this.isTree = true;
        for (const value of values) this.#visit(value);
      } while (this.#assumed.some(({ changedIn }) => changedIn === number));
    } catch {
      this.#walkCount++; // A proxy threw, or the value is nested too deeply to be stored.
      this.isTree = false;
    }
    const substitute = (part: object) => {
      const entry = this.#entries.get(part);
      const isUnchanged = entry?.walk === this.#walkCount && entry.changedIn !== number;
      return isUnchanged ? entry.original : undefined;
    };
    const originals: Copies = new Map();
    const link = (part: object, original: object) => this.#link(part, original);
    return (value) => copyData(value, originals, substitute, link);
  }

  #link(copy: object, original: object): void {
    if (copy === original) this.uncopied.add(copy);
    else this.#track(copy, original, false);
  }

  #track(copy: object, original: object | undefined, isFromTree: boolean): Entry {
    const entry = { original, isFromTree, walk: 0, changedIn: 0 };
    this.#entries.set(copy, entry);
    return entry;
  }

  /** Returns the original of an unchanged object, and any other value itself. */
  #visit(part: unknown): unknown {
    if (!isObject(part)) return part;
    const entry = this.#entries.get(part) ?? this.#track(part, this.#findOriginal?.(part), false);
    if (entry.walk === this.#walkCount) {
      this.isTree = false;
      if (entry.changedIn !== this.#sealCount) this.#assumed.push(entry);
    } else {
      entry.walk = this.#walkCount;
      this.#compare(part, entry);
    }
    return entry.changedIn === this.#sealCount ? part : entry.original;
  }

  /** Visits every member, because a changed object can hold unchanged ones. */
  #compare(part: any, entry: Entry): void {
    const original: any = entry.original;
    const prototype = Object.getPrototypeOf(part);
    const number = this.#sealCount;
    if (!original || prototype !== Object.getPrototypeOf(original)) entry.changedIn = number;
    const hasSymbols = Object.getOwnPropertySymbols(part).length > 0;
    if (hasSymbols && original && countSymbols(part) !== countSymbols(original))
      entry.changedIn = number;
    const isSimple = !hasSymbols && (entry.isFromTree || isOrdinary(part));
    if (isSimple && prototype === Object.prototype) {
      const keys = original ? Object.keys(original) : [];
      let count = 0;
      for (const key in part) {
        const member = this.#visit(part[key]);
        if (key !== keys[count++] || !Object.is(member, original[key])) entry.changedIn = number;
      }
      if (count !== keys.length) entry.changedIn = number;
    } else {
      const members = (!original && isKnownConstant(part) ? undefined : listMembers(part)) ?? [];
      const earlier = (original && listMembers(original)) ?? [];
      if (members.length !== earlier.length) entry.changedIn = number;
      for (let index = 0; index < members.length; index++)
        if (!Object.is(this.#visit(members[index]), earlier[index])) entry.changedIn = number;
    }
    const isUnchecked = !isSimple || (entry.isFromTree && entry.changedIn === number);
    if (isUnchecked && (hasSymbols || !isOrdinary(part))) this.isTree = false;
  }
}

const countSymbols = (value: object) => Object.getOwnPropertySymbols({ ...value }).length;

/** Makes the constructor of a subclass add its fields to an existing object. */
const Existing = function (target: object) {
  return target;
} as unknown as new (target: object) => object;

/** Hides an original in its copy. A `WeakMap` would cost several times as much as the copy itself. */
class Loan extends Existing {
  readonly #original: object;

  constructor(copy: object, original: object) {
    super(copy);
    this.#original = original;
  }

  // Not a static field, whose initializer Rolldown moves out of a class that it removes as unused.
  static findOriginal(copy: object): object | undefined {
    return #original in copy ? copy.#original : undefined;
  }
}

/** Copies an original for a side effect, which can keep the copy for any time. */
export const lend = <T>(value: T, copies: Copies = new Map()): T =>
  copyData(value, copies, undefined, (part, copy) => part !== copy && new Loan(copy, part));

/** Returns an original with the current contents of a side effect's value. */
export const reclaim = <T>(value: T): T => new WorkingCopy(Loan.findOriginal).seal(value);
