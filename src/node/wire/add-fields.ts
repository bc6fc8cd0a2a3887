/**
 * Returns a copy of a message body with more fields.
 *
 * In Node.js 20, `{ ...body, field }` gives every result its own hidden class, which defeats the
 * inline caches of all code that reads it. `Object.assign` doesn't, but it would turn a field named
 * `__proto__` into the copy's prototype.
 */
export function addFields<B extends object, F extends object>(body: B, fields: F): B & F {
  return Object.hasOwn(body, '__proto__')
    ? { ...body, ...fields }
    : Object.assign({}, body, fields);
}
