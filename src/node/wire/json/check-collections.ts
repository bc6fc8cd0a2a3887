/** Also matches an iterator, such as the result of `map.keys()`, and a value from another realm. */
const COLLECTION_TAG = /^(Map|Set)( Iterator)?$/;

interface Collection {
  kind: string;
  /** A JSON pointer. */
  path: string;
}

/**
 * Rejects a `Map` or `Set` in a message, because JSON encodes it as `{}`.
 *
 * @param part The part of the body that was serialized.
 * @param json The serialized part. A part without `{}` isn't searched.
 * @throws TypeError if the part contains a `Map` or `Set`.
 */
export function checkCollections(body: unknown, part: unknown, json: string | undefined): void {
  const inPart = json?.includes('{}') && findCollection(part);
  if (!inPart) return;
  const { kind, path } = findCollection(body) ?? inPart;
  const fix = kind === 'Map' ? 'Object.fromEntries(map)' : 'an array, such as [...set],';
  throw new TypeError(
    `The message contains a ${kind} at ${path || '/'}, which JSON encodes as {}. Send ${fix} instead.`,
  );
}

function findCollection(source: unknown): Collection | undefined {
  if (typeof source !== 'object' || source === null) return undefined;
  const { toJSON } = source as { toJSON?: unknown };
  const value = typeof toJSON === 'function' ? toJSON.call(source) : source;
  if (typeof value !== 'object' || value === null) return undefined;
  const kind = value[Symbol.toStringTag];
  if (typeof kind === 'string' && COLLECTION_TAG.test(kind)) return { kind, path: '' };
  for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
    const found = findCollection(value[key]);
    if (found) return { kind: found.kind, path: `/${key}${found.path}` };
  }
  return undefined;
}
