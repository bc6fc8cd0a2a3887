import type { EndpointId } from '../../node/wire/message.ts';
import {
  LASTED_EVENT,
  type LastingState,
  type LastingTest,
} from '../checkers/lasting/lasting-events.ts';
import { LASTING_RULES } from '../checkers/lasting/lasting-rules.ts';
import { buildTopology } from '../cluster/network/topologies.ts';
import { lastingKinds } from '../faults/lasting-faults.ts';
import { formatWordList } from '../utils/format.ts';
import { builtInWorkloads } from '../workloads/built-in.ts';
import type { Settings } from '../workloads/generators/settings.ts';
import type { OperationSource } from '../workloads/workload.ts';
import {
  getNodeForProcess,
  getTestNodeIds,
  getWorkerCount,
  resolveTestWorkload,
  type TestOptions,
} from './test-options.ts';

/** The pause before a failed final operation is retried. */
export const RETRY_MS = 500;

/** The workloads count their keys up from 0, so they don't reach this one. */
const FIRST_FINAL_KEY = 1_000_000;

/** Returns why `--no-heal` can't give a sound verdict with these options, if it can't. */
export function findNoHealConflict(options: TestOptions): string | undefined {
  const { schedule, nemesis, nodeCount, killWhen, settings } = options;
  const workload = resolveTestWorkload(options);
  const isBuiltIn = builtInWorkloads.includes(workload);
  if (!isBuiltIn || !LASTING_RULES.has(workload.name))
    return `has no rule for ${isBuiltIn ? `the ${workload.name} workload` : 'custom workloads'}. It supports ${formatWordList([...LASTING_RULES.keys()])}`;
  // Shrinking can remove the lasting fault from a schedule, so that is only a warning.
  if (!schedule && !nemesis.some((kind) => lastingKinds.includes(kind)))
    return `needs a fault that can last. Add --nemesis ${formatWordList(lastingKinds, 'or')}`;
  if (getWorkerCount(options) < nodeCount)
    return `needs a client for every node. Set --concurrency to ${nodeCount} or more`;
  if (killWhen === 'replicated')
    return 'cannot be combined with --kill-when replicated. It already allows a killed node to lose values that no other node has';
  return findNoHealSettingsConflict(settings);
}

/** Returns why a `--no-heal` history can't be checked with these settings, if it can't. */
export function findNoHealSettingsConflict({ maxStaleness }: Settings): string | undefined {
  if (maxStaleness === undefined) return undefined;
  return 'cannot be combined with --max-staleness, because a node that is cut off stays stale';
}

/** Returns what the checker needs to know about a `--no-heal` test before its first operation. */
export function describeLastingTest(options: TestOptions): LastingTest {
  const { name, setUp } = resolveTestWorkload(options);
  const { topology, disk } = options;
  return {
    workload: name,
    clients: getClientNodes(options),
    hasDisks: disk !== undefined,
    ...(setUp &&
      topology !== 'total' && { topology: buildTopology(topology, getTestNodeIds(options)) }),
  };
}

/**
 * Replaces a source's final operations for `--no-heal`: each client of a running node retries the
 * rule's operation until it succeeds or the final phase ends.
 */
export function retryFinalOperations(
  source: OperationSource,
  options: TestOptions,
): OperationSource {
  const rule = LASTING_RULES.get(resolveTestWorkload(options).name)!;
  const clients = getClientNodes(options);
  const startedWorkers = new Set<number>();
  const finishedWorkers = new Set<number>();
  let unavailable: readonly EndpointId[] = [];
  let nextKey = FIRST_FINAL_KEY;
  return {
    next: (worker, seconds) => source.next(worker, seconds),
    observe(event) {
      source.observe?.(event);
      if (event.f === LASTED_EVENT) {
        const { down, paused } = event.value as LastingState;
        unavailable = [...down, ...paused];
      }
      if (event['final?'] && event.type === 'ok')
        finishedWorkers.add(Number(event.process) % clients.length);
    },
    nextFinal(worker) {
      if (finishedWorkers.has(worker) || unavailable.includes(clients[worker]!)) return undefined;
      const waitMs = startedWorkers.has(worker) ? RETRY_MS : 0;
      startedWorkers.add(worker);
      return { ...rule.createFinalOperation(nextKey++), waitMs };
    },
  };
}

/** Returns the node of each client worker. */
function getClientNodes(options: TestOptions): EndpointId[] {
  return Array.from({ length: getWorkerCount(options) }, (_, i) => getNodeForProcess(i, options));
}
