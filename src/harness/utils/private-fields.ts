const resultsByPrototype = new WeakMap<object, boolean>();

/** Returns whether objects with this prototype have state in private fields. */
export function hasPrivateFields(prototype: object | null): boolean {
  if (prototype === null) return false;
  let result = resultsByPrototype.get(prototype);
  if (result === undefined) {
    const source = Object.hasOwn(prototype, 'constructor') ? String(prototype.constructor) : '';
    result = declaresPrivateField(source) || hasPrivateFields(Object.getPrototypeOf(prototype));
    resultsByPrototype.set(prototype, result);
  }
  return result;
}

/** Returns whether a class accesses a private member that is neither a method nor static. */
function declaresPrivateField(source: string): boolean {
  return [...source.matchAll(/\.#([\w$]+)/g)].some(([, name = '']) => {
    const member = `#${name.replaceAll('$', String.raw`\$`)}(?![\\w$])`;
    return !new RegExp(`(?<!\\.)${member}\\s*\\(|static\\s*${member}`).test(source);
  });
}
