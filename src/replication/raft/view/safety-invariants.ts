import type { NodeView } from 'maelstate';
import { findChange } from './log-boxes.ts';
import { findMismatch, getLogEnd, getLogSlot, isSameLogSlot, type LogSlot } from './log-slots.ts';

/*
 * The five safety properties in figure 3 of the Raft paper. Each check returns a description of the
 * violation, or `undefined` if there is none.
 */

type IdentifiedView = NodeView & { id: string };

/** Checks Election Safety, and then the logs of each pair of nodes. */
export function checkClusterSafety(nodes: readonly IdentifiedView[]): string | undefined {
  const terms = nodes.flatMap(({ isLeader, term }) => (isLeader && term !== undefined ? term : []));
  const duplicateTerm = terms.find((term, index) => terms.indexOf(term) !== index);
  if (duplicateTerm !== undefined) return `two leaders in term ${duplicateTerm}`;
  for (const node of nodes) {
    for (const otherNode of nodes) {
      const problem = node !== otherNode && findSafetyViolation(node, otherNode);
      if (problem) return problem;
    }
  }
  return undefined;
}

/** Checks Leader Append-Only across one step of a node. */
export function checkLeaderAppendOnly(before: NodeView, current: NodeView): string | undefined {
  if (!before.isLeader || !current.isLeader || before.term !== current.term) return undefined;
  const isAppendOnly = findMismatch(before, current) === undefined;
  return isAppendOnly ? undefined : 'overwrote its own log while it was the leader';
}

const isCommitted = (slot: LogSlot) => slot === 'compacted' || slot?.isCommitted === true;

/** Checks two nodes for Log Matching, State Machine Safety, and Leader Completeness. */
function findSafetyViolation(node: IdentifiedView, otherNode: IdentifiedView): string | undefined {
  const mismatch = compareLogs(node, otherNode);
  if (mismatch === undefined) return undefined;
  const end = Math.min(getLogEnd(node), getLogEnd(otherNode));
  for (let position = mismatch + 1; position < end; position++) {
    if (isSameLogSlot(getLogSlot(node, position), getLogSlot(otherNode, position)))
      return `two logs differ at index ${mismatch + 1} but match at a later index`;
  }
  if (!isCommitted(getLogSlot(node, mismatch))) return undefined;
  if (isCommitted(getLogSlot(otherNode, mismatch)))
    return `two different entries are committed at index ${mismatch + 1}`;
  const isLaterLeader = otherNode.isLeader && (otherNode.term ?? 0) >= (node.term ?? 0);
  return isLaterLeader
    ? `the leader of term ${otherNode.term} is missing a committed entry`
    : undefined;
}

/** The most recent comparison of each pair of node IDs. The logs matched before position `end`. */
const comparisons = new Map<string, { node: NodeView; otherNode: NodeView; end: number }>();

/**
 * Like `findMismatch`, but skips the entries that matched last time and are still the same objects.
 * The invariant runs after every step, and a step changes only the end of one log.
 */
function compareLogs(node: IdentifiedView, otherNode: IdentifiedView): number | undefined {
  const key = `${node.id} ${otherNode.id}`;
  const last = comparisons.get(key);
  const from = last
    ? Math.min(last.end, findChange(last.node, node), findChange(last.otherNode, otherNode))
    : 0;
  const mismatch = findMismatch(node, otherNode, from);
  comparisons.set(key, { node, otherNode, end: mismatch ?? getLogEnd(node) });
  return mismatch;
}
