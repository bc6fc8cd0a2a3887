import type { Body, LogBox, NodeView } from 'maelstate';

/**
 * One position in a displayed log: an entry, `'compacted'` if the entry was compacted, or
 * `undefined` past the end of the log.
 */
export type LogSlot = LogBox | 'compacted' | undefined;

/** Returns the number of slots in a node's log, including compacted entries. */
export const getLogEnd = ({ log = [], logBase = 0 }: NodeView): number => logBase + log.length;

/** Returns a slot of a node's log. Position 0 is log index 1. */
export function getLogSlot({ log = [], logBase = 0 }: NodeView, position: number): LogSlot {
  return position < logBase ? 'compacted' : log[position - logBase];
}

/**
 * Returns the position of the first entry that `node` has and `otherNode` doesn't.
 *
 * @param from A position before which the logs are known to match.
 */
export function findMismatch(node: NodeView, otherNode: NodeView, from = 0): number | undefined {
  const { log = [], logBase = 0 } = node;
  const { log: otherLog = [], logBase: otherBase = 0 } = otherNode;
  for (
    let position = Math.max(from, logBase, otherBase);
    position < logBase + log.length;
    position++
  ) {
    const box = log[position - logBase]!;
    const otherBox = otherLog[position - otherBase];
    if (box !== otherBox && (box.text !== otherBox?.text || box.term !== otherBox.term))
      return position;
  }
  return undefined;
}

/** Returns whether two slots hold the same entry. A compacted slot matches any slot. */
export function isSameLogSlot(slot: LogSlot, otherSlot: LogSlot): boolean {
  if (slot === 'compacted' || otherSlot === 'compacted') return true;
  return slot?.text === otherSlot?.text && slot?.term === otherSlot?.term;
}

/**
 * Returns a diagram label that explains why a node rejected RequestVote or AppendEntries, such as
 * `no: n3 is missing x=7`.
 */
export function describeRejection(
  { type, term = 0, preVote }: Body & { term?: number; preVote?: boolean },
  sender: NodeView,
  receiver?: NodeView & { id: string },
): string {
  if (!receiver) return 'no';
  const { id, term: receiverTerm = 0 } = receiver;
  if (type === 'appended') {
    return term > receiverTerm
      ? `no: already in term ${term}`
      : `no: missing ${describeFirstMissingEntry(receiver, sender)}`;
  }
  if (term > receiverTerm) return `no: already in term ${term}`;
  if (sender.isLeader) return 'no: I am the leader';
  if (!preVote && sender.note?.startsWith('voted') && sender.note !== `voted for ${id}`) {
    return `no: ${sender.note}`;
  }
  if (!preVote && sender.role === 'candidate') return 'no: voted for itself';
  return isMoreUpToDate(sender, receiver)
    ? `no: ${id} is missing ${describeFirstMissingEntry(sender, receiver)}`
    : 'no: leader is active';
}

/**
 * Returns whether the log of `node` is more up-to-date than the log of `otherNode` (Raft paper,
 * section 5.4.1).
 */
function isMoreUpToDate(node: NodeView, otherNode: NodeView): boolean {
  const [last = 0, otherLast = 0] = [node.log?.at(-1)?.term, otherNode.log?.at(-1)?.term];
  return last > otherLast || (last === otherLast && getLogEnd(node) > getLogEnd(otherNode));
}

/** Returns the label of the first entry that `node` has and `otherNode` doesn't. */
function describeFirstMissingEntry(node: NodeView, otherNode: NodeView): string {
  const mismatch = findMismatch(node, otherNode);
  const entry = mismatch === undefined ? undefined : getLogSlot(node, mismatch);
  return typeof entry === 'object' ? entry.text : 'earlier entries';
}
