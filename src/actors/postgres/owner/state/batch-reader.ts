import { setImmediate as nextTurn } from 'node:timers/promises';

/** The most keys that one read looks up. */
const MAX_BATCH_SIZE = 200;

const ignore = () => {};

/**
 * Returns a function that combines concurrent lookups into one read. Each lookup gets the result of
 * a read that started after the lookup. With the key type `void`, concurrent callers just share one call.
 *
 * @param waitForMore resolves when the read may start
 */
export function createBatchReader<Key = void, Result = void>(
  read: (keys: [Key, ...Key[]]) => Promise<Result>,
  waitForMore: () => Promise<unknown> = () => nextTurn(),
): (key: Key) => Promise<Result> {
  /** The batch that still accepts keys, because its read hasn't started. */
  let open: { keys: Set<Key>; result: Promise<Result> } | undefined;
  /** Resolves when the latest batch has ended. Reads never overlap. */
  let previous: Promise<unknown> = Promise.resolve();
  return (key) => {
    if (!open || open.keys.size >= MAX_BATCH_SIZE) {
      const keys = new Set<Key>();
      const result = previous.then(waitForMore).then(() => {
        if (open?.keys === keys) open = undefined;
        return read([...keys] as [Key]);
      });
      previous = result.then(ignore, ignore); // This doesn't retain the result.
      open = { keys, result };
    }
    open.keys.add(key);
    return open.result;
  };
}
