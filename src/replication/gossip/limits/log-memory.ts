import { type LogEvent, type Memory, RpcError } from 'maelstate';
import type { Enqueue, GossipContext } from '../context.ts';
import { EntryLog } from '../crdts/entry-log.ts';
import { Registers, type TransactionWrites } from '../crdts/registers.ts';
import type { EntryRange, ReplicatedLog } from '../crdts/replicated-log.ts';

/*
 * An `EntryLog` keeps every entry, so a service stops accepting changes before its heap is full. It
 * estimates the memory of its entries, because the heap's usage includes garbage, and doesn't show
 * what a restart needs.
 */

/** The fraction of the available memory that the log may use. The rest is for peers and requests. */
const LOG_MEMORY_FRACTION = 2 / 3;

/** The fraction of the limit at which a warning is logged. */
const WARNING_THRESHOLD = 0.8;

/** Approximate sizes in V8's heap. A `slot` is an entry's or a key's place in the value. */
const BYTES = { slot: 220, object: 64, primitive: 24, shortPrimitive: 12 };

const ADVICE =
  'Raise the limit on all nodes with NODE_OPTIONS=--max-old-space-size=MB, or move the data to a new cluster. See the guide "Operate a gossip service".';

/** @param copies How often the heap holds each string. */
function estimateBytes(value: unknown, copies: number): number {
  if (typeof value === 'string')
    return BYTES.primitive + copies * value.length * (/[\u0100-\uffff]/.test(value) ? 2 : 1);
  if (typeof value === 'number' && String(value).length > 4) return BYTES.primitive;
  if (typeof value !== 'object' || value === null) return BYTES.shortPrimitive;
  const parts: unknown[] = Array.isArray(value) ? value : Object.entries(value).flat();
  return parts.reduce((sum: number, part) => sum + estimateBytes(part, copies), BYTES.object);
}

const getLimit = (memory: () => Memory) => LOG_MEMORY_FRACTION * memory().limit;

const formatLimit = (limit: number) => `its memory limit of ${Math.round(limit / 1e6)} MB`;

/**
 * Adds entries to the estimate, and logs when it nears or reaches the limit.
 *
 * @param known The entries that are already counted. Each range must end after them.
 */
export function trackLogMemory(
  { memory, latestLog, logBytes: before, nodeId }: GossipContext,
  ranges: readonly EntryRange[],
  known: ReplicatedLog | undefined,
  enqueue: Enqueue,
): void {
  if (!memory || !(latestLog instanceof EntryLog)) return;
  // A read serializes the value. A set, and perhaps a custom value, also indexes its entries.
  const isMap = latestLog.values instanceof Registers;
  let logBytes = before;
  for (const { origin, upTo, values } of ranges) {
    for (const entry of values.slice((known?.count(origin) ?? 0) - upTo)) {
      const slots = isMap ? (entry as TransactionWrites).writes.length : 1;
      logBytes += slots * BYTES.slot + estimateBytes(entry, isMap ? 2 : 3);
    }
  }
  enqueue.assign({ logBytes });

  const limit = getLimit(memory);
  const crosses = (bytes: number) => before < bytes && logBytes >= bytes;
  const log = (level: NonNullable<LogEvent['level']>, text: string) =>
    enqueue.emit({ type: 'log', level, text: `${text} ${ADVICE}` });
  if (crosses(limit))
    log('error', `The log has reached ${formatLimit(limit)}, so ${nodeId} is rejecting changes.`);
  else if (crosses(WARNING_THRESHOLD * limit))
    log('warning', `The log keeps every write, and is close to ${formatLimit(limit)}.`);
}

/** @throws RpcError if the log has reached its limit */
export function checkLogMemory({ memory, logBytes }: GossipContext): void {
  if (!memory || logBytes === 0 || logBytes < getLimit(memory)) return;
  const text = `Change rejected because the log has reached ${formatLimit(getLimit(memory))}. ${ADVICE}`;
  throw new RpcError('abort', text);
}
