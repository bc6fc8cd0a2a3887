import { getBuiltInTag } from './properties.ts';

/** Caches `isPool`, because many views can share one buffer. */
const pools = new WeakMap<object, boolean>();

/** Returns whether Node.js has marked a buffer as untransferable, as it does with the pool of `Buffer`. */
function isPool(buffer: ArrayBufferLike): boolean {
  // Clients load this module in browsers too.
  const threads = globalThis.process?.getBuiltinModule?.('node:worker_threads');
  if (!threads) return false;
  const { isMarkedAsUntransferable } = threads as {
    isMarkedAsUntransferable?(of: object): boolean;
  };
  if (isMarkedAsUntransferable) return isMarkedAsUntransferable(buffer);
  // Node.js 20 ignores a marked buffer in a transfer list. Any other duplicate throws before a transfer.
  try {
    structuredClone(0, { transfer: [buffer, buffer] as ArrayBuffer[] });
    return true;
  } catch {
    return false;
  }
}

/** Copies a view of the pool, whose other bytes belong to unrelated data. Returns any other value itself. */
export function detachFromPool(value: object): object {
  if (!ArrayBuffer.isView(value)) return value;
  const { buffer, byteOffset, byteLength } = value;
  if (byteLength === buffer.byteLength) return value;
  if (!pools.has(buffer)) pools.set(buffer, isPool(buffer));
  if (!pools.get(buffer)) return value;
  const View = Reflect.get(globalThis, getBuiltInTag(value));
  return new View(buffer.slice(byteOffset, byteOffset + byteLength));
}
