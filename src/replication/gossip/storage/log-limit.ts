import type { LogEvent, NodeInput } from 'maelstate';

/**
 * The fraction of the available memory that the log may use. A cluster needs room for the changes
 * that its nodes accept at the same time.
 */
const LOG_MEMORY_FRACTION = { alone: 2 / 3, inCluster: 1 / 2 };

/**
 * The other gossip services of a process don't count while they take at most this fraction of the limit
 * together, so that a large log next to small ones has all of its room.
 */
const MAX_IGNORED_SHARE = 0.05;

/** A log can grow to this fraction of the limit even if the other services have taken all of it. */
const SMALL_LOG_FRACTION = 0.01;

/** No change may take the used memory above this multiple of the limit. */
const MAX_OVERSHOOT = 1.25;

/** The fraction of the limit at which a warning is logged. */
const WARNING_THRESHOLD = 0.8;

/**
 * A full log crosses its limit again whenever a key expires, perhaps in another service. It then
 * repeats an alert only after it has been below this fraction of the limit.
 */
const RECOVERY_THRESHOLD = 0.5;

const ADVICE =
  'Raise the limit on all nodes with NODE_OPTIONS=--max-old-space-size=MB, or move the data to a new cluster. See the guide "Operate a gossip service".';

/** How much of its limit a service's log uses. */
export interface LimitUse {
  /** The estimated memory of the log, including entries that are in flight from peers. */
  expectedLogBytes?: number;
  /** The fraction of the limit that the log takes from the other gossip services of its process. */
  memoryShare?: number;
  /** The used memory up to which the node has logged its alerts. */
  alertedBytes?: number;
}

/** Returns the memory that the log may use. Only a service has a limit. */
export function getLogLimit({ memory, nodeIds, hasOpenMembership }: NodeInput): number {
  // If an open node could fill the limit for one node, a join would put it over the lower limit.
  const isInCluster = nodeIds.length > 1 || hasOpenMembership;
  return LOG_MEMORY_FRACTION[isInCluster ? 'inCluster' : 'alone'] * (memory?.().limit ?? Infinity);
}

/** Returns how much of the log's limit the other gossip services of its process take. */
function getOthersBytes(node: NodeInput): number {
  const share = node.memory?.().othersShare ?? 0;
  return share > MAX_IGNORED_SHARE ? share * getLogLimit(node) : 0;
}

/** Returns the value of `expectedLogBytes` at which the node rejects changes. */
export function getRemainingLimit(node: NodeInput): number {
  const limit = getLogLimit(node);
  return Math.max(SMALL_LOG_FRACTION * limit, limit - getOthersBytes(node));
}

/** Returns whether the log may grow. The last change can cross the limit, unless it is very large. */
export function hasRoom(node: NodeInput & LimitUse, growth: number): boolean {
  const { expectedLogBytes: before = 0 } = node;
  const [limit, othersBytes] = [getLogLimit(node), getOthersBytes(node)];
  const after = before + growth;
  if (after + othersBytes > MAX_OVERSHOOT * limit) return false;
  return before + othersBytes < limit || after < SMALL_LOG_FRACTION * limit;
}

/** Logs when a new estimate nears or reaches the limit. */
export function checkAlerts(node: NodeInput & LimitUse, logBytes: number, keysExpire: boolean) {
  const { alertedBytes: before = 0, nodeId } = node;
  const limit = getLogLimit(node);
  // Unless the log is small, the others count toward its limit.
  const after = logBytes < SMALL_LOG_FRACTION * limit ? logBytes : logBytes + getOthersBytes(node);
  const crosses = (bytes: number) => before < bytes && after >= bytes;
  const emitted: LogEvent[] = [];
  if (crosses(limit)) {
    const text = `The log has reached ${formatLimit(node)}, so ${nodeId} is rejecting changes. ${ADVICE}`;
    emitted.push({ type: 'log', level: 'error', text });
  } else if (crosses(WARNING_THRESHOLD * limit)) {
    const text = `The log is close to ${formatLimit(node)}. ${ADVICE}`;
    emitted.push({ type: 'log', level: 'warning', text });
  }
  const canFlap = after >= RECOVERY_THRESHOLD * limit && (keysExpire || getOthersBytes(node) > 0);
  return { alertedBytes: canFlap ? Math.max(before, after) : after, emitted };
}

export function formatRejection(node: NodeInput & LimitUse): string {
  const isFull = (node.expectedLogBytes ?? 0) + getOthersBytes(node) >= getLogLimit(node);
  const reason = isFull ? 'the log has reached' : 'it would take the log far above';
  return `Change rejected because ${reason} ${formatLimit(node)}. ${ADVICE}`;
}

function formatLimit(node: NodeInput): string {
  const sharing = getOthersBytes(node) > 0 ? ', which the services of its process share' : '';
  return `its memory limit of ${Math.round(getLogLimit(node) / 1e6)} MB${sharing}`;
}
