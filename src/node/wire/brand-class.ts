/**
 * Makes `instanceof` recognize the instances of every copy of a class. A process can have several,
 * because the CLI, the library, and each built node are separate bundles.
 *
 * @param name Identifies the class. Built files outlive releases, so it must never change.
 */
export function brandClass(Class: abstract new (...args: never[]) => object, name: string): void {
  const brand = Symbol.for(`maelstate.${name}`);
  Object.defineProperty(Class.prototype, brand, { value: true });
  Object.defineProperty(Class, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this method, but they don't have a brand of their own.
      if (this !== Class) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && brand in value;
    },
  });
}
