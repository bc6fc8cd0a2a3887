import { getOrAdd } from './get-or-add.ts';

const resultsByPrototype = new WeakMap<object, boolean>();

/** Returns whether objects with this prototype have state in private fields. */
export function hasPrivateFields(prototype: object | null): boolean {
  if (prototype === null) return false;
  return getOrAdd(resultsByPrototype, prototype, () => {
    const source = Object.hasOwn(prototype, 'constructor') ? String(prototype.constructor) : '';
    return declaresPrivateField(source) || hasPrivateFields(Object.getPrototypeOf(prototype));
  });
}

/** Returns whether a class accesses a private member that is neither a method nor static. */
function declaresPrivateField(source: string): boolean {
  return [...source.matchAll(/\.#([\w$]+)/g)].some(([, name = '']) => {
    const member = `#${name.replaceAll('$', String.raw`\$`)}(?![\\w$])`;
    return !new RegExp(`(?<!\\.)${member}\\s*\\(|static\\s*${member}`).test(source);
  });
}
