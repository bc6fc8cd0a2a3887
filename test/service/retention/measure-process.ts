import { readdirSync } from 'node:fs';
import { getHeapSpaceStatistics } from 'node:v8';

/** Optimized code and flushed bytecode would change the heap by more than a small leak does. */
export const NODE_FLAGS = ['--expose-gc', '--no-opt', '--no-maglev', '--no-flush-bytecode'];

export interface ProcessUsage {
  heapBytes: number;
  /** Timers, sockets, files, and listeners of the process. */
  handles: number;
}

/** Collects garbage, and measures this process. It needs `NODE_FLAGS`. */
export function measureProcess(): ProcessUsage {
  (globalThis.gc as () => void)();
  let heapBytes = process.memoryUsage().arrayBuffers;
  for (const space of getHeapSpaceStatistics())
    if (!space.space_name.includes('code')) heapBytes += space.space_used_size;
  let handles = process.getActiveResourcesInfo().length + readdirSync('/dev/fd').length;
  for (const name of process.eventNames()) handles += process.listenerCount(name);
  return { heapBytes, handles };
}
