import type { NodeProgram } from '../../node/api/define-node.ts';
import type { Workload } from '../workloads/workload.ts';
import type { Bounds } from './bounds.ts';
import { type CheckerOptions, ModelChecker } from './model-checker.ts';
import type { ModelCheckResult, RunningSearch } from './result.ts';

export type { ModelCheckResult, SearchEndReason } from './result.ts';

/** How long the search runs before it yields to other tasks, in milliseconds. */
const SLICE_MS = 100;

/**
 * Model-checks a cluster: explores every interleaving of messages, timers, client requests, and
 * faults within the bounds, and checks the invariants in each state. The search is breadth-first,
 * so it finds a shortest counterexample.
 *
 * @param options `onProgress` is called about every 100 ms. `signal` aborts the search.
 */
export async function verifyCluster(
  program: NodeProgram,
  workload: Workload,
  bounds: Bounds,
  options: CheckerOptions & {
    signal?: AbortSignal;
    onProgress?: (progress: RunningSearch) => void;
  } = {},
): Promise<ModelCheckResult> {
  const startedAt = performance.now();
  const checker = new ModelChecker(program, workload, bounds, options);
  const steps = checker.run();
  for (;;) {
    const sliceEnd = performance.now() + SLICE_MS;
    while (performance.now() < sliceEnd) {
      const { done, value } = steps.next();
      if (done) return value;
    }
    if (performance.now() - startedAt > bounds.timeLimit * 1000) return checker.giveUp('time');
    if (getUsedMegabytes() > bounds.memory) return checker.giveUp('memory');
    options.onProgress?.(checker.progress);
    await new Promise((resolve) => setImmediate(resolve));
    if (options.signal?.aborted) return checker.giveUp('stopped');
  }
}

function getUsedMegabytes(): number {
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}
