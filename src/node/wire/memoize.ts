/** Caches a function's result for each object, for as long as that object exists. */
export function memoize<Key extends object, Result extends {}>(compute: (key: Key) => Result) {
  const results = new WeakMap<Key, Result>();
  return (key: Key): Result => {
    let result = results.get(key);
    if (result === undefined) results.set(key, (result = compute(key)));
    return result;
  };
}
