import { setImmediate as nextTurn } from 'node:timers/promises';

/** The most keys that one read looks up. */
const MAX_BATCH_SIZE = 200;

/**
 * Returns a function that combines concurrent lookups into one read. Each lookup gets the result of
 * a read that started after the lookup.
 */
export function createBatchReader<Result>(
  read: (keys: string[]) => Promise<Result>,
): (key?: string) => Promise<Result> {
  let open: { keys: Set<string>; result: Promise<Result> } | undefined;
  let previous: Promise<unknown> = Promise.resolve();
  return (key = '') => {
    if (!open || open.keys.size >= MAX_BATCH_SIZE) {
      const keys = new Set<string>();
      const result = previous
        .then(() => nextTurn())
        .then(() => {
          if (open?.keys === keys) open = undefined;
          return read([...keys]);
        });
      previous = result.then(
        () => {},
        () => {},
      );
      open = { keys, result };
    }
    open.keys.add(key);
    return open.result;
  };
}
