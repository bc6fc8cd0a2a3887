import type { Body, NodeView } from 'maelstate';
import { findMismatch, getLogEnd, getLogSlot } from './log-slots.ts';

const VOTE_NOTE_PREFIX = 'voted';

/** Formats the note of a node that has voted. A `NodeView` has no other record of the vote. */
export const formatVoteNote = (candidate: string): string => `${VOTE_NOTE_PREFIX} for ${candidate}`;

function hasVotedForAnother({ note }: NodeView, candidate: string): boolean {
  return note?.startsWith(VOTE_NOTE_PREFIX) === true && note !== formatVoteNote(candidate);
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
  if (term > receiverTerm) return `no: already in term ${term}`;
  if (type === 'appended') return `no: missing ${describeFirstMissingEntry(receiver, sender)}`;
  if (sender.isLeader) return 'no: I am the leader';
  if (!preVote && hasVotedForAnother(sender, id)) return `no: ${sender.note}`;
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
