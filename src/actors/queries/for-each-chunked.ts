import { TaskQueue } from '../../service/common/task-queue.ts';

/** How long one chunk runs before it yields to the event loop. */
const CHUNK_MS = 2;

/**
 * Loops run sequentially, because concurrent loops would block the event loop for several chunks in
 * a row.
 */
const loops = new TaskQueue();

/**
 * Calls `visit` for each item, yielding to the event loop about every 2 ms. Stops early if `visit`
 * returns `false`.
 */
export function forEachChunked<T>(items: Iterable<T>, visit: (item: T) => unknown): Promise<void> {
  return loops.run(async () => {
    let deadline = performance.now() + CHUNK_MS;
    for (const item of items) {
      if (visit(item) === false) return;
      if (performance.now() < deadline) continue;
      await new Promise<void>((resolve) => setImmediate(resolve));
      deadline = performance.now() + CHUNK_MS;
    }
  });
}
