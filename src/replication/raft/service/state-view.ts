import { getValueKind } from '../../collections/value-kind.ts';
import { VersionedMap } from '../../collections/versioned-map.ts';

/** Reading this key of a view returns the value behind it. */
const SOURCE = Symbol('source');

const MAX_COPIED_KEYS = 16;

/** Takes the place of a class instance, which a trial must not modify. Any use of it throws. */
const { proxy: unusable, revoke } = Proxy.revocable({}, {});
revoke();

/**
 * Creates views of a frozen state, which record an attempt to modify it. Code outside strict mode,
 * such as a CommonJS package, would otherwise lose that write without an error.
 */
export class StateViews {
  /** The number of properties read. It doesn't depend on which objects a state shares. */
  reads = 0;
  modifiedKey: string | undefined;
  /** Whether the handler has reached a class instance, which another call could modify again. */
  hasInstance = false;
  readonly #views = new Map<object, unknown>();
  readonly #rollbacks: (() => void)[] = [];

  /** Calls `run` with a view of the state. */
  use<R>(state: any, run: (view: unknown) => R): R {
    // Most handlers spread the top object, which is much slower for a proxy than for a copy.
    const keys = state && Object.getPrototypeOf(state) === Object.prototype && Object.keys(state);
    if (keys && keys.length <= MAX_COPIED_KEYS) {
      const copy = { ...state };
      const items = keys.map((key: string) => (copy[key] = this.get(state[key])));
      const result = this.#runOnce(copy, run);
      const isKept = (key: string, index: number) =>
        key === keys[index] && Object.is(copy[key], items[index]);
      const newKeys = Object.keys(copy);
      // Only a proxy can show that the handler would also modify a frozen object.
      if (newKeys.length === keys.length && newKeys.every(isKept)) return result;
    }
    return this.#runOnce(this.get(state), run);
  }

  get(value: any): any {
    if (typeof value !== 'object' || value === null || value[SOURCE]) return value;
    const known = this.#views.get(value);
    if (known) return known;
    const kind = getValueKind(value);
    if (kind === 'primitive' || kind === 'Date') return value;
    if (kind === 'other' && !/Iterator|Generator/.test(value[Symbol.toStringTag])) {
      this.hasInstance = true;
      return unusable;
    }
    if (kind === 'List') this.#rollbacks.push(value.markStorage());
    const isCollection = kind !== 'object' && kind !== 'array';
    // The target is a stand-in, because a proxy of a frozen object can't replace its properties.
    const view = new Proxy(kind === 'array' ? [] : {}, new ViewTraps(this, value, isCollection));
    this.#views.set(value, view);
    return view;
  }

  /** Discards the items that were appended to lists, so that the next append needs no copy. */
  #runOnce<R>(view: unknown, run: (view: unknown) => R): R {
    const result = run(view);
    for (const rollBack of this.#rollbacks.toReversed()) rollBack();
    return result;
  }
}

class ViewTraps implements ProxyHandler<object> {
  readonly #views: StateViews;
  /** The value, or a function that computes it on first use. */
  #value: object;
  readonly #isCollection: boolean;

  constructor(views: StateViews, source: object, isCollection: boolean) {
    this.#views = views;
    this.#value = source;
    this.#isCollection = isCollection;
  }

  get #source(): any {
    return typeof this.#value === 'function' ? (this.#value = this.#value()) : this.#value;
  }

  get(_: object, key: string | symbol): unknown {
    const [views, source] = [this.#views, this.#source];
    if (key === SOURCE) return source;
    views.reads++;
    const value = source[key];
    if (!this.#isCollection || typeof value !== 'function' || key === 'constructor')
      return views.get(value);
    // Most handlers return the result of `set` without reading it, so a trial can skip that work.
    if (value === VersionedMap.prototype.set)
      return (mapKey: string, item: any) =>
        new Proxy({}, new ViewTraps(views, () => source.set(mapKey, item), true));
    // A method needs the collection itself, and passes its contents to a callback or returns them.
    const toArgument = (argument: any) =>
      typeof argument === 'function'
        ? (...items: unknown[]) => argument(...items.map((item) => views.get(item)))
        : (argument?.[SOURCE] ?? argument);
    return (...args: unknown[]) => views.get(value.apply(source, args.map(toArgument)));
  }

  set(_: object, key: string | symbol, value: any, receiver: object): boolean {
    const isSame = key in this.#source && Object.is(this.#source[key], value?.[SOURCE] ?? value);
    return isSame || Reflect.set(this.#source, key, value, receiver) || this.#reject(key);
  }

  defineProperty(_: object, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    return Reflect.defineProperty(this.#source, key, descriptor);
  }

  deleteProperty(_: object, key: string | symbol): boolean {
    return Reflect.deleteProperty(this.#source, key) || this.#reject(key);
  }

  has(_: object, key: string | symbol): boolean {
    return key in this.#source;
  }

  ownKeys(): (string | symbol)[] {
    const keys = Reflect.ownKeys(this.#source);
    this.#views.reads += keys.length;
    return keys;
  }

  getPrototypeOf(): object | null {
    return Object.getPrototypeOf(this.#source);
  }

  getOwnPropertyDescriptor(target: object, key: string | symbol): PropertyDescriptor | undefined {
    const descriptor = Reflect.getOwnPropertyDescriptor(this.#source, key);
    if (!descriptor) return undefined;
    const { writable, enumerable, configurable } = Object.hasOwn(target, key)
      ? Reflect.getOwnPropertyDescriptor(target, key)!
      : { writable: true, enumerable: descriptor.enumerable, configurable: true };
    return {
      value: this.#views.get(descriptor.value),
      writable,
      enumerable,
      configurable,
    } as PropertyDescriptor;
  }

  /** Code that copies an object only if it is frozen asks this. The stand-in must then match. */
  isExtensible(target: any): boolean {
    const source = this.#source;
    if (Object.isFrozen(source) && Object.isExtensible(target)) {
      for (const key of Object.keys(source)) target[key] = this.#views.get(source[key]);
      Object.freeze(Object.setPrototypeOf(target, Object.getPrototypeOf(source)));
    }
    return Object.isExtensible(target);
  }

  #reject(key: string | symbol): false {
    this.#views.modifiedKey ??= String(key);
    return false;
  }
}
