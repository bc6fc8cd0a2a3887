/** The size limit of each cache. Typical clusters and protocols use far fewer names. */
const MAX_CACHED_NAMES = 1000;

/** Longer names are not cached, so that a peer can't fill the cache with large strings. */
const MAX_NAME_LENGTH = 100;

/**
 * Memoizes a pure function of a short string that repeats often, such as a node ID, property name,
 * or URL. The cache is cleared when it is full.
 */
export function memoizeByName<T extends {}>(compute: (name: string) => T): (name: string) => T {
  const cache = new Map<string, T>();
  return (name) => {
    const cached = cache.get(name);
    if (cached !== undefined) return cached;
    const value = compute(name);
    // Untyped node code can pass `undefined`, for example as a destination.
    if (name?.length > MAX_NAME_LENGTH) return value;
    if (cache.size === MAX_CACHED_NAMES) cache.clear();
    cache.set(name, value);
    return value;
  };
}
