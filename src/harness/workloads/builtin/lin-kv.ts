import { Type } from 'typebox';
import { replyOf } from '../../../node/wire/schemas.ts';
import { createLinKvChecker } from '../../checkers/workloads/lin-kv-checker.ts';
import { createPositiveOption } from '../../utils/option-schemas.ts';
import { oneRequest } from '../generators/common.ts';
import type { LoadContext, Operation, OperationSource, Workload } from '../workload.ts';
import type { Body } from '../../../node/wire/message.ts';
import type { HistoryEvent } from '../../history/history.ts';
import type { Random } from '../../cluster/time/random.ts';

const createKeyedSchema = (value: Parameters<typeof Type.Array>[0]) =>
  Type.Tuple([Type.Union([Type.Integer(), Type.String()]), value]);
const write = createKeyedSchema(Type.Unknown());
const cas = createKeyedSchema(Type.Tuple([Type.Unknown(), Type.Unknown()]));

/**
 * A client times out after `TIMEOUT_LATENCY_FACTOR` times the mean latency, but never sooner than
 * this.
 */
const MIN_TIMEOUT_MS = 1000;
const TIMEOUT_LATENCY_FACTOR = 10;

/**
 * Clients read, write, and compare-and-set registers. The history of each key must be linearizable.
 */
export const linKvWorkload: Workload = {
  name: 'lin-kv',
  noun: 'operation',
  isShared: true,
  overwrites: true,
  replies: {
    read: replyOf('read_ok', { value: Type.Unknown() }),
    write: replyOf('write_ok', {}),
    cas: replyOf('cas_ok', {}),
  },
  operations: {
    read: { asked: createKeyedSchema(Type.Null()), outcome: createKeyedSchema(Type.Unknown()) },
    write: { asked: write, outcome: write },
    cas: { asked: cas, outcome: cas },
  },
  hasKeys: true,
  settings: {
    checkerTimeLimit: createPositiveOption('s', 60, 'time limit for the linearizability checker'),
  },
  idempotent: new Set(['read']),
  reading: new Set(['read']),
  keepsClients: true,
  hasFinalOperations: false,
  patienceMs: (meanLatencyMs) => Math.max(MIN_TIMEOUT_MS, TIMEOUT_LATENCY_FACTOR * meanLatencyMs),
  createSession: () => oneRequest(toRequest, toValue),
  createSource: (context) => new LinKvSource(context),
  createChecker: ({ checkerTimeLimit }) => createLinKvChecker(Number(checkerTimeLimit) * 1000),
};

function toRequest({ f, value }: Operation): Body {
  const [key, argument] = value as [unknown, unknown];
  if (f === 'read') return { type: f, key };
  if (f === 'write') return { type: f, key, value: argument };
  const [from, to] = argument as [unknown, unknown];
  return { type: f, key, from, to };
}

function toValue({ f, value }: Operation, reply: Body): unknown {
  const [key] = value as [unknown];
  return f === 'read' ? [key, reply.value] : value;
}

/**
 * Maximum number of processes per key. Each indeterminate operation makes the linearizability check
 * slower.
 */
const MAX_PROCESSES = 20;
/** Written values range from 0 to `VALUE_COUNT - 1`. */
const VALUE_COUNT = 5;

/** A group of workers that operate on the same key. */
interface WorkerGroup {
  key: number;
  processes: Set<number>;
  maxProcesses: number;
}

/**
 * Generates 1/2 reads, 1/6 writes, and 1/3 compare-and-sets. Workers form groups of two per node,
 * and each group uses one key at a time. A group moves to a new key after too many indeterminate
 * operations.
 */
class LinKvSource implements OperationSource {
  readonly #random: Random;
  readonly #groupSize: number;
  readonly #workerCount: number;
  readonly #groups: WorkerGroup[];
  #nextKey = 0;

  constructor({ random, nodeCount, workerCount }: LoadContext) {
    this.#random = random;
    this.#workerCount = workerCount;
    this.#groupSize = 2 * nodeCount;
    const groupCount = Math.ceil(workerCount / this.#groupSize);
    this.#groups = Array.from({ length: groupCount }, () => this.#createGroup());
  }

  next(worker: number): Operation {
    const { key } = this.#groups[Math.floor(worker / this.#groupSize)] as WorkerGroup;
    const generateValue = () => this.#random.index(VALUE_COUNT);
    const roll = this.#random.below(6);
    if (roll < 3) return { f: 'read', value: [key, null] };
    if (roll < 4) return { f: 'write', value: [key, generateValue()] };
    return { f: 'cas', value: [key, [generateValue(), generateValue()]] };
  }

  observe({ type, process }: HistoryEvent): void {
    if (type !== 'info' || typeof process !== 'number') return;
    const index = Math.floor((process % this.#workerCount) / this.#groupSize);
    const group = this.#groups[index] as WorkerGroup;
    group.processes.add(process);
    if (group.processes.size > group.maxProcesses) this.#groups[index] = this.#createGroup();
  }

  /**
   * Creates a group with a new key. A group counts only processes that ended with an indeterminate
   * operation, so its limit reserves one active process per worker.
   */
  #createGroup(): WorkerGroup {
    const maxProcesses = Math.max(1, MAX_PROCESSES - this.#groupSize);
    return { key: this.#nextKey++, processes: new Set(), maxProcesses };
  }
}
